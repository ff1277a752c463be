import { compareText } from '@skep/base';
import type {
  FormerImage,
  MeasuredService,
  Node,
  NodeDirectives,
  NodeVolume,
  PoolImage,
  Service,
  Task,
} from '@skep/contracts';
import {
  credentialsFor,
  deepEqual,
  dueRole,
  formerVersions,
  isJob,
  isTerminal,
  listedImageName,
  resolveAutoscale,
  resolveImageCollection,
  runsOnce,
} from '@skep/objects';
import type { StoreView } from '@skep/store';
import { computeAssignments, isToBePrepared } from './assignment-set.ts';
import { computeKnownVolumes } from './known-volumes.ts';
import { computeCredentials } from './node-credentials.ts';
import { computePrepullOrders } from './prepull-orders.ts';
import { volumeSecrets } from './volume-secrets.ts';

/** What a node needs beside its tasks. */
export function computeDirectives(view: StoreView, nodeId: string): NodeDirectives {
  const cluster = view.cluster()?.spec;
  const rotation = view.cluster()?.rootCa.rotation;
  const node = view.get('node', nodeId);
  const plannedStop = node?.description?.plannedStop;
  const keptImages = new Set<string>();
  const serviceIds = new Set<string>();
  const measured: MeasuredService[] = [];
  const volumes = new Map<string, NodeVolume>();
  const poolImages = new Map<string, PoolImage>();
  const tasks = computeAssignments(view, nodeId);
  const knownVolumes = computeKnownVolumes(view, tasks.filter(isToBePrepared));
  for (const task of tasks) {
    const wanted = isToBePrepared(task) ? poolImageOf(view, task.spec.container.image) : [];
    for (const image of wanted) poolImages.set(image.name, image);
    for (const volume of volumesOf(view, task)) volumes.set(volume.volumeId, volume);
    const service = view.get('service', task.serviceId);
    if (service === undefined) continue;
    if (!serviceIds.has(service.id)) {
      for (const image of imagesOf(service)) keptImages.add(image);
      measured.push(...measurementOf(service));
    }
    serviceIds.add(service.id);
  }
  const prepulls = computePrepullOrders(view, nodeId, tasks);
  for (const image of prepulls.flatMap((order) => poolImageOf(view, order.image))) poolImages.set(image.name, image);
  const services = [...serviceIds].flatMap((id) => view.get('service', id) ?? []);
  const formerImages = formerImagesOf(services, node);
  return {
    credentials: computeCredentials(view, tasks, prepulls),
    keptImages: [...keptImages].sort(compareText),
    ...(formerImages.length === 0 ? {} : { formerImages: { items: formerImages } }),
    imageCollection: resolveImageCollection(cluster?.imageCollection, node?.spec.imageCollection),
    ...(cluster?.defaultLogDriver === undefined ? {} : { defaultLogDriver: cluster.defaultLogDriver }),
    measuredServices: measured.sort((a, b) => compareText(a.serviceId, b.serviceId)),
    ...(node === undefined ? {} : { role: dueRole(node) }),
    ...(rotation?.renewingNodeIds.includes(nodeId) === true ? { rootDigest: rotation.digest } : {}),
    ...(volumes.size === 0 ? {} : { volumes: { items: [...volumes.values()].sort(compareVolumes) } }),
    ...(poolImages.size === 0 ? {} : { poolImages: { items: [...poolImages.values()] } }),
    ...(prepulls.length === 0 ? {} : { prepulls: { items: prepulls } }),
    ...(knownVolumes.length === 0 ? {} : { knownVolumes: { items: knownVolumes } }),
    ...(plannedStop === undefined ? {} : { plannedStop }),
    ...endingServicesOf(view, services),
  };
}

function endingServicesOf(view: StoreView, services: readonly Service[]): Pick<NodeDirectives, 'endingServices'> {
  const ending = services.filter((service) => !isJob(service.spec.mode) && runsOnce(service, view.list('service')));
  return ending.length === 0 ? {} : { endingServices: { serviceIds: ending.map(({ id }) => id).sort(compareText) } };
}

/** The images of former versions that a node may remove and pull again. They need a digest, as a tag may have moved. */
function formerImagesOf(services: readonly Service[], node: Node | undefined): readonly FormerImage[] {
  const current = new Set(services.map(({ spec }) => spec.task.container.image));
  const isFilling = node?.description?.faults?.items.some(
    ({ kind }) => kind === 'disk filling' || kind === 'disk full',
  );
  const found = services.flatMap((service) =>
    [...new Set(imagesOf(service))].flatMap((image) => {
      if (current.has(image) || !image.includes('@')) return [];
      const credentials = isFilling ? credentialsFor(service, image) : undefined;
      return { image, ...(credentials && { credentials }) };
    }),
  );
  return found.sort((a, b) => compareText(a.image, b.image));
}

function poolImageOf(view: StoreView, image: string): readonly PoolImage[] {
  if (view.count('image') === 0) return [];
  const known = view.get('image', listedImageName(image) ?? '');
  if (known === undefined || known.imageId === '') return [];
  return [{ name: known.id, imageId: known.imageId, inRegistry: known.inRegistry }];
}

/** The cluster volumes of a task that its node can mount by now. */
function volumesOf(view: StoreView, { nodeId, status, volumes }: Task): readonly NodeVolume[] {
  if (volumes === undefined || isTerminal(status.state)) return [];
  return volumes.items.flatMap(({ volumeId }): NodeVolume[] => {
    const { spec, pluginVolume, attachments = [] } = view.get('volume', volumeId) ?? {};
    const attachment = attachments.find((one) => one.nodeId === nodeId && one.state === 'attached');
    if (spec === undefined || pluginVolume === undefined || attachment === undefined) return [];
    const secrets = volumeSecrets(view, spec);
    return [{ volumeId, spec, pluginVolume, attachmentContext: attachment.context, secrets }];
  });
}

function compareVolumes(a: NodeVolume, b: NodeVolume): number {
  return compareText(a.volumeId, b.volumeId);
}

/** The order to measure a service's tasks. Empty unless it is autoscaled by CPU or memory. */
function measurementOf({ id, spec }: Service): readonly MeasuredService[] {
  const config = resolveAutoscale(spec.autoscale);
  if (config === undefined || (config.cpuPercent === undefined && config.memoryPercent === undefined)) return [];
  return [{ serviceId: id, periodMs: config.periodMs }];
}

export function sameDirectives(a: NodeDirectives, b: NodeDirectives): boolean {
  return deepEqual(a, b);
}

/** The image it runs, and those that a rollback could bring back. */
function imagesOf(service: Service): readonly string[] {
  const known = images.get(service);
  if (known !== undefined) return known;
  const specs = [service.spec, ...formerVersions(service).map(({ spec }) => spec)];
  const found = specs.flatMap(({ task: { container } }) => [container.image, container.imageId ?? []].flat());
  images.set(service, found);
  return found;
}

/** Caches `imagesOf` for each version of a service, because it is needed for every task on every node. */
const images = new WeakMap<Service, readonly string[]>();
