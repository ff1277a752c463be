import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { nodeBinary, runCommand } from '@skep/testing';
import type { Manifest } from './render-chart.ts';

const modules = fileURLToPath(new URL('../../../../node_modules', import.meta.url));

/** The module with the type of an object. */
function moduleOf({ apiVersion, kind }: Manifest): string {
  const isPrometheus = apiVersion.startsWith('monitoring.coreos.com/');
  return `${isPrometheus ? '@kubernetes-models/prometheus-operator' : 'kubernetes-models'}/${apiVersion}/${kind}`;
}

/** What the schema of its kind has against a manifest: formats, ranges, words that are not among those allowed. */
export async function schemaProblem(manifest: Manifest): Promise<string> {
  const kinds = (await import(moduleOf(manifest))) as Record<string, new (manifest: Manifest) => { validate(): void }>;
  const Kind = kinds[manifest.kind];
  if (Kind === undefined) return `${manifest.apiVersion} has no kind ${manifest.kind}`;
  try {
    new Kind(manifest).validate();
    return '';
  } catch (error) {
    return `${manifest.kind} ${manifest.metadata.name}: ${(error as Error).message}`;
  }
}

/**
 * What the compiler says of manifests as literals of Kubernetes' types. Unlike the schemas it knows fields that are not
 * there, which Kubernetes would drop or refuse.
 */
export async function typeProblems(manifests: readonly Manifest[]): Promise<string> {
  const directory = mkdtempSync(`${tmpdir()}/skep-chart-`);
  try {
    symlinkSync(modules, `${directory}/node_modules`);
    const lines = manifests.map(
      (manifest, index) =>
        `import type { I${manifest.kind} as Type${index} } from '${moduleOf(manifest)}';\n` +
        `export const manifest${index}: Type${index} = ${JSON.stringify(manifest, undefined, 1)};\n`,
    );
    writeFileSync(`${directory}/manifests.mts`, lines.join(''));
    const options = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', ''];
    const compiler = `${modules}/typescript7/bin/tsc`;
    const compiled = await runCommand([nodeBinary(), compiler, ...options, `${directory}/manifests.mts`], {
      timeoutMs: 120_000,
    });
    return compiled.stdout + compiled.stderr;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
