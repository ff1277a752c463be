import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import { DEPLOY, ROOT } from './checkout.ts';

const METAFILES = path.join(DEPLOY, 'dist', 'metafiles');

/** Nest loads these packages if they are installed. The programs use none of them. */
const UNUSED_PACKAGES = [
  '@nestjs/microservices',
  '@nestjs/websockets',
  '@nestjs/platform-express',
  '@fastify/static',
  '@fastify/view',
  '@fastify/multipart',
  'class-validator',
  'class-transformer',
];

/** Some dependencies are CommonJS, and an ES module has no "require". */
const REQUIRE =
  "import { createRequire as requireFor } from 'node:module'; const require = requireFor(import.meta.url);";

/** These packages read .proto files from their own folders, which a bundle does not have. */
export const PROTO_FOLDERS = ['@grpc/reflection/build/proto', 'grpc-health-check/proto'];

/** Their paths all have the form `__dirname/../../proto`. With this in place of `__dirname`, that is programs/proto. */
const PROTO_BASE = "const protoBase = import.meta.dirname + '/a/b';";

const PROTO_FILES: Plugin = {
  name: 'proto-files',
  setup(bundler) {
    bundler.onLoad({ filter: /node_modules[\\/](@grpc[\\/]reflection|grpc-health-check)[\\/].*\.js$/ }, (module) => ({
      contents: readFileSync(module.path, 'utf8').replaceAll('__dirname', 'protoBase'),
    }));
  },
};

/**
 * Turns imports of Node's own modules into require(). An import reads every export, and the getters among them load
 * more: `WebSocket` in node:http loads a whole HTTP client.
 */
const REQUIRED_BUILTINS: Plugin = {
  name: 'required-builtins',
  setup(bundler) {
    bundler.onResolve({ filter: /^[a-z]/ }, ({ path: name, kind }) =>
      kind === 'import-statement' && isBuiltin(name) ? { path: name, namespace: 'builtin' } : undefined,
    );
    bundler.onLoad({ filter: /^/, namespace: 'builtin' }, ({ path: name }) => ({
      contents: `module.exports = require('${name}');`,
    }));
  },
};

const ES_MODULE: BuildOptions = {
  format: 'esm',
  banner: { js: `${REQUIRE} ${PROTO_BASE}` },
  plugins: [PROTO_FILES, REQUIRED_BUILTINS],
};

/**
 * Bundles a compiled file, given relative to the checkout, as an ES module unless `output` says otherwise. Returns the
 * files that went into the bundle.
 */
export async function bundle(entry: string, output: BuildOptions): Promise<string[]> {
  const file = path.join(ROOT, entry);
  if (!existsSync(file)) throw new Error(`Cannot build a release: ${file} is missing. Run "npm run build" first.`);
  const { metafile } = await build({
    ...(output.format === 'cjs' ? {} : ES_MODULE),
    ...output,
    entryPoints: [file],
    absWorkingDir: ROOT,
    bundle: true,
    platform: 'node',
    target: 'node24',
    logLevel: 'error',
    external: UNUSED_PACKAGES,
    metafile: true,
    // V8 keeps the source in memory. Names and short lines are kept for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200,
  });
  for (const written of Object.keys(metafile.outputs)) escapeToAscii(path.resolve(ROOT, written));
  // Tests look up in it which source files a bundle has.
  mkdirSync(METAFILES, { recursive: true });
  writeFileSync(path.join(METAFILES, `${entry.replaceAll('/', '-')}.json`), JSON.stringify(metafile.outputs));
  return Object.keys(metafile.inputs);
}

/**
 * V8 keeps a script's source in memory, with two bytes for every character if a single one needs them. esbuild escapes
 * strings, but not regular expressions or comments.
 */
function escapeToAscii(file: string): void {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  writeFileSync(file, readFileSync(file, 'utf8').replace(/[\u0080-\uffff]/g, escape));
}
