import type { VolumeSpec, VolumeTopology } from '@skep/contracts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';
import { checkLabels, checkName } from './text-check.ts';

/** As CSI has it: the name of a plugin is a domain name. */
const DRIVER = /^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,61}[a-zA-Z0-9])?$/;
/** Places listed for one volume; a plugin has as many zones as a data centre. */
const TOPOLOGIES_MAX = 64;
/** More than any plugin asks for. */
const SECRETS_MAX = 16;

/** With which a mount asks for any volume of a group rather than for one by name. */
const GROUP_PREFIX = 'group:';

/** The group that a mount of type cluster asks for; undefined when it names a volume. */
export function groupOfMount(source: string): string | undefined {
  return source.startsWith(GROUP_PREFIX) ? source.slice(GROUP_PREFIX.length) : undefined;
}

/** Whether the plugin needs the secret of that id. */
export function usesSecret({ secrets }: VolumeSpec, secretId: string): boolean {
  return Object.values(secrets?.items ?? {}).includes(secretId);
}

/** What is wrong with a volume's spec on its own. Whether there is such a plugin is for the nodes to say. */
export function validateVolumeSpec(spec: VolumeSpec): readonly SpecProblem[] {
  const list = new ProblemList();
  checkName(list, 'annotations.name', spec.annotations.name);
  checkLabels(list, 'annotations.labels', spec.annotations.labels);
  if (spec.group !== '') checkName(list, 'group', spec.group);
  list.check(DRIVER.test(spec.driver), 'driver', spec.driver, 'the name of a CSI plugin, such as csi.example.org');
  list.check(!('' in spec.driverOptions), 'driverOptions', '', 'a name for each driver option');
  const { requiredBytes, limitBytes } = spec;
  list.integer('requiredBytes', requiredBytes, { low: 0, high: Number.MAX_SAFE_INTEGER });
  list.integer('limitBytes', limitBytes, { low: 0, high: Number.MAX_SAFE_INTEGER });
  const fits = limitBytes === 0 || requiredBytes <= limitBytes;
  list.check(fits, 'limitBytes', limitBytes, `at least the required size of ${requiredBytes} bytes`);
  const secrets = Object.entries(spec.secrets?.items ?? {});
  list.check(secrets.length <= SECRETS_MAX, 'secrets', secrets.length, `at most ${SECRETS_MAX} secrets`);
  for (const [key, secret] of secrets) {
    list.check(key !== '' && secret !== '', 'secrets', `${key}=${secret}`, 'both a key for the plugin and a secret');
  }
  checkTopologies(list, 'requiredTopologies', spec.requiredTopologies);
  checkTopologies(list, 'preferredTopologies', spec.preferredTopologies);
  return list.problems;
}

function checkTopologies(list: ProblemList, path: string, topologies: readonly VolumeTopology[]): void {
  list.check(topologies.length <= TOPOLOGIES_MAX, path, topologies.length, `at most ${TOPOLOGIES_MAX} topologies`);
  topologies.forEach(({ segments }, index) => {
    const isNamed = Object.keys(segments).length > 0 && !('' in segments);
    list.check(isNamed, `${path}[${index}]`, '', 'a topology such as zone=a');
  });
}
