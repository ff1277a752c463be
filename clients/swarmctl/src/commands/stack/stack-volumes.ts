// Which volumes go with a stack, and what is said of them when it is removed.
import type { LocalVolume, Volume } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import { COMPOSE_LABELS, formatCompactBytes, hostPathOf, isExternalVolume, STACK_LABEL } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { forEachObject } from '../../cli/each-object.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import type { Connection } from '../../client/connection.ts';
import { listServices, listVolumes, READ } from '../../client/listing.ts';
import { renderTable } from '../../output/formatting/table.ts';
import { describeLastBackup, placeOfCopy } from '../../output/volumes/local-volume-description.ts';
import { COPY_REMOVAL, noteKeptFiles, usersOf } from '../volume/local-removal.ts';

export interface StackVolumes {
  /** The local volumes and the cluster volumes that the stacks have created. */
  readonly local: readonly LocalVolume[];
  readonly cluster: readonly Volume[];
  /** The names of local volumes that the stacks only use. */
  readonly external: readonly string[];
  /** The names of the stacks' services. */
  readonly services: ReadonlySet<string>;
  /** Why the lists may be incomplete. */
  readonly warnings: readonly string[];
}

export async function readStackVolumes(
  { control, volumePins }: Connection,
  stacks: readonly string[],
  withSizes: boolean,
): Promise<StackVolumes> {
  const [{ volumes, warnings }, cluster, listed] = await Promise.all([
    volumePins.listLocalVolumes({ names: [], withSizes }, READ),
    listVolumes(control),
    Promise.all(stacks.map((stack) => listServices(control, { stack, withoutStatuses: true }))),
  ]);
  const specs = listed.flat().map(({ service }) => service.spec);
  // A pin names the stack that used the volume first, even if it is external. The label names the one that created it.
  const isOwn = ({ name, stack, labels }: LocalVolume): boolean => {
    const uses = specs
      .filter((spec) => stackOf({ spec }) === stack)
      .flatMap(({ task }) =>
        task.container.mounts.filter(({ source }) => source === name).map((one) => ({ task, one })),
      );
    const creator = labels[STACK_LABEL] ?? labels[COMPOSE_LABELS.project];
    return creator === stack && !uses.some(({ task, one }) => isExternalVolume(task, one));
  };
  const used = volumes.filter(({ stack }) => stacks.includes(stack));
  return {
    local: used.filter(isOwn),
    cluster: cluster.filter((one) => stacks.some((stack) => stack === stackOf(one))),
    external: used.filter((one) => !isOwn(one)).map(({ name }) => name),
    services: new Set(specs.map(({ annotations }) => annotations.name)),
    warnings,
  };
}

export function namesOf({ local, cluster }: StackVolumes): readonly string[] {
  return [...local.map(({ name }) => name), ...cluster.map(({ spec }) => spec.annotations.name)];
}

/** Throws CliError if a volume would still be in use once the stacks are gone. */
export function refuseOtherUsers({ local, services: own }: StackVolumes): void {
  const lines = local.flatMap((volume) => {
    const users = usersOf(volume, own);
    return users.length === 0 ? [] : escapeLine(`Volume "${volume.name}" is also mounted by ${users.join(', ')}.`);
  });
  if (lines.length === 0) return;
  const remedy = 'Nothing was removed. Remove those users or their mounts first, or leave out --volumes.';
  throw new CliError('failed', [...lines, remedy].join('\n'));
}

/** Lists what `removeVolumes` deletes, and what it leaves. */
export function printLoss({ local, cluster }: StackVolumes, terminal: Terminal): void {
  const rows = local.map((volume) => {
    const places = volume.copies.map((copy) => {
      const size = copy.sizeBytes === undefined ? '' : `${formatCompactBytes(copy.sizeBytes)} `;
      return `${size}on ${placeOfCopy(volume, copy)}`;
    });
    const data = hostPathOf(volume) === undefined ? places.join(', ') || 'none' : 'stays';
    return [volume.name, volume.key ?? '-', describeLastBackup(volume, terminal.now()), data];
  });
  const others = cluster.map(({ spec }) => [spec.annotations.name, '-', '-', 'in a cluster volume']);
  printLine(terminal.err, 'These volumes are deleted with all of their copies. Their backups stay.');
  terminal.err.write(renderTable(['VOLUME', 'KEY', 'LAST BACKUP', 'DATA'], [...rows, ...others]));
  for (const volume of local) noteKeptFiles(volume, terminal);
}

/** A volume that is refused does not keep the others, but fails the command. */
export function removeVolumes(connection: Connection, volumes: StackVolumes, terminal: Terminal): Promise<void> {
  return forEachObject(namesOf(volumes), async (name) => {
    const isLocal = volumes.local.some((one) => one.name === name);
    if (isLocal) await connection.volumePins.removeLocalVolume({ name }, COPY_REMOVAL);
    else await connection.control.removeVolume({ reference: name, force: false }, READ);
    printLine(terminal.out, `volume ${name}: removed`);
  });
}
