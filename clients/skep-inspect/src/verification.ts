import { join } from 'node:path';
import { type LogDirectory, MEMBER_FILE, NodeFileSystem, readSnapshotData } from '@skep/adapter-log-store';
import { StateReader } from '@skep/adapter-manager-state';
import { LogStoreError } from '@skep/ports';
import { InspectError } from './inspect-error.ts';
import { replay } from './replayed-state.ts';
import { requireKeys, readLog, type StateFiles } from './state-files.ts';

/** The predicted outcome of a restart on this directory. */
export interface Verification {
  /** What was looked at, and found good. */
  readonly checked: readonly string[];
  /** What is wrong, each with its file and, where it can be told, its offset. */
  readonly problems: readonly string[];
  /** What a restart would repair automatically. */
  readonly repairs: readonly string[];
  readonly restart: string;
}

const REFUSED =
  'On restart, the manager rejects this log and stays out of Raft. ' +
  'If the cluster has other managers, run "swarmctl cluster rejoin" on this one to fetch the log from them. ' +
  "Otherwise restore a backup of the cluster's state: see docs/runbooks/lost-managers.md.";

/** Checks everything: each record, both snapshots down to their objects, each entry, and that they fit together. */
export async function verify(files: StateFiles): Promise<Verification> {
  const checked: string[] = [];
  const problems: string[] = [];
  const { member, keys, raftDirectory } = files;
  if (member.damage !== undefined) problems.push(member.damage.message);
  else if (member.raftId === undefined && keys !== undefined) problems.push(`${raftDirectory} has no member.json`);
  const found = await attempt(problems, () => readLog(files));
  if (found === undefined) return { checked, problems, repairs: repairsAround(files), restart: REFUSED };
  for (const { path, records = [] } of found.segments) checked.push(`${path}: ${records.length} records`);
  if (found.snapshot !== undefined) {
    const { path, sizeBytes, meta } = found.snapshot;
    checked.push(`${path}: ${sizeBytes} bytes of state at ${meta.index}`);
  }
  for (const path of found.olderSnapshots) {
    await attempt(problems, async () => {
      const reader = new StateReader();
      for await (const piece of readSnapshotData(new NodeFileSystem(), path, requireKeys(files))) {
        reader.push(piece);
      }
      checked.push(`${path}: ${reader.finish().members.length} members, kept as a fallback`);
    });
  }
  const state = await attempt(problems, () => replay(found, requireKeys(files), found.replay.end.index));
  if (state !== undefined) checked.push(`every entry up to ${state.index} applies`);
  const repairs = [...repairsAround(files), ...repairsOf(found)];
  return { checked, problems, repairs, restart: restartOf(files, found, problems) };
}

/** What a start does before it comes to the log. */
function repairsAround({ leftover, member, raftDirectory }: StateFiles): readonly string[] {
  const sealed = `encrypted ${join(raftDirectory, MEMBER_FILE)} with the data key`;
  return [...(leftover === undefined ? [] : [leftover]), ...(member.isToBeSealed ? [sealed] : [])];
}

function repairsOf(found: LogDirectory): readonly string[] {
  return [...found.rubbish.map(({ why }) => why), ...(found.tornTail === undefined ? [] : [found.tornTail])];
}

function restartOf({ node, member }: StateFiles, found: LogDirectory, problems: readonly string[]): string {
  if (member.damage !== undefined) return REFUSED;
  if (problems.length > 0) return 'On restart, the manager may miss the problem, or stop when it reaches it.';
  if (node !== undefined && node.role !== 'manager') {
    return `On restart, the manager stays out of Raft: node ${node.nodeId} is now a ${node.role}.`;
  }
  const { term, commit } = found.hardState;
  const begins = found.snapshot === undefined ? 'the first entry' : `the snapshot at ${found.snapshot.meta.index}`;
  const state = `from ${begins}, with ${commit} committed of ${found.replay.end.index} entries, in term ${term}`;
  return `On restart, the manager resumes as Raft member ${member.raftId ?? '?'} ${state}.`;
}

async function attempt<T>(problems: string[], work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof InspectError && error.code === 'usage') throw error;
    const isPlain = error instanceof LogStoreError || error instanceof InspectError;
    problems.push(isPlain ? error.message : String(error));
    return undefined;
  }
}
