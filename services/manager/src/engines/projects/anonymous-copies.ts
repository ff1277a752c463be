// Brings a task the contents of the anonymous volumes that its predecessor had, where it cannot take them over.
import type { FetchAnonymousVolumesRequest, Task } from '@skep/contracts';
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

interface ContainerJson {
  readonly Image: string;
  readonly Mounts: readonly { readonly Name?: string; readonly Destination: string }[];
}

/** The last task of the slot that ran, if it has ended and has anonymous volumes. */
export function findHolder(task: Task, ofService: readonly Task[]): Task | undefined {
  const [last] = ofService
    .filter(({ id, slot, nodeId }) => id !== task.id && slot === task.slot && (slot !== 0 || nodeId === task.nodeId))
    .filter(({ status }) => status.runningSinceMs !== undefined)
    .sort((a, b) => positionOfTask(b) - positionOfTask(a));
  const hasVolumes = task.keepsAnonymousVolumes === true && last?.status.container?.hasAnonymousVolumes === true;
  return hasVolumes && isTerminal(last.status.state) ? last : undefined;
}

/** Copies nothing if the holder's container is gone. */
export async function copyAnonymousVolumes(
  pool: Pick<EnginePool, 'engine'>,
  { task, holder, volumes, imageId }: { task: Task; holder: Task } & FetchAnonymousVolumesRequest,
  signal: AbortSignal,
): Promise<void> {
  const source = pool.engine(holder.nodeId);
  const path = `/containers/${holder.status.container?.containerId}/json`;
  const found = await source.find<ContainerJson>({ path, signal });
  // Engines with different image stores give one image different IDs.
  const isNewImage = found?.Image !== imageId && !deepEqual(task.spec, holder.spec);
  for (const { target, name, hidesImageFiles } of volumes) {
    const former = found?.Mounts.find(({ Destination }) => Destination === target)?.Name ?? '';
    const isTakenOver = holder.nodeId === task.nodeId && isAnonymousName(name);
    if (!isAnonymousName(former) || isTakenOver || (hidesImageFiles && isNewImage)) continue;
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
