// Brings a task the contents of the anonymous volumes that its predecessor had on another node.
import type { AnonymousVolume, Task } from '@skep/contracts';
import {
  ALL_XATTRS,
  type HelperEngine,
  type HelperSpec,
  OperationFailure,
  READ_CAPABILITIES,
  startHelper,
  WRITE_CAPABILITIES,
} from '@skep/helper-containers';
import { deepEqual, isAnonymousName, isTerminal, positionOfTask } from '@skep/objects';
import type { EnginePool } from '../pool/engine-pool.ts';

/** The compression also makes tar notice a stream that was cut. */
const TAR = "tar -I 'gzip -1' --numeric-owner --acls --xattrs --xattrs-include='*' --xattrs-exclude=security.selinux";
const SEND = `${TAR} -c --sparse --warning=no-file-ignored -C /volume .`;
/** The volume keeps what the image has put there until the copy is complete. */
const RECEIVE = `
cd /volume; new=.skep-copy; rm -rf $new; mkdir $new
${TAR} -x -C $new || { rm -rf $new; exit 1; }
find . -mindepth 1 -maxdepth 1 ! -name $new -exec rm -rf {} +
chown --reference=$new .; chmod --reference=$new .
find $new -mindepth 1 -maxdepth 1 -exec mv -t . {} +
rmdir $new; sync -f .`;

interface End {
  readonly engine: HelperEngine;
  readonly volume: string;
}

/** The last task of the slot that ran, if it has ended on another node and has anonymous volumes there. */
export function findRemoteHolder(task: Task, ofService: readonly Task[]): Task | undefined {
  const [last] = ofService
    .filter(({ id, slot, status }) => id !== task.id && slot === task.slot && status.runningSinceMs !== undefined)
    .sort((a, b) => positionOfTask(b) - positionOfTask(a));
  // The tasks of a global service have the same slot on all nodes.
  const isElsewhere = task.keepsAnonymousVolumes === true && task.slot !== 0 && last?.nodeId !== task.nodeId;
  return isElsewhere && last?.status.container?.hasAnonymousVolumes && isTerminal(last.status.state) ? last : undefined;
}

/** Copies nothing if the holder's container is gone. */
export async function copyAnonymousVolumes(
  pool: Pick<EnginePool, 'engine'>,
  { task, holder, volumes }: { task: Task; holder: Task; volumes: readonly AnonymousVolume[] },
  signal: AbortSignal,
): Promise<void> {
  const source = pool.engine(holder.nodeId);
  const path = `/containers/${holder.status.container?.containerId}/json`;
  const found = await source.find<{ Mounts: readonly { Name?: string; Destination: string }[] }>({ path, signal });
  for (const { target, name, hidesImageFiles } of volumes) {
    const former = found?.Mounts.find(({ Destination }) => Destination === target)?.Name ?? '';
    if (!isAnonymousName(former) || (hidesImageFiles && !deepEqual(task.spec, holder.spec))) continue;
    await copy({ engine: source, volume: former }, { engine: pool.engine(task.nodeId), volume: name }, task.id, signal);
  }
}

async function copy(from: End, to: End, operationId: string, outer: AbortSignal): Promise<void> {
  const failed = new AbortController();
  const signal = AbortSignal.any([outer, failed.signal]);
  const specOf = ({ volume }: End, script: string, readOnly: boolean): HelperSpec => ({
    ...{ operationId, role: readOnly ? 'send' : 'receive', isUrgent: true, programs: ['tar', 'gzip'] },
    command: ['sh', '-ec', script],
    volumes: [{ name: volume, target: '/volume', readOnly }],
    capabilities: [...(readOnly ? READ_CAPABILITIES : WRITE_CAPABILITIES), ALL_XATTRS],
  });
  try {
    const [sender, receiver] = await Promise.all([
      startHelper(from.engine, specOf(from, SEND, true), { signal }),
      startHelper(to.engine, specOf(to, RECEIVE, false), { signal }),
    ]);
    receiver.stdout.resume();
    sender.stdout.pipe(receiver.stdin);
    for (const { exited } of [receiver, sender]) {
      const { exitCode, stderr } = await exited;
      if (exitCode !== 0) throw new OperationFailure(stderr.split('\n', 1)[0] ?? '');
    }
  } finally {
    failed.abort();
  }
}
