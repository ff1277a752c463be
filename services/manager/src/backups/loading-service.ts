import type { Mount, Service, ServiceSpec, Task } from '@skep/contracts';
import {
  EMPTY_META,
  emptyPlacement,
  isTerminal,
  mountsVolume,
  normaliseServiceSpec,
  VOLUME_PIN_LABEL,
} from '@skep/objects';
import type { StoreAction } from '@skep/store';
import { proposeChanges } from '../reconcile/propose-changes.ts';
import { OPERATION_LABEL } from '../volume-data/helper-containers/helper-spec.ts';
import { Interruption, OperationFailure } from '../volume-data/operation-errors.ts';
import type { OperationRun } from '../volume-data/operations/operation-run.ts';

/** For pulling the image, and for a database to initialise itself. */
const START_WAIT_MS_MAX = 15 * 60_000;
const STOP_WAIT_MS_MAX = 15 * 60_000;
const POLL_MS = 200;

interface Loading {
  readonly operationId: string;
  readonly nodeId: string;
  readonly volume: string;
  readonly staging: string;
}

/**
 * A copy of a service that has a staging volume in the place of a volume. It has no network and can write to none of
 * the original's data, so the original keeps running and no client sees a half-loaded database.
 */
export function loadingSpecOf(service: Service, { operationId, nodeId, volume, staging }: Loading): ServiceSpec {
  const { container, resources, logDriver } = service.spec.task;
  const toMount = (mount: Mount): Mount => {
    const { type, target } = mount;
    const plain = { type: 'volume', source: '', target, readOnly: false, tmpfsSizeBytes: 0 } as const;
    if (type === 'bind') return { ...mount, readOnly: true };
    if (type === 'tmpfs') return mount;
    if (!mountsVolume(service, mount, volume)) return plain;
    const options = { noCopy: false, subpath: '', ...mount.volume, driver: '', driverOptions: {} };
    return { ...plain, source: staging, volume: { ...options, labels: { [VOLUME_PIN_LABEL]: 'false' } } };
  };
  const { reservations: _, ...limits } = resources ?? {};
  return normaliseServiceSpec({
    annotations: { name: nameOf(operationId), labels: { [OPERATION_LABEL]: operationId } },
    mode: { kind: 'replicated', replicas: 1 },
    task: {
      container: { ...container, labels: {}, mounts: container.mounts.map(toMount) },
      resources: limits,
      ...(logDriver && { logDriver }),
      restart: { condition: 'none', maxAttempts: 0, windowMs: 0 },
      placement: { ...emptyPlacement(), constraints: [`node.id==${nodeId}`] },
      networks: [{ target: 'none', aliases: [] }],
      forceUpdate: 0,
    },
  });
}

/** Resolves with its task once that runs, and has passed its health check if it has one. */
export async function startLoadingService(run: OperationRun, original: Service, loading: Loading): Promise<Task> {
  const { registryCredentials } = original;
  const object: Service = {
    id: run.context.random.objectId(),
    meta: EMPTY_META,
    spec: loadingSpecOf(original, loading),
    specVersion: 1,
    endpoint: { ports: [], virtualIps: [] },
    ...(registryCredentials && { registryCredentials }),
  };
  await propose(run, { action: 'create', kind: 'service', object });
  const hasSettled = ({ status }: Task): boolean => status.state === 'running' || isTerminal(status.state);
  const tasks = (): readonly Task[] => run.view.tasksOfService(object.id);
  await run.waitUntil(() => tasks().some(hasSettled), START_WAIT_MS_MAX, POLL_MS);
  const task = tasks().find(hasSettled) ?? tasks()[0];
  if (task?.status.state === 'running') return task;
  throw new OperationFailure(
    `A copy of the service "${original.spec.annotations.name}" did not start on an empty volume and without a ` +
      `network: ${task?.status.error || (task?.status.message ?? 'it was removed')}. ` +
      `To get the dump as a file, run "swarmctl volume restore --from ${loading.volume} NEW_VOLUME".`,
  );
}

export async function removeLoadingService(run: OperationRun): Promise<void> {
  const service = run.view.byName('service', nameOf(run.operation.id));
  if (service !== undefined) await propose(run, { action: 'remove', kind: 'service', id: service.id });
}

/** Resolves when no container, not even a stopped one, has the staging volume. */
export async function stopLoadingService(run: OperationRun, { nodeId, operationId }: Loading): Promise<void> {
  await removeLoadingService(run);
  const isGone = (): boolean => !run.view.tasksOnNode(nodeId).some((task) => task.serviceName === nameOf(operationId));
  if (await run.waitUntil(isGone, STOP_WAIT_MS_MAX, POLL_MS)) return;
  throw new OperationFailure(`The task that loaded the dump did not stop. Check node ${run.node(nodeId).name}.`);
}

function nameOf(operationId: string): string {
  return `skep-restore-${operationId}`;
}

async function propose({ context }: OperationRun, action: StoreAction): Promise<void> {
  if (await proposeChanges(context.store, [{ preconditions: [], actions: [action] }], context.logger)) return;
  throw new Interruption('the service that loads the dump could not be stored');
}
