import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { CURRENT_RELEASE } from '@skep/testing';

type Outputs = Record<string, { readonly inputs: Record<string, { readonly bytesInOutput: number }> }>;

interface ScriptCoverage {
  readonly url: string;
  readonly functions: readonly {
    readonly functionName: string;
    readonly ranges: readonly { readonly count: number }[];
  }[];
}

/**
 * The source files that a released program has run, from the directory that NODE_V8_COVERAGE named. esbuild's metafiles
 * list the files of each bundle. It wraps a file that runs on demand in a function that is named after its path.
 */
export function modulesRun(coverageDirectory: string): string[] {
  const scripts = readdirSync(coverageDirectory).flatMap(
    (file) => (JSON.parse(readFileSync(`${coverageDirectory}/${file}`, 'utf8')) as { result: ScriptCoverage[] }).result,
  );
  const metafiles = `${CURRENT_RELEASE}/../metafiles`;
  const outputs = readdirSync(metafiles).flatMap((file) =>
    Object.entries(JSON.parse(readFileSync(`${metafiles}/${file}`, 'utf8')) as Outputs),
  );
  return scripts
    .filter(({ url }) => url.includes('/programs/'))
    .flatMap(({ url, functions }) => {
      const notRun = new Set(functions.filter(({ ranges }) => ranges[0]?.count === 0).map((one) => one.functionName));
      const inputs = outputs.find(([file]) => basename(file) === basename(url))?.[1].inputs ?? {};
      return Object.keys(inputs).filter((file) => inputs[file]?.bytesInOutput !== 0 && !notRun.has(file));
    });
}
