import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

interface ScriptCoverage {
  readonly url: string;
  readonly functions: readonly {
    readonly functionName: string;
    readonly ranges: readonly { readonly count: number }[];
  }[];
}

/**
 * The source files that a released program has run, from the directory that NODE_V8_COVERAGE named. esbuild starts each
 * file of a bundle with its path in a comment. It wraps a file that runs on demand in a function with that name.
 */
export function modulesRun(coverageDirectory: string): string[] {
  const scripts = readdirSync(coverageDirectory).flatMap(
    (file) => (JSON.parse(readFileSync(`${coverageDirectory}/${file}`, 'utf8')) as { result: ScriptCoverage[] }).result,
  );
  return scripts
    .filter(({ url }) => url.includes('/programs/'))
    .flatMap(({ url, functions }) => {
      const notRun = new Set(functions.filter(({ ranges }) => ranges[0]?.count === 0).map((one) => one.functionName));
      const bundled = readFileSync(fileURLToPath(url), 'utf8').match(/(?<=^\/\/ )\S+\.[cm]?js$/gm) ?? [];
      return bundled.filter((file) => !notRun.has(file));
    });
}
