import type { ImageName, ImageNameScope, ImagesMethods } from '@skep/contracts';
import { claimantsOf, deepEqual, EMPTY_META, listedImageName } from '@skep/objects';
import { type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreAction, StoreView } from '@skep/store';
import type { StoreAccess, WritePlan } from '../base/store-access.ts';
import { computeOwners } from './image-owners.ts';

/** The most image names in a cluster, so that all fit into one response. */
const IMAGE_NAMES_MAX = 10_000;

type Meaning = Omit<ImageName, 'id' | 'meta'>;
type NameMethod = 'setImageName' | 'removeImageName' | 'listImageNames';

/** Which image each name means in the cluster. */
export function imageNameHandlers(access: StoreAccess, clock: Clock): RpcHandlers<Pick<ImagesMethods, NameMethod>> {
  return {
    setImageName: async (request, context) => {
      const { name, imageId, inRegistry, scope } = request;
      const id = checkedName(name);
      if (imageId === '' && scope?.byLimitedUser === true) {
        return access.write(context, (view) => {
          const known = view.get('image', id);
          const claim = known?.imageId ? undefined : claimOf(view, id, scope, known?.staleNodeIds ?? []);
          return claim === undefined ? { kind: 'unchanged', result: {} } : planName(view, id, claim);
        });
      }
      if (!/^sha256:[0-9a-f]{64}$/.test(imageId)) {
        throw new RpcError('invalid-argument', `image_id: "${imageId}" is not an image ID. Use sha256:<64 digits>.`);
      }
      return access.write(context, (view) => {
        const meaning = { imageId, inRegistry, staleNodeIds: [] };
        const { platforms = { items: [] }, buildOrigin } = request;
        const owners = computeOwners(view, { ...request, name: id }, clock.wallTimeMs());
        return planName(view, id, {
          ...meaning,
          platforms,
          ...(owners && { owners }),
          ...(buildOrigin && { buildOrigin }),
        });
      });
    },

    removeImageName: async (request, context) => {
      const id = checkedName(request.name);
      return access.write(context, (view) => {
        const staleNodeIds = [...new Set(request.staleNodeIds)].filter((nodeId) => view.get('node', nodeId));
        const claim = request.scope && claimOf(view, id, request.scope, staleNodeIds);
        const removed = { imageId: '', inRegistry: false, staleNodeIds };
        return planName(view, id, claim ?? (staleNodeIds.length === 0 ? undefined : removed));
      });
    },

    listImageNames: async ({ names }, context) => {
      const view = await access.read(context);
      if (names.length === 0) return { names: view.list('image') };
      return { names: names.flatMap((name) => view.get('image', listedImageName(name) ?? '') ?? []) };
    },
  };
}

/** After claims by several users, the name is safe only for the stacks that all of them may change. */
function claimOf(
  view: StoreView,
  id: string,
  scope: ImageNameScope,
  staleNodeIds: readonly string[],
): Meaning | undefined {
  if (!scope.byLimitedUser) return undefined;
  const former = claimantsOf(view.get('image', id)) ?? scope.stacks;
  const stacks = scope.stacks.filter((stack) => former.includes(stack));
  return { imageId: '', inRegistry: false, staleNodeIds, owners: { stacks, byLimitedUser: true, images: [] } };
}

function checkedName(name: string): string {
  const listed = listedImageName(name);
  if (listed !== undefined && !listed.includes('@')) return listed;
  throw new RpcError('invalid-argument', `name: "${name}" is not an image name. Use [registry/]name[:tag].`);
}

function planName(view: StoreView, id: string, meaning: Meaning | undefined): WritePlan<object> {
  const known = view.get('image', id);
  const change = (action: StoreAction): WritePlan<object> => ({
    kind: 'change',
    change: { preconditions: [{ kind: 'image', id, versionIndex: known?.meta.versionIndex ?? 0 }], actions: [action] },
    result: () => ({}),
  });
  if (meaning === undefined) {
    return known === undefined ? { kind: 'unchanged', result: {} } : change({ action: 'remove', kind: 'image', id });
  }
  if (known !== undefined) {
    const object = { id, meta: known.meta, ...meaning };
    // Writing a claim again renews it.
    if (deepEqual(object, known) && claimantsOf(known) === undefined) return { kind: 'unchanged', result: {} };
    return change({ action: 'update', kind: 'image', object });
  }
  if (view.count('image') >= IMAGE_NAMES_MAX) {
    const problem = `Cannot record the image name ${id}: the cluster has ${IMAGE_NAMES_MAX} names, which is the limit.`;
    throw new RpcError('resource-exhausted', `${problem} Run "docker image prune --all".`);
  }
  const meta = EMPTY_META;
  return change({ action: 'create', kind: 'image', object: { id, meta, ...meaning } });
}
