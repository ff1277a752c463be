import { stackOf } from '@skep/deploy';
import { type Control, fileMethods } from '@skep/deploy/control';
import { VERSION_OF_LABEL } from '@skep/objects';
import type { StackInput } from './stack-input.ts';

/** A warning for each stored secret that only builds use. It is not removed, because another stack may name it. */
export async function findStoredBuildSecrets(
  control: Control,
  { stack, builds, defined }: StackInput,
): Promise<readonly string[]> {
  const buildOnly = new Set(builds.flatMap(({ secrets }) => secrets.map(({ name }) => name)));
  for (const { kind, annotations } of defined.files) if (kind === 'secret') buildOnly.delete(annotations.name);
  if (buildOnly.size === 0) return [];
  return (await fileMethods(control, 'secret').list())
    .filter((secret) => stackOf(secret) === stack)
    .map(({ spec }) => spec.annotations)
    .filter(({ name, labels }) => buildOnly.has(labels[VERSION_OF_LABEL] ?? name))
    .map(
      ({ name }) => `the cluster stores the secret ${name}, which only builds use. Run "swarmctl secret rm ${name}".`,
    );
}
