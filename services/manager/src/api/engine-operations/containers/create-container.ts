import type { PlaceContainerResponse, StandaloneContainer } from '@skep/contracts';
import {
  CreateRequest,
  DockerError,
  type InventoryImage,
  parseContainerName,
  withDockerSocket,
} from '@skep/docker-api';
import { RpcError } from '@skep/ports';
import type { Located } from '../../../engines/pool/engine-pool.ts';
import { volumePath } from '../../../engines/pool/engine-volumes.ts';
import { refuseLost } from '../../../engines/images/image-supply.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { asManager } from '../as-manager.ts';
import { ensureImage, noSuchImage } from '../images/image-locator.ts';
import { refuseForeignImage } from '../images/image-names.ts';
import { type OperationCall, withDeadline } from '../operation-call.ts';
import { addGateway, joinNetwork, waitForNetworks, whenAllocated } from './cluster-networks.ts';
import { CreateFindings } from './create-findings.ts';
import { listRecords, restorePin, settle, withLease, withRenewals } from './standalone-records.ts';

/** An engine finishes a create whether or not the client waits, so the manager waits for the container's ID. */
const ENGINE_DEADLINE_MS = 5 * 60_000;

interface Created {
  readonly Id: string;
  readonly Warnings: readonly string[] | null;
}

/** A create request, with what it refers to. */
export interface ContainerDraft {
  /** Empty if the engine is to generate one. */
  readonly name: string;
  readonly request: CreateRequest;
  readonly image: InventoryImage;
  readonly findings: CreateFindings;
}

export interface NewContainer extends ContainerDraft {
  /** The containers that must be on the same node, in the order of `request.neighbours`. */
  readonly neighbours: readonly Located[];
  readonly platform: string;
}

/** Reads a create request and looks up what it names. It changes nothing. Throws DockerError. */
export async function draftContainer(call: OperationCall, givenName: string, body: unknown): Promise<ContainerDraft> {
  const request = await whenAllocated(call, (networks) => new CreateRequest(body, networks));
  const name = givenName === '' ? '' : parseContainerName(givenName);
  const [image, findings] = await Promise.all([
    findImage(call, request.image),
    CreateFindings.of(call.cluster.pool, request, name, call.signal),
  ]);
  return { name, request, image, findings };
}

/** Places a standalone container, prepares its node, and creates it there. A failure frees its name and ports. */
export async function createContainer(call: OperationCall, wanted: NewContainer): Promise<Created> {
  const { name, request, findings } = wanted;
  const neighbours = await neighbourNames(call, wanted);
  const placed = await place(call, wanted, neighbours);
  const record = placed.container;
  const brought = new Set<string>();
  const created = await withRenewals(call, record, async () => {
    const engine = await call.cluster.pool.reach(record.nodeId, call.signal);
    for await (const volume of bringVolumes(call, engine, placed, findings)) brought.add(volume);
    for (const image of [request.image, ...request.mountedImages]) {
      await refuseForeignImage(call, image);
      if (!(await ensureImage(call, engine, image))) throw noSuchImage(image);
    }
    await waitForNetworks(call, engine, request.endpoints);
    return withDeadline(call, ENGINE_DEADLINE_MS, (signal) => createOn(call, engine, wanted, record, signal));
  }).catch(async (error: unknown) => {
    await settle(call, record);
    for (const pin of placed.movedVolumes) if (!brought.has(pin.id)) await restorePin(call, record, pin);
    throw error;
  });
  const settled = await settle(call, record, created.Id);
  if (name === '' && settled?.name === '') await makeNameUnique(call, settled);
  return created;
}

async function findImage({ cluster, signal }: OperationCall, reference: string): Promise<InventoryImage> {
  const scan = await cluster.images.catalog.lookUp(reference, signal);
  const image = scan.inventory.find(reference);
  if (image !== undefined) return image;
  refuseLost(reference, scan);
  throw noSuchImage(reference);
}

/** For errors. Compose refers to containers by ID, which tells its user nothing. */
async function neighbourNames(call: OperationCall, { request, neighbours }: NewContainer): Promise<string[]> {
  if (neighbours.length === 0) return [];
  const { containers } = await listRecords(call);
  return request.neighbours.map(
    (given, index) => containers.find(({ containerId }) => containerId === neighbours[index]?.id)?.name || given,
  );
}

async function place(
  call: OperationCall,
  wanted: NewContainer,
  neighbours: readonly string[],
): Promise<PlaceContainerResponse> {
  const { name, request, image, findings } = wanted;
  const { cluster } = call;
  const spec = request.spec(request.publishesAll ? await exposedPorts(call, image) : []);
  const withNeighbours = wanted.neighbours.map(({ engine }, index) => ({
    nodeIds: [engine.nodeId],
    reason: `have container "${neighbours[index]}", which is on ${engine.name}`,
    remedy: `Containers do not move. Create "${neighbours[index]}" again with the variable constraint:node==NODE.`,
  }));
  const demands = {
    name,
    spec,
    constraints: request.constraints,
    requirements: [...findings.requirements(cluster, spec.ports), ...withNeighbours],
    networkIds: request.endpoints.flatMap(({ network }) => network?.id ?? []),
    addresses: request.endpoints.flatMap(({ fixedAddresses }) => fixedAddresses),
    platforms: image.copies.flatMap(({ nodeId }) => cluster.pool.engine(nodeId).node.description?.platform ?? []),
    logDriver: request.logDriver,
    volumeDrivers: request.volumeDrivers,
    entryNodeId: cluster.nodeId,
  };
  const attempt = (empty?: ReadonlySet<string>): Promise<PlaceContainerResponse> =>
    cluster.api.Containers.placeContainer({ ...demands, foundVolumes: findings.foundVolumes(empty) }, asManager(call));
  try {
    return await attempt();
  } catch (error) {
    if (!(error instanceof RpcError) || error.code !== 'failed-precondition' || spec.volumes.length === 0) throw error;
    // An unused volume got its node before its containers were known. Retry, allowing such volumes to move.
    const { volumes } = await listRecords(call, { fresh: true });
    const unused = volumes.filter(({ id, unused }) => unused && spec.volumes.includes(id)).map(({ id }) => id);
    return attempt(await findings.emptyVolumes(unused, call.signal));
  }
}

async function exposedPorts({ cluster, signal }: OperationCall, { id, copies }: InventoryImage): Promise<string[]> {
  const engine = cluster.pool.engine(copies[0].nodeId);
  const request = { path: `/images/${id}/json`, signal };
  const image = await engine.json<{ Config?: { ExposedPorts?: object | null } | null }>(request);
  return Object.keys(image.Config?.ExposedPorts ?? {});
}

/**
 * Creates the volumes that have moved to this engine, with their labels, and removes their empty originals. Yields each
 * name between the two steps. From then on, that volume's move must not be undone.
 */
async function* bringVolumes(
  { signal }: OperationCall,
  engine: NodeEngine,
  { container, movedVolumes }: PlaceContainerResponse,
  findings: CreateFindings,
): AsyncGenerator<string> {
  for (const name of container.spec.volumes) {
    const copies = findings.copiesOf(name);
    const [original] = copies;
    if (original === undefined || copies.some((copy) => copy.engine.nodeId === engine.nodeId)) continue;
    const { Name, Driver, Labels, Options: DriverOpts } = original.value;
    await engine.json({ method: 'POST', path: '/volumes/create', json: { Name, Driver, Labels, DriverOpts }, signal });
    yield name;
    if (!movedVolumes.some(({ id, nodeId }) => id === name && nodeId === original.engine.nodeId)) continue;
    await original.engine.find({ method: 'DELETE', path: volumePath(name), signal });
  }
}

async function createOn(
  call: OperationCall,
  engine: NodeEngine,
  { request, platform }: NewContainer,
  record: StandaloneContainer,
  signal: AbortSignal,
): Promise<Created> {
  const { apiMinor } = call;
  const engineApi = await engine.apiRange(call.signal);
  const json = request.engineBody(record.spec.ports, engineApi.max);
  const query = { name: record.name, platform };
  const create = (body: object): Promise<Created> =>
    engine.json<Created>({ method: 'POST', path: '/containers/create', query, json: body, apiMinor, signal });
  // A bind mount has put the container on this node. The engine cannot see the socket of a manager in a container.
  const withSocket = withDockerSocket(json, call.process.dockerApiSocketPath);
  const created = await create(withSocket ?? json).catch(async (error: unknown) => {
    if (withSocket === undefined || !(error instanceof DockerError) || error.status !== 400) throw error;
    const { Id, Warnings } = await create(json);
    return {
      Id,
      Warnings: [...(Warnings ?? []), "The Docker socket leads to this node's engine, not to the cluster."],
    };
  });
  const located = call.cluster.pool.remember(engine, created.Id);
  try {
    // Engines before 25.0 take only one network in a create.
    for (const endpoint of request.endpoints.slice(1)) await joinNetwork(call, located, endpoint);
    await addGateway(call, located, request.endpoints);
  } catch (error) {
    await engine.find({ method: 'DELETE', path: `/containers/${created.Id}`, query: { v: '1' }, signal });
    throw error;
  }
  return created;
}

/** Two engines can generate the same name. */
async function makeNameUnique(call: OperationCall, record: StandaloneContainer): Promise<void> {
  const { signal } = call;
  const engine = call.cluster.pool.engine(record.nodeId);
  const path = `/containers/${record.containerId}`;
  const { Name } = await engine.json<{ Name: string }>({ path: `${path}/json`, signal });
  const query = { name: `${Name.slice(1)}_${record.containerId.slice(0, 6)}` };
  await withLease(call, record, query, () => engine.json({ method: 'POST', path: `${path}/rename`, query, signal }));
}
