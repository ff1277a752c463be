import type { VolumeOperation, VolumePin } from '@skep/contracts';
import type { CopyPass, CopyResult } from '@skep/helper-containers';
import { measureVolumes, withFreeSpace } from '../checks/free-space.ts';
import { secureImages } from '../checks/service-images.ts';
import { identifyCopies } from '../copies/identify.ts';
import { Interruption, OperationFailure } from '../operation-errors.ts';
import { completeInstallation, mustFitInstallation } from '../operations/installation.ts';
import { startOperation } from '../operations/operation-records.ts';
import { allSettled, type OperationGroup, type OperationRunner } from '../operations/operation-group.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { type Labels, MOVE_STATE, type StagedVolume } from '../operations/operation-state.ts';
import { isInPhase } from '../operations/phases.ts';
import { createStaging } from '../operations/staging.ts';
import { takeStopTurn } from '../operations/stop-turn.ts';
import { awaitStopped, checkStoppable } from '../operations/volume-users.ts';
import { configuredRefusal, standaloneRefusal, targetRefusal } from './move-refusals.ts';

/** A live pass that took longer than this is followed by another, so that little is left for the final one. */
export const SHORT_PASS_MS = 10_000;
export const LIVE_PASSES_MAX = 3;

/** Moves volumes with rsync. */
export class MoveRunner implements OperationRunner {
  readonly kind = 'move';
  private readonly runPass: (run: OperationRun, pass: CopyPass) => Promise<CopyResult>;

  constructor(runPass: MoveRunner['runPass']) {
    this.runPass = runPass;
  }

  async run(group: OperationGroup): Promise<void> {
    const { lead: run } = group;
    if (isInPhase(run.operation, 'waiting', 'copying', 'catching-up')) {
      await group.inTurn({ lane: 'move', shares: 1 }, () => this.prepare(run));
    }
    if (isInPhase(run.operation, 'stopping', 'final-copy', 'verifying')) await this.copyStopped(group);
    await completeInstallation(group, stagedOf);
    await run.save({ notes: oldCopyNotes(run) });
  }

  conclude(pin: VolumePin, ended: VolumeOperation): VolumePin {
    const { state, volumes, sourceNodeId, endedAtMs } = ended;
    const id = MOVE_STATE.read(ended).returnId;
    if (id === '' || state !== 'failed') return pin;
    const request = { id, kind: 'move', nowMs: endedAtMs, targetNodeId: sourceNodeId } as const;
    const { operation } = startOperation([pin], { ...request, parameters: MOVE_STATE.write({ isReturn: true }) });
    return { ...pin, operation: { ...operation, volumes } };
  }

  /** Everything that can be checked or copied while the users run. */
  private async prepare(run: OperationRun): Promise<void> {
    const isStagingEmpty = isInPhase(run.operation, 'waiting');
    const labels = await readLabels(run);
    await checkStoppable(run, 'refuse');
    // Each step waits for a container to start, so they run side by side.
    const [sizes] = await allSettled([
      isStagingEmpty ? measureVolumes(run) : Promise.resolve([]),
      identifyCopies(run),
      createStaging(run).then(() => secureImages(run, run.operation.targetNodeId)),
    ]);
    const neededBytes = sizes.reduce((sum, size) => sum + size, 0);
    await withFreeSpace(run, neededBytes, async () => {
      await run.save({ phase: 'copying', parameters: MOVE_STATE.write({ labels }) });
      await this.copyLive(run);
    });
    await run.save({ phase: 'stopping' });
  }

  private async copyLive(run: OperationRun): Promise<void> {
    const { clock } = run.context;
    for (let passes = 0; passes < LIVE_PASSES_MAX; passes += 1) {
      if (passes === 1) await run.save({ phase: 'catching-up' });
      const startedAtMs = clock.monotonicMs();
      const { mark } = await this.runPass(run, { mode: 'live', since: markOf(run) });
      await run.save({ parameters: MOVE_STATE.write({ mark }) });
      if (clock.monotonicMs() - startedAtMs <= SHORT_PASS_MS) break;
    }
  }

  private async copyStopped(group: OperationGroup): Promise<void> {
    const { lead: run } = group;
    refuseChangedCluster(run);
    if (!run.operation.stopsUsers) {
      await checkStoppable(run, 'refuse');
      mustFitInstallation(group, stagedOf);
      await takeStopTurn(group);
    }
    await awaitStopped(run, 'refuse');
    refuseChangedCluster(run);
    await run.save({ phase: 'final-copy' });
    const since = markOf(run);
    await this.runPass(run, { mode: 'final', since });
    await run.save({ phase: 'verifying' });
    if ((await this.runPass(run, { mode: 'compare', since })).difference === undefined) return;
    await this.runPass(run, { mode: 'final', since });
    const { difference } = await this.runPass(run, { mode: 'compare', since });
    if (difference === undefined) return;
    throw new OperationFailure(
      `The copy still differs from the volume after it was repeated (${difference}). Check that no process on node ` +
        `${run.node(run.operation.sourceNodeId).name} writes to the volume, and that both nodes have the same ` +
        'kind of file system.',
    );
  }
}

function stagedOf(volume: string, { operation }: OperationRun): StagedVolume {
  return { labels: MOVE_STATE.read(operation).labels[operation.volumes.indexOf(volume)] ?? {} };
}

/** Without a mark, as after an interrupted first pass, every file counts as changed. */
function markOf({ operation }: OperationRun): number {
  return MOVE_STATE.read(operation).mark;
}

async function readLabels(run: OperationRun): Promise<readonly Labels[]> {
  const node = run.node(run.operation.sourceNodeId);
  const labelsOf = async (name: string): Promise<Labels> => {
    const volume = await node.inspect(name);
    if (volume?.isPlain === true) return volume.labels;
    if (volume !== undefined) throw new OperationFailure(configuredRefusal(name));
    const remedy = `To start empty on another node, run "swarmctl volume release ${name}".`;
    throw new OperationFailure(`Node ${node.name} does not have the volume "${name}". ${remedy}`);
  };
  return Promise.all(run.operation.volumes.map(labelsOf));
}

/** Checks the move's conditions again, because the first copy can take hours. */
function refuseChangedCluster(run: OperationRun): void {
  const { view } = run;
  const { volumes, sourceNodeId, targetNodeId } = run.operation;
  if (!run.isReachable(targetNodeId)) throw new Interruption('the target node is unreachable');
  const changed = volumes.find((name) => view.get('pin', name)?.nodeId !== sourceNodeId);
  if (changed !== undefined) throw new OperationFailure(`The pin of volume "${changed}" has changed. Try again.`);
  const target = view.get('node', targetNodeId);
  const refusal = standaloneRefusal(view, volumes) ?? (target && targetRefusal(view, volumes, target));
  if (refusal !== undefined) throw new OperationFailure(refusal);
}

function oldCopyNotes({ view, operation }: OperationRun): readonly string[] {
  const { volumes, sourceNodeId, unhealthy } = operation;
  const node = view.get('node', sourceNodeId)?.description?.hostname;
  if (node === undefined) return [];
  if (unhealthy !== undefined && MOVE_STATE.read(operation).isReturn) {
    return [`To return to the data from before both moves, run "swarmctl volume restore --undo ${volumes[0]}".`];
  }
  if (unhealthy !== undefined) return [`The old copy stays on node ${node}.`];
  return [
    `The old copy stays on node ${node}. Remove it with "swarmctl volume rm --node ${node} ${volumes.join(' ')}".`,
  ];
}
