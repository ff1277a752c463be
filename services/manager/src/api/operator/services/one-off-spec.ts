// The job that runs one command as a copy of a service. See decision 45.
import type { Mount, RunOneOffRequest, Service, ServiceSpec, Task } from '@skep/contracts';
import {
  definitionOf,
  emptyPlacement,
  isEligibleFor,
  isJob,
  localVolumesOf,
  ONE_OFF_LABEL,
  pinningOf,
  pinSettingOf,
  positionOfTask,
  STACK_LABEL,
  stackOfSpec,
  toSideTask,
  VOLUME_PIN_LABEL,
  volumeNameOf,
} from '@skep/objects';
import { hostDataOf } from '@skep/orchestration';
import { holdersOf, nodeRefusalOf } from '@skep/scheduling';
import type { StoreView } from '@skep/store';

/** For a job whose client has gone. Until then its user can look up how it has ended. */
const REMOVE_AFTER_MS = 10 * 60_000;

/**
 * The running task whose version and data a one-off run gets. That is one of the oldest version, because a newer one
 * may still fail or wait for its migration. A job's next run would have the job's own spec.
 */
export function findModelTask(view: StoreView, { id, spec }: Service): Task | undefined {
  const isUnusable = (task: Task): number => Number(Boolean(nodeRefusalOf(task, view.get('node', task.nodeId))));
  return (isJob(spec.mode) ? [] : view.tasksOfService(id))
    .filter(
      ({ status, desiredState, stranded }) => status.state === 'running' && desiredState === 'running' && !stranded,
    )
    .sort((a, b) => a.specVersion - b.specVersion || isUnusable(a) - isUnusable(b) || a.slot - b.slot)[0];
}

/** The job still has the service's name. */
export function toOneOffSpec(view: StoreView, service: Service, request: RunOneOffRequest): ServiceSpec {
  const { name } = service.spec.annotations;
  const stack = stackOfSpec(service.spec);
  const model = findModelTask(view, service);
  const {
    container,
    placement = emptyPlacement(),
    ...task
  } = toSideTask(model?.spec ?? service.spec.task, request.env);
  const nodeId = findDataNode(view, service, model);
  const hasEntrypoint = request.entrypoint.length > 0;
  const hasCommand = hasEntrypoint || request.args.length > 0;
  return {
    // The label keeps the nodes from recording host paths for a name that will not return.
    annotations: { name, labels: { ...(stack && { [STACK_LABEL]: stack }), [VOLUME_PIN_LABEL]: 'false' } },
    task: {
      ...task,
      container: {
        ...container,
        command: hasEntrypoint ? request.entrypoint : container.command,
        args: hasCommand ? request.args : container.args,
        user: request.user || container.user,
        dir: request.dir || container.dir,
        stopSignal: request.stopSignal || container.stopSignal,
        labels: { ...container.labels, [ONE_OFF_LABEL]: 'True' },
        mounts: container.mounts.map((mount) => withSameVolume(view, mount, service, model)),
        ...{ tty: request.tty, openStdin: true, awaitAttach: true },
      },
      placement: nodeId === undefined ? placement : { ...placement, constraints: [`node.id == ${nodeId}`] },
      // As with an exec, only the caller gets the output. It may be a whole database.
      logDriver: { name: 'none', options: {} },
    },
    mode: { kind: 'replicated-job', totalCompletions: 1, maxConcurrent: 1 },
    endpoint: { mode: 'dnsrr', ports: [] },
    removeAfterMs: REMOVE_AFTER_MS,
    oneOffOf: name,
  };
}

/** Undefined if the service has no data, or if the scheduler finds it through the volumes. */
function findDataNode(view: StoreView, { id, spec }: Service, model: Task | undefined): string | undefined {
  if (model !== undefined) return model.spec.container.mounts.some(({ source }) => source) ? model.nodeId : undefined;
  const history = view.tasksOfService(id).toSorted((a, b) => positionOfTask(b) - positionOfTask(a));
  const [holder] = spec.task.container.mounts
    .filter((mount) => pinSettingOf(mount) === false)
    .flatMap(({ source }) => holdersOf(view, source))
    .filter((node) => isEligibleFor(spec.task, node));
  const hasPin = spec.task.container.mounts.some((mount) => pinningOf(spec, mount) !== 'ignores');
  return hostDataOf(view, spec, history).hostData?.nodeId ?? (hasPin ? undefined : holder?.id);
}

/** A template would name another volume for the job, and a global service ignores pins that a job would follow. */
function withSameVolume(view: StoreView, mount: Mount, service: Service, model: Task | undefined): Mount {
  if (mount.type !== 'volume' || mount.source === '') return mount;
  const uses = model === undefined ? [] : localVolumesOf(model, view.get('node', model.nodeId));
  const source = uses.find((use) => use.mount === mount)?.name ?? volumeNameOf(service, mount, 1) ?? mount.source;
  const hasOwnCopy = model !== undefined && (view.get('pin', source)?.nodeId ?? model.nodeId) !== model.nodeId;
  if (!hasOwnCopy && pinningOf(service.spec, mount) !== 'ignores') return { ...mount, source };
  const volume = mount.volume ?? definitionOf({});
  return { ...mount, source, volume: { ...volume, labels: { ...volume.labels, [VOLUME_PIN_LABEL]: 'false' } } };
}
