import type { FileReference, NetworkAttachmentConfig, ServiceSpec } from '@skep/contracts';
import { compareText } from '@skep/base';
import { DEFAULT_FILE_MODE } from '../services/container-files.ts';
import { deepEqual } from './spec-equality.ts';
import { STACK_LABEL } from '../services/stack.ts';

/**
 * The docker CLI and swarmctl spell the same stack file differently: the CLI sorts lists, writes out the mode of files
 * and adds the service's short name as an alias. This keeps each part of the stored spec that means the same as the new
 * one, so that a deploy with the other tool replaces no task. Both specs must refer to objects by their IDs.
 */
export function withStoredSpelling(spec: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  const { name, labels } = spec.annotations;
  const stack = labels[STACK_LABEL];
  if (stack === undefined || !name.startsWith(`${stack}_`)) return spec;
  const { task, endpoint } = spec;
  const [now, before] = [task.container, stored.task.container];
  const container = {
    ...now,
    env: sameItems(now.env, before.env, (line) => line.split('=', 1)[0] ?? ''),
    capabilityAdd: sameItems(now.capabilityAdd, before.capabilityAdd, String),
    capabilityDrop: sameItems(now.capabilityDrop, before.capabilityDrop, String),
    ulimits: sameItems(now.ulimits, before.ulimits, (ulimit) => ulimit.name),
    mounts: sameItems(now.mounts, before.mounts, ({ target }) => target),
    ...(now.files && {
      files: {
        secrets: sameFiles(now.files.secrets, before.files?.secrets ?? []),
        configs: sameFiles(now.files.configs, before.files?.configs ?? []),
      },
    }),
  };
  const networks = sameNetworks(task.networks, stored.task.networks, name.slice(`${stack}_`.length));
  const ports = sameItems(endpoint?.ports ?? [], stored.endpoint?.ports ?? [], (port) =>
    [port.targetPort, port.publishedPort, port.protocol].join(),
  );
  return { ...spec, task: { ...task, container, networks }, ...(endpoint && { endpoint: { ...endpoint, ports } }) };
}

/** `stored`, if the lists differ only in order and in what `plain` evens out. Items of one key keep their order. */
function sameItems<T>(
  given: readonly T[],
  stored: readonly T[],
  keyOf: (item: T) => string,
  plain = (item: T): T => item,
): readonly T[] {
  const sorted = (items: readonly T[]): T[] => items.map(plain).sort((a, b) => compareText(keyOf(a), keyOf(b)));
  return deepEqual(sorted(given), sorted(stored)) ? stored : given;
}

function sameFiles(given: readonly FileReference[], stored: readonly FileReference[]): readonly FileReference[] {
  const plain = (file: FileReference): FileReference => ({
    ...file,
    target: file.target || file.name,
    mode: file.mode ?? DEFAULT_FILE_MODE,
  });
  return sameItems(given, stored, ({ target }) => target, plain);
}

/** The order of networks decides which one answers a name, so it counts unless the CLI has sorted one of the lists. */
function sameNetworks(
  given: readonly NetworkAttachmentConfig[],
  stored: readonly NetworkAttachmentConfig[],
  shortName: string,
): readonly NetworkAttachmentConfig[] {
  const isFromCli = [given, stored].some((list) => list.every(({ aliases }) => aliases.includes(shortName)));
  // A stack's service has its short name without the alias too.
  const plain = (network: NetworkAttachmentConfig): NetworkAttachmentConfig => ({
    ...network,
    aliases: network.aliases.filter((alias) => alias !== shortName).sort(compareText),
  });
  return isFromCli ? sameItems(given, stored, ({ target }) => target, plain) : given;
}
