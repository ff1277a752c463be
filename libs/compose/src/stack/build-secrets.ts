import type { ServiceSpec } from '@skep/contracts';
import { serviceFilesOf } from '@skep/objects';
import type { NormalBuild } from './build-document.ts';
import type { NormalResource } from './stack-document.ts';
import type { StackInputs } from './stack-inputs.ts';
import type { Report } from './stack-report.ts';

/** A secret that a build can mount. It need not be available until the build starts. */
export interface BuildSecret {
  /** What `RUN --mount=type=secret,id=…` calls it. */
  readonly id: string;
  /** Its name in the cluster, if a service uses it too. */
  readonly name: string;
  readonly source:
    | { readonly path: string }
    | { readonly text: string; readonly variable: string }
    | { readonly unsetVariable: string };
}

export function toBuildSecrets(
  { secrets = [] }: NormalBuild,
  defined: ReadonlyMap<string, NormalResource>,
  inputs: StackInputs,
  report: Report,
): readonly BuildSecret[] {
  return secrets.flatMap(({ source: key, target }, index): BuildSecret[] => {
    const at = ['build', 'secrets', index];
    const resource = defined.get(key);
    if (resource === undefined || resource.external) {
      const reason = resource ? 'A build cannot read an external secret' : 'The secret is not defined';
      report.ignore(at, `${reason}. Give "${key}" a file or environment under the top-level "secrets"`);
      return [];
    }
    const { name, file, environment, content } = resource;
    if ([file, environment, content].filter((source) => source !== undefined).length !== 1) {
      report.problem(at, `the secret "${key}" needs one source. Set exactly one of file, environment or content.`);
    }
    return [{ id: target || key, name, source: sourceOf(resource, inputs) }];
  });
}

function sourceOf({ file, environment = '', content }: NormalResource, inputs: StackInputs): BuildSecret['source'] {
  if (file !== undefined) return { path: file };
  const text = content ?? inputs.variable(environment);
  return text === undefined ? { unsetVariable: environment } : { text, variable: environment };
}

/** The definitions that belong in the cluster: all but those that only builds use. */
export function withoutBuildSecrets<Entry extends { readonly resource: NormalResource }>(
  definitions: ReadonlyMap<string, Entry>,
  builds: readonly { readonly secrets: readonly BuildSecret[] }[],
  specs: Iterable<ServiceSpec>,
): ReadonlyMap<string, Entry> {
  const buildOnly = new Set(builds.flatMap(({ secrets }) => secrets.map(({ name }) => name)));
  for (const { kind, id } of [...specs].flatMap(serviceFilesOf)) if (kind === 'secret') buildOnly.delete(id);
  return new Map([...definitions].filter(([, { resource }]) => !buildOnly.has(resource.name)));
}
