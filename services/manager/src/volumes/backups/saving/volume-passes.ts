// The ways to read a volume that need no pause. Their snapshots do not count until the backup commits them.
import { OperationFailure } from '../../local-volumes/operation-errors.ts';
import type { OperationGroup } from '../../local-volumes/operations/operation-group.ts';
import type { OperationRun } from '../../local-volumes/operations/operation-run.ts';
import { dumpOutput, findDumpTask } from '../dumps/dump-output.ts';
import { policyOf } from '../policies/volume-policies.ts';
import { commandsOf } from '../recipes/policy-commands.ts';
import { DUMP_FILE, type SaveOptions } from '../restic/snapshot-writer.ts';
import type { SavedVolume } from './saved-volumes.ts';

export type PassOptions = Omit<SaveOptions, 'tags'>;

/** Has restic read each of the volumes, as many at a time as their nodes have room for, and reports the sum. */
export function readEach<T extends SavedVolume>(
  group: OperationGroup,
  volumes: readonly T[],
  read: (volume: T, options: PassOptions) => Promise<void>,
  isUrgent?: boolean,
): Promise<void> {
  const meters = new Map(
    [...Map.groupBy(volumes, ({ run }) => run)].map(([run, own]) => [
      run,
      run.reportParts(new Map(own.map(({ name, allocatedBytes }) => [name, allocatedBytes]))),
    ]),
  );
  const readOne = async (volume: T): Promise<void> => {
    const { run, name, allocatedBytes } = volume;
    const report = meters.get(run);
    // restic's own total grows while it looks for files.
    const onProgress = (done: number, total: number): void => report?.(name, done, Math.max(total, allocatedBytes));
    await read(volume, { number: run.operation.volumes.indexOf(name), onProgress });
    const sizeBytes = volume.draft?.sizeBytes ?? 0;
    report?.(name, sizeBytes, sizeBytes);
  };
  return group.eachInTurn(volumes, readOne, isUrgent);
}

export function saveLive(group: OperationGroup, volumes: readonly SavedVolume[]): Promise<void> {
  return readEach(group, volumes, async (volume, options) => {
    const { name, writer, parent, tagsFor } = volume;
    volume.draft = await writer.saveVolume(name, { kind: 'live', parent }, { ...options, tags: tagsFor('live') });
  });
}

export async function saveDump(volume: SavedVolume): Promise<void> {
  const { run, name, writer, tagsFor, notes, latest } = volume;
  const found = policyOf(run.view, name);
  const { dump } = commandsOf(found?.policy);
  if (found === undefined || dump.length === 0) {
    throw new OperationFailure("The volume's dump command has been removed. Try again with another method.");
  }
  const task = await findDumpTask(run, name, found);
  async function* produce(signal: AbortSignal): AsyncGenerator<Buffer> {
    if ((yield* dumpOutput(run, task, dump, signal)) === 'unknown') notes.push(uncheckedDump(run, name));
  }
  // Nothing tells the size of a dump in advance, but the last one is close.
  const onProgress = (doneBytes: number): void =>
    run.report(doneBytes, latest?.method === 'dump' ? latest.sizeBytes : 0);
  volume.draft = await writer.saveStream(DUMP_FILE, produce, { tags: tagsFor('dump'), onProgress });
}

function uncheckedDump({ operation: { stack } }: OperationRun, volume: string): string {
  const command = stack ? `stack verify ${stack.name}` : `volume verify ${volume}`;
  return (
    'Skep cannot check that a dump of this format is complete, and relies on the dump command to report errors. ' +
    `To test it, run "swarmctl ${command}".`
  );
}
