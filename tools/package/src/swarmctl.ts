import path from 'node:path';
import { bundle } from './bundler.ts';

/** The bundle is one function expression, which clients/swarmctl/src/launch/launcher.ts compiles and calls. */
const OPENING = `(function (require, filename) { 'use strict'; const module = {};
const importMeta = { url: require('node:url').pathToFileURL(filename).href };`;
const CLOSING = 'return module.exports; })';

/**
 * Writes main.cjs and bundle.js, and returns the files that went into them. They are not ES modules, whose loader is
 * slow to start. A module that is imported dynamically still runs only when a command needs it.
 */
export async function bundleSwarmctl(outdir: string): Promise<string[]> {
  const inputs = await Promise.all([
    bundle('clients/swarmctl/dist/launch/launcher.js', {
      outfile: path.join(outdir, 'main.cjs'),
      format: 'cjs',
      define: { 'import.meta.dirname': '__dirname' },
    }),
    bundle('clients/swarmctl/dist/launch/bundle.js', {
      outfile: path.join(outdir, 'bundle.js'),
      format: 'cjs',
      supported: { 'dynamic-import': false },
      define: { 'import.meta': 'importMeta' },
      banner: { js: OPENING },
      footer: { js: CLOSING },
    }),
  ]);
  return inputs.flat();
}
