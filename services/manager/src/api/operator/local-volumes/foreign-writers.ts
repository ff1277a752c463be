// Keeps a service from starting to write to a volume beside a container that is not a task, such as one of Compose.
import type { ControlMethods, ServiceSpec } from '@skep/contracts';
import {
  dataMountsOf,
  isJob,
  isSwarmContainer,
  meetsConstraintsOf,
  OPERATION_LABEL,
  pinningOf,
  COMPOSE_LABELS,
  resolveReplicas,
  SHARE_VOLUMES_LABEL,
  sharingLabelOf,
  TASK_ID_LABEL,
  volumeNameOf,
} from '@skep/objects';
import { type CallContext, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { VolumeDataDependencies } from '../base/volume-data-dependencies.ts';
import type { ListedContainer } from './node-copies.ts';

/** A node that does not answer in this time must not keep a deploy from replacing its tasks. */
const DEADLINE_MS = 3_000;

/** Refuses a service that would write beside a foreign container, also in a plan. A rollback is never refused. */
export function withForeignWriterChecks(
  handlers: RpcHandlers<ControlMethods>,
  { store, pool }: ControlDependencies & VolumeDataDependencies,
): RpcHandlers<ControlMethods> {
  const refuse = async (spec: ServiceSpec, context: CallContext): Promise<void> => {
    const message = (await findRefusals(store.view, pool, [spec], context.signal)).get(spec);
    if (message === undefined) return;
    // Whoever may not make the change must not learn of the container.
    await handlers.planChanges({ changes: [{ kind: 'service', spec }], validateOnly: true }, context);
    throw new RpcError('failed-precondition', message);
  };
  return {
    ...handlers,
    createService: async (request, context) => {
      if (request.restore === undefined) await refuse(request.spec, context);
      return handlers.createService(request, context);
    },
    updateService: async (request, context) => {
      if (request.restore === undefined) await refuse(request.spec, context);
      return handlers.updateService(request, context);
    },
    planChanges: async (request, context) => {
      const plan = await handlers.planChanges(request, context);
      if (request.deployedStack === undefined || plan.refusals?.items.length !== 0) return plan;
      const specs = request.changes.flatMap((change) => (change.kind === 'service' ? change.spec : []));
      const found = await findRefusals(store.view, pool, specs, context.signal, request.replacedProject);
      const items = request.changes.flatMap((change, changeIndex) => {
        const message = change.kind === 'service' ? found.get(change.spec) : undefined;
        return message === undefined ? [] : { changeIndex, message };
      });
      return { ...plan, refusals: { items } };
    },
  };
}

async function findRefusals(
  view: StoreView,
  pool: EnginePool,
  specs: readonly ServiceSpec[],
  within: AbortSignal,
  replacedProject?: string,
): Promise<ReadonlyMap<ServiceSpec, string>> {
  const joinings = specs.flatMap((spec) => joiningsOf(view, spec));
  if (joinings.length === 0) return new Map();
  const { answers } = await pool.askAll(
    async (engine, signal) => {
      const here = joinings.filter(({ spec, nodeId }) =>
        nodeId ? nodeId === engine.nodeId : meetsConstraintsOf(spec.task, engine.node),
      );
      if (here.length === 0) return [];
      const query = { filters: JSON.stringify({ volume: here.map(({ source }) => source) }) };
      const listed = await engine.json<ListedContainer[]>({ path: '/containers/json', query, signal });
      const running = listed.filter(
        ({ Labels }) => !replacedProject || Labels?.[COMPOSE_LABELS.project] !== replacedProject,
      );
      return here.flatMap(({ spec, source }) => {
        const name = running.find((one) => isForeignWriter(one, source))?.Names?.[0]?.replace(/^\//, '');
        return name === undefined ? [] : [[spec, describeRefusal(source, name, engine.name)] as const];
      });
    },
    within,
    DEADLINE_MS,
  );
  return new Map(answers.flatMap(({ value }) => value));
}

/** The volumes and host paths that the service would newly write to, each with its pin's node, or '' for any node. */
function joiningsOf(view: StoreView, spec: ServiceSpec): { spec: ServiceSpec; source: string; nodeId: string }[] {
  if (isJob(spec.mode) || sharingLabelOf(spec) === true || resolveReplicas(spec.mode) === 0) return [];
  const before = view.byName('service', spec.annotations.name)?.spec;
  const had = before === undefined || resolveReplicas(before.mode) === 0 ? [] : dataMountsOf(before);
  return dataMountsOf(spec).flatMap((mount) => {
    const name = volumeNameOf({ id: '', spec }, mount, 1);
    if (name === undefined || had.some(({ source }) => source === mount.source)) return [];
    const pin = pinningOf(spec, mount) === 'ignores' ? undefined : view.get('pin', name);
    const nodeId = pin?.hostname !== undefined && pin.perNode !== true ? pin.nodeId : '';
    return { spec, source: mount.type === 'bind' ? mount.source : name, nodeId };
  });
}

function isForeignWriter({ Labels, Mounts }: ListedContainer, source: string): boolean {
  const isOurs = (Labels?.[TASK_ID_LABEL] ?? Labels?.[OPERATION_LABEL]) !== undefined && !isSwarmContainer(Labels);
  return !isOurs && Mounts?.some(({ Name, Source, RW }) => RW && (Name || Source) === source) === true;
}

function describeRefusal(source: string, container: string, node: string): string {
  return (
    `It would write to "${source}" beside the container "${container}", which runs on node ${node}. Two servers on ` +
    'one volume can corrupt its data. Stop that container first, or use another volume. To take over a Compose ' +
    'project, run "swarmctl import compose". If both are meant to write, give the service the label ' +
    `${SHARE_VOLUMES_LABEL}=true.`
  );
}
