import type { ControlMethods, ImageLoss } from '@skep/contracts';
import { type ImageSummary, keptIdsOf } from '@skep/docker-api';
import type { RpcHandlers } from '@skep/ports';
import { computeImageUses } from '../../../engines/images/running-images.ts';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { resolveNode } from '../../../state/references.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';

/** A node that hangs must leave time for its own removal. */
const ANSWER_DEADLINE_MS = 3_000;

interface Dependencies extends Pick<ControlDependencies, 'store' | 'selfNodeId'> {
  readonly pool: Pick<EnginePool, 'askAll'>;
}

/** Makes the removal of a node, and the plan of its loss, name the images that go with it. */
export function withImageLosses(
  control: RpcHandlers<ControlMethods>,
  dependencies: Dependencies,
): RpcHandlers<ControlMethods> {
  const { store, selfNodeId } = dependencies;
  return {
    ...control,
    planChanges: async (request, context) => {
      const plan = await control.planChanges(request, context);
      if (plan.refusals?.items.length) return plan;
      const lostIds = request.changes.flatMap((change) =>
        change.kind === 'node-loss' ? resolveNode(store.view, change.reference, selfNodeId).id : [],
      );
      const items = lostIds.length === 0 ? [] : (await survey(dependencies, context.signal))(lostIds);
      return items.length === 0 ? plan : { ...plan, imageLosses: { items } };
    },
    removeNode: async (request, context) => {
      const lossesOf = await survey(dependencies, context.signal);
      const removed = await control.removeNode(request, context);
      const items = lossesOf([removed.nodeId]);
      return items.length === 0 ? removed : { ...removed, imageLosses: { items } };
    },
  };
}

/** Asks the engines now. The result tells which images would be missing without some of the nodes. */
async function survey(
  { store, pool }: Dependencies,
  within: AbortSignal,
): Promise<(lostIds: readonly string[]) => readonly ImageLoss[]> {
  const uses = computeImageUses(store.view);
  if (uses.length === 0) return () => [];
  const { answers, silent } = await pool.askAll(
    async (engine, signal) => {
      const listed = await engine.json<ImageSummary[]>({ path: '/images/json', query: { all: '1' }, signal });
      return new Set(listed.flatMap((image) => [image.Id, ...keptIdsOf(image)]));
    },
    within,
    ANSWER_DEADLINE_MS,
  );
  return (lostIds) =>
    uses.flatMap(({ service, image, imageId }) => {
      const holders = answers.filter(({ value }) => value.has(imageId));
      if (holders.some(({ engine }) => !lostIds.includes(engine.nodeId))) return [];
      if (holders.length === 0 && !silent.some(({ node }) => lostIds.includes(node.id))) return [];
      const others = silent.every(({ node }) => lostIds.includes(node.id)) ? 'node' : 'node that answers';
      const problem = `Image ${image} of ${service.spec.annotations.name} is on no other ${others}.`;
      const remedy = 'Unless a backup of the cluster has it, it must be built or pushed again to run elsewhere.';
      return { serviceId: service.id, image, message: `${problem} ${remedy}` };
    });
}
