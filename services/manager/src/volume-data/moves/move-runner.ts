import type { Service } from '@skep/contracts';
import type { VolumeOperation } from '@skep/contracts';
import { isJob, localVolumesOf } from '@skep/objects';
import { judgeService } from '@skep/orchestration';
import { servicesMounting } from '@skep/scheduling';
import { Interruption, OperationFailure } from '../operation-errors.ts';
import { INSTALLING, STARTING, WAITING } from '../operations/operation-records.ts';
import type { OperationRun, OperationRunner } from '../operations/operation-run.ts';
import { createStaging, installStaging } from '../operations/staging.ts';
import { liveTasks, stopUsers } from '../operations/volume-users.ts';
import { configuredRefusal, standaloneRefusal, targetRefusal } from './move-refusals.ts';
import type { Pass } from './rsync-commands.ts';
import type { PassResult } from './rsync-pass.ts';

const COPYING = 'copying';
const CATCHING_UP = 'catching-up';
const STOPPING = 'stopping';
const FINAL_COPY = 'final-copy';
const VERIFYING = 'verifying';

/** A live pass that took longer than this is followed by another, so that little is left for the final one. */
export const SHORT_PASS_MS = 10_000;
export const LIVE_PASSES_MAX = 3;
const START_WAIT_MS_MAX = 60_000;

/**
 * Moves volumes with rsync. Its parameters are:
 * - `mark`: staged files whose source has not changed since this time are correct, and on disk;
 * - `labels`: the labels of each volume, as JSON;
 * - `services`: the IDs of the services to wait for at the end.
 */
export class MoveRunner implements OperationRunner {
  readonly kind = 'move';
  private readonly runPass: (run: OperationRun, pass: Pass) => Promise<PassResult>;

  constructor(runPass: MoveRunner['runPass']) {
    this.runPass = runPass;
  }

  nodesNeeded({ phase, sourceNodeId, targetNodeId }: VolumeOperation): readonly string[] {
    if (phase === STARTING) return [];
    return phase === INSTALLING ? [targetNodeId] : [sourceNodeId, targetNodeId];
  }

  async run(run: OperationRun): Promise<void> {
    const isIn = (...phases: string[]): boolean => phases.includes(run.operation.phase);
    if (isIn(WAITING, COPYING, CATCHING_UP)) await this.copyLive(run);
    if (isIn(STOPPING, FINAL_COPY, VERIFYING)) await this.copyStopped(run);
    if (!isIn(STARTING)) {
      const labels = JSON.parse(run.operation.parameters['labels'] ?? '[]') as Record<string, string>[];
      await installStaging(run, (volume) => labels[run.operation.volumes.indexOf(volume)] ?? {});
      await run.switchPins();
    }
    await run.save({ notes: [...(await awaitServices(run)), ...oldCopyNotes(run)] });
  }

  private async copyLive(run: OperationRun): Promise<void> {
    const { clock } = run.context;
    let isStagingEmpty = run.operation.phase === WAITING;
    const labels = JSON.stringify(await readLabels(run));
    await createStaging(run);
    await run.save({ phase: COPYING, parameters: { labels } });
    for (let passes = 0; passes < LIVE_PASSES_MAX; passes += 1) {
      if (passes === 1) await run.save({ phase: CATCHING_UP });
      const startedAtMs = clock.monotonicMs();
      const { mark = 0 } = await this.runPass(run, { kind: 'tree', mode: 'live', measures: isStagingEmpty });
      // Files that were staged earlier may differ although their size and time are the same.
      const contents = { kind: 'contents', mode: 'live', since: markOf(run) } as const;
      if (isStagingEmpty || (await this.runPass(run, contents)).isComplete) {
        await run.save({ parameters: { mark: String(mark) } });
      }
      isStagingEmpty = false;
      if (clock.monotonicMs() - startedAtMs <= SHORT_PASS_MS) break;
    }
    await run.save({ phase: STOPPING, parameters: { services: wantedServices(run).join(' ') } });
  }

  private async copyStopped(run: OperationRun): Promise<void> {
    refuseChangedCluster(run);
    await stopUsers(run, 'refuse');
    refuseChangedCluster(run);
    await run.save({ phase: FINAL_COPY });
    await this.runPass(run, { kind: 'tree', mode: 'final' });
    await run.save({ phase: VERIFYING });
    if ((await this.findDifference(run)) === undefined) return;
    await this.runPass(run, { kind: 'contents', mode: 'final', since: markOf(run) });
    await this.runPass(run, { kind: 'tree', mode: 'final' });
    const difference = await this.findDifference(run);
    if (difference === undefined) return;
    throw new OperationFailure(
      `The copy still differs from the volume after it was repeated (${difference}). Check that no process on node ` +
        `${run.node(run.operation.sourceNodeId).name} writes to the volume, and that both nodes have the same ` +
        'kind of file system.',
    );
  }

  /** Compares the attributes of every file, and the contents of those that changed during the move. */
  private async findDifference(run: OperationRun): Promise<string | undefined> {
    const comparisons = [
      this.runPass(run, { kind: 'tree', mode: 'compare' }),
      this.runPass(run, { kind: 'contents', mode: 'compare', since: markOf(run) }),
    ];
    await Promise.allSettled(comparisons);
    return (await Promise.all(comparisons)).find(({ difference }) => difference !== undefined)?.difference;
  }
}

/** Without a mark, as after an interrupted first pass, every file counts as changed. */
function markOf({ operation }: OperationRun): number {
  return Number(operation.parameters['mark'] ?? 0);
}

async function readLabels(run: OperationRun): Promise<readonly object[]> {
  const node = run.node(run.operation.sourceNodeId);
  const labelsOf = async (name: string): Promise<object> => {
    const volume = await node.inspect(name);
    if (volume?.isPlain === true) return volume.labels;
    if (volume !== undefined) throw new OperationFailure(configuredRefusal(name));
    const remedy = `To start empty on another node, run "swarmctl volume release ${name}".`;
    throw new OperationFailure(`Node ${node.name} does not have the volume "${name}". ${remedy}`);
  };
  return Promise.all(run.operation.volumes.map(labelsOf));
}

/** The first copy can take hours, in which the reasons to accept the move may have gone. */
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

/** The services, other than jobs, that run or wait with any of the volumes. */
function wantedServices({ view, operation: { volumes } }: OperationRun): readonly string[] {
  const services = new Set(volumes.flatMap((name) => servicesMounting(view, name).map(({ service }) => service)));
  const isWanted = (id: string): boolean =>
    view
      .tasksOfService(id)
      .some(
        (task) => task.desiredState === 'running' && localVolumesOf(task).some(({ name }) => volumes.includes(name)),
      );
  return [...services].filter(({ id, spec }) => !isJob(spec.mode) && isWanted(id)).map(({ id }) => id);
}

/** The data has moved whether or not they start, so a service that does not is only noted. */
async function awaitServices(run: OperationRun): Promise<readonly string[]> {
  const { volumes, targetNodeId, parameters } = run.operation;
  const isLate = (service: Service): boolean => {
    const { wait, desiredCount, servingCount, completedCount } = judgeService(
      run.view,
      service,
      run.context.clock.wallTimeMs(),
    );
    if (servingCount + completedCount >= desiredCount) return false;
    const moved = liveTasks(run.view, volumes, targetNodeId).filter(({ serviceId }) => serviceId === service.id);
    // Other replicas may be waiting for moves of their own.
    return wait?.cause === 'closed-port' || !moved.some(({ status }) => status.state === 'running');
  };
  const late = (): readonly string[] => {
    const services = (parameters['services'] ?? '').split(' ').flatMap((id) => run.view.get('service', id) ?? []);
    return services.filter(isLate).map(({ spec }) => spec.annotations.name);
  };
  await run.waitUntil(() => late().length === 0, START_WAIT_MS_MAX);
  return late().map((name) => `The service ${name} is not serving yet. Run "swarmctl why ${name}".`);
}

function oldCopyNotes({ view, operation: { volumes, sourceNodeId } }: OperationRun): readonly string[] {
  const node = view.get('node', sourceNodeId)?.description?.hostname;
  if (node === undefined) return [];
  return [
    `The old copy stays on node ${node}. Remove it with "swarmctl volume rm --node ${node} ${volumes.join(' ')}".`,
  ];
}
