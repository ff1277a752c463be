import { fileURLToPath } from 'node:url';
import { type CommandResult, runCommand } from '@skep/testing';
import { parseAllDocuments } from 'yaml';

export const CHART = fileURLToPath(new URL('../../../../charts/skep', import.meta.url));

export type Values = Readonly<Record<string, unknown>>;

/** An object for Kubernetes. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> };
  readonly spec?: unknown;
}

export interface Rendered {
  readonly manifests: readonly Manifest[];
  /** Why Helm refused the values; empty when it did not. */
  readonly error: string;
}

/** `helm template` with these values over the chart's own, and further arguments such as `--set`. */
export async function renderChart(helm: string, values: Values, ...more: readonly string[]): Promise<Rendered> {
  const { code, stdout, stderr } = await runHelm([helm, 'template', 'skep', CHART, ...more], values);
  return code === 0 ? { manifests: parseManifests(stdout), error: '' } : { manifests: [], error: stderr };
}

/** `helm lint`, with warnings as failures. */
export async function lintChart(helm: string, values: Values): Promise<CommandResult> {
  return await runHelm([helm, 'lint', '--strict', CHART], values);
}

async function runHelm(argv: readonly string[], values: Values): Promise<CommandResult> {
  // Without a cluster, some builds of Helm assume a Kubernetes that is older than the chart allows.
  return await runCommand([...argv, '--kube-version', '1.26.0', '--values', '-'], { input: JSON.stringify(values) });
}

function parseManifests(text: string): Manifest[] {
  return parseAllDocuments(text).flatMap((document) => {
    if (document.errors.length > 0) throw new Error(`${document.errors.join('\n')} in\n${text}`);
    const manifest = document.toJS() as Manifest | null;
    return manifest === null ? [] : [manifest];
  });
}
