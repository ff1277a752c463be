import { Permits } from '@skep/adapter-system';
import type { ImageComparison, ImagesMethods, Node, ResolveImageRequest, ResolveImageResponse } from '@skep/contracts';
import {
  credentialsFor,
  hostnameOf,
  isForeignName,
  listedImageName,
  parseImageReference,
  registryOf,
} from '@skep/objects';
import { type CallContext, type Clock, RpcError, type RpcHandlers } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { isOwnName } from '../../../engines/images/image-supply.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { StoreAccess } from '../base/store-access.ts';
import type { ReplicatedStore } from '../../../state/replicated-store.ts';
import { imageNameHandlers } from './image-names.ts';

/** The deadline for asking all nodes, not each. A slower registry counts as one that does not answer. */
const RESOLVE_DEADLINE_MS = 10_000;
/** One node may lack a route or a certificate for the registry. */
const NODES_ASKED_MAX = 3;
/** A node takes 16 requests at a time, and tunnels need some of them. Further lookups wait. */
const LOOKUPS_RUNNING_MAX = 10;

export interface ImageHandlersOptions {
  readonly store: ReplicatedStore;
  readonly clock: Clock;
  readonly askNode: ControlDependencies['askNode'];
}

/** The leader resolves tags, because the nodes' sessions are with it. */
export function createImageHandlers(options: ImageHandlersOptions): RpcHandlers<ImagesMethods> {
  const lookups = new Permits(LOOKUPS_RUNNING_MAX);
  return {
    ...imageNameHandlers(new StoreAccess(options.store, options.clock), options.clock),
    resolveImage: async (request, context) => {
      if (parseImageReference(request.image) === undefined) {
        throw new RpcError(
          'invalid-argument',
          `"${request.image}" is not an image reference. Use [registry/]name[:tag].`,
        );
      }
      // A registry's image under a name built in the cluster is a different image, so the lookup is refused. Stacks
      // that did not set the name may still resolve it.
      const known = options.store.view.get('image', listedImageName(request.image) ?? '');
      const stack = known?.owners?.images.find((one) => request.serviceName.startsWith(`${one.stack}_`))?.stack;
      if (isOwnName(known) && !(request.serviceName !== '' && isForeignName(known, stack))) {
        throw new RpcError('failed-precondition', `${known.id} was built or loaded in the cluster, and has no digest`);
      }
      return lookups.hold(context.signal, () => resolveOnNodes(request, context, options));
    },
  };
}

async function resolveOnNodes(
  request: ResolveImageRequest,
  { signal }: CallContext,
  { store, clock, askNode }: ImageHandlersOptions,
): Promise<ResolveImageResponse> {
  const endsAtMs = clock.monotonicMs() + RESOLVE_DEADLINE_MS;
  const auth = registryAuthFor(request, store.view);
  const comparison = comparisonFor(request, store.view);
  const { image, onlyDigest } = request;
  const inquiry = {
    kind: 'find-image',
    image,
    ...(comparison && { comparison }),
    ...(onlyDigest && { onlyDigest }),
  } as const;
  let firstFailure: string | undefined;
  const isTrusted = trustFor(request, store.view);
  for (const node of nodesToAsk(store.view, isTrusted)) {
    const leftMs = Math.floor(endsAtMs - clock.monotonicMs());
    if (leftMs <= 0) break;
    const name = hostnameOf(node);
    const registryAuth = isTrusted(node) ? auth : '';
    try {
      const answer = await askNode(node.id, { ...inquiry, registryAuth }, leftMs, signal);
      if (answer.foundImage !== undefined) return answer.foundImage;
      const hint =
        registryAuth === auth ? '' : " (without credentials, which only managers and their service's nodes get)";
      firstFailure ??= `node ${name}${hint}: ${answer.error}`;
    } catch (error) {
      if (!(error instanceof RpcError) || signal.aborted) throw error;
      firstFailure ??= `node ${name}: ${error.message}`;
    }
  }
  throw new RpcError('failed-precondition', firstFailure ?? 'no ready node has a worker that can resolve tags');
}

/** Nodes that are down or drained count too, because they may run the image later. */
function comparisonFor(
  { image, comparedDigest: digest }: ResolveImageRequest,
  view: StoreView,
): ImageComparison | undefined {
  if (digest === undefined) return undefined;
  if (!image.includes('@') || !/^sha256:[0-9a-f]{64}$/.test(digest)) {
    throw new RpcError('invalid-argument', 'A comparison needs sha256:<64 digits> in both image and comparedDigest.');
  }
  const platforms = view.list('node').flatMap(({ description }) => description?.platform ?? []);
  return { digest, platforms: [...new Map(platforms.map((one) => [`${one.os}/${one.architecture}`, one])).values()] };
}

/** Which nodes may get the request's credentials. A node that runs a service has the stored ones anyway. */
function trustFor({ credentials, serviceName }: ResolveImageRequest, view: StoreView): (node: Node) => boolean {
  const service = credentials === undefined ? view.byName('service', serviceName) : undefined;
  const tasks = service?.registryCredentials === undefined ? [] : view.tasksOfService(service.id);
  const nodeIds = new Set(tasks.flatMap(({ nodeId, status }) => (status.state === 'running' ? nodeId : [])));
  return ({ id, role }) => role === 'manager' || nodeIds.has(id);
}

/** The ready nodes to ask about an image: managers first, then other trusted nodes, then the rest. */
function nodesToAsk(view: StoreView, isTrusted: (node: Node) => boolean): readonly Node[] {
  const rankOf = (node: Node): number => Number(node.role === 'manager') + Number(isTrusted(node));
  return view
    .list('node')
    .filter(({ status }) => status.state === 'ready')
    .sort((a, b) => rankOf(b) - rankOf(a))
    .slice(0, NODES_ASKED_MAX);
}

/** Credentials go only to the registry that they are for. */
function registryAuthFor({ image, credentials, serviceName }: ResolveImageRequest, view: StoreView): string {
  const service = view.byName('service', serviceName);
  const found = credentials ?? (service && credentialsFor(service, image));
  return found?.registry === registryOf(image) ? found.registryAuth : '';
}
