import { Controller, Post } from '@nestjs/common';
import { networkJoinDenial, scopeDenial, volumeMountDenial, volumeNameDenial } from '@skep/access';
import type { NodeRequirement, PlaceContainerResponse, StandaloneContainer } from '@skep/contracts';
import {
  CreateRequest,
  DockerError,
  type InventoryImage,
  parseContainerName,
  withDockerSocket,
} from '@skep/docker-api';
import { STACK_LABEL } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { volumePath } from '../../pool/engine-volumes.ts';
import { refuseLost } from '../../pool/image-supply.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { ImageDistributor } from '../images/image-distributor.ts';
import { noSuchImage } from '../images/image-locator.ts';
import { ClusterNetworks } from './cluster-networks.ts';
import { ContainerLocator } from './container-locator.ts';
import { CreateFindings } from './create-findings.ts';
import { StandaloneRecords } from './standalone-records.ts';

/** An engine finishes a create whether or not the client waits, so the manager waits for the container's ID. */
const ENGINE_DEADLINE_MS = 5 * 60_000;

interface Created {
  readonly Id: string;
  readonly Warnings: readonly string[] | null;
}

/** Places a standalone container, prepares its node, and creates it there. */
@Controller('containers')
export class CreateController {
  constructor(
    private readonly backend: Backend,
    private readonly records: StandaloneRecords,
    private readonly networks: ClusterNetworks,
    private readonly locator: ContainerLocator,
    private readonly images: ImageDistributor,
  ) {}

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const body = await call.json();
    const request = await this.networks.whenAllocated(call, (networks) => new CreateRequest(body, networks));
    const given = call.query.get('name') ?? '';
    const name = given === '' ? '' : parseContainerName(given);
    const [image, findings] = await Promise.all([
      this.findImage(request.image, call),
      CreateFindings.of(this.backend.pool, request, name, call.signal),
    ]);
    this.authorise(request, findings, call);
    const placed = await this.place({ name, request, image, findings }, call);
    const record = placed.container;
    let created: Created;
    try {
      created = await this.records.renewing(record, call, async () => {
        const engine = this.backend.pool.engine(record.nodeId);
        await this.bringVolumes(engine, placed, findings, call);
        if (!(await this.images.ensureOn(engine, request.image, call))) throw noSuchImage(request.image);
        await this.networks.whenOn(engine, request.endpoints, call);
        return this.createOn(engine, request, record, call);
      });
    } catch (error) {
      await this.records.settle(record, call);
      throw error;
    }
    call.objectName ||= created.Id.slice(0, 12);
    const settled = await this.records.settle(record, call, created.Id);
    if (name === '' && settled?.name === '') await this.makeNameUnique(settled, call);
    call.reply(201, created);
  }

  /** The route's rule has checked the settings. This checks what they refer to. */
  private authorise(request: CreateRequest, findings: CreateFindings, { principal }: DockerCall): void {
    const { view } = this.backend;
    deny(scopeDenial(principal, request.labels[STACK_LABEL], 'new container'));
    for (const network of [request.mode, ...request.endpoints]) deny(networkJoinDenial(principal, network));
    for (const name of request.volumes) {
      const copies = findings.copiesOf(name);
      if (copies.length === 0) deny(volumeNameDenial(view, principal, name));
      for (const { value } of copies) deny(volumeMountDenial(view, principal, value));
    }
  }

  private async findImage(reference: string, { signal }: DockerCall): Promise<InventoryImage> {
    const findings = await this.backend.cluster.images.catalog.lookUp(reference, signal);
    const image = findings.inventory.find(reference);
    if (image !== undefined) return image;
    refuseLost(reference, findings);
    throw noSuchImage(reference);
  }

  private async place(
    given: { name: string; request: CreateRequest; image: InventoryImage; findings: CreateFindings },
    call: DockerCall,
  ): Promise<PlaceContainerResponse> {
    const { name, request, image, findings } = given;
    const { cluster } = this.backend;
    const spec = request.spec(request.publishesAll ? await this.exposedPorts(image, call) : []);
    const demands = {
      name,
      spec,
      constraints: request.constraints,
      requirements: [...findings.requirements(cluster, spec.ports), ...(await this.neighbours(request, call))],
      networkIds: request.endpoints.flatMap(({ network }) => network?.id ?? []),
      addresses: request.endpoints.flatMap(({ fixedAddresses }) => fixedAddresses),
      platforms: image.copies.flatMap(({ nodeId }) => cluster.pool.engine(nodeId).node.description?.platform ?? []),
      logDriver: request.logDriver,
      volumeDrivers: request.volumeDrivers,
      entryNodeId: cluster.nodeId,
    };
    const place = (empty?: ReadonlySet<string>): Promise<PlaceContainerResponse> =>
      cluster.api.Containers.placeContainer({ ...demands, foundVolumes: findings.foundVolumes(empty) }, call.internal);
    try {
      return await place();
    } catch (error) {
      if (!(error instanceof RpcError) || error.code !== 'failed-precondition' || spec.volumes.length === 0)
        throw error;
      // A volume was given a node before anything was known about its containers. It can move until it is used.
      const { volumes } = await this.records.list(call, { fresh: true });
      const unused = volumes.filter(({ id, unused }) => unused && spec.volumes.includes(id)).map(({ id }) => id);
      return place(await findings.emptyVolumes(unused, call.signal));
    }
  }

  private async exposedPorts({ id, copies }: InventoryImage, { signal }: DockerCall): Promise<string[]> {
    const engine = this.backend.pool.engine(copies[0].nodeId);
    const image = await engine.json<{ Config?: { ExposedPorts?: object | null } | null }>({
      path: `/images/${id}/json`,
      signal,
    });
    return Object.keys(image.Config?.ExposedPorts ?? {});
  }

  private neighbours({ neighbours }: CreateRequest, call: DockerCall): Promise<NodeRequirement[]> {
    const locate = async (reference: string): Promise<NodeRequirement> => {
      const { engine } = await this.locator.container(reference, call).catch((error: unknown) => {
        // Clients take a 404 for a missing image.
        throw error instanceof DockerError && error.status === 404 ? new DockerError(400, error.message) : error;
      });
      return { nodeIds: [engine.nodeId], reason: `have container "${reference}", which is on ${engine.name}` };
    };
    return Promise.all(neighbours.map(locate));
  }

  /** Creates the volumes that have moved to this engine with their labels, and removes their empty originals. */
  private async bringVolumes(
    engine: NodeEngine,
    { container, movedVolumes }: PlaceContainerResponse,
    findings: CreateFindings,
    { signal }: DockerCall,
  ): Promise<void> {
    for (const name of container.spec.volumes) {
      const copies = findings.copiesOf(name);
      const [original] = copies;
      if (original === undefined || copies.some((copy) => copy.engine.nodeId === engine.nodeId)) continue;
      const { Name, Driver, Labels, Options } = original.value;
      await engine.json({
        method: 'POST',
        path: '/volumes/create',
        json: { Name, Driver, Labels, DriverOpts: Options },
        signal,
      });
      if (!movedVolumes.some(({ id, nodeId }) => id === name && nodeId === original.engine.nodeId)) continue;
      await original.engine.find({ method: 'DELETE', path: volumePath(name), signal });
    }
  }

  private async createOn(
    engine: NodeEngine,
    request: CreateRequest,
    record: StandaloneContainer,
    call: DockerCall,
  ): Promise<Created> {
    const { apiMinor } = call;
    const { max } = await engine.apiRange(call.signal);
    const signal = AbortSignal.timeout(ENGINE_DEADLINE_MS);
    const json = request.engineBody(record.spec.ports, max);
    const query = { name: record.name, platform: call.query.get('platform') ?? '' };
    const create = (body: object): Promise<Created> =>
      engine.json<Created>({ method: 'POST', path: '/containers/create', query, json: body, apiMinor, signal });
    // A bind mount has put the container on this node. The engine cannot see the socket of a manager in a container.
    const withPool = withDockerSocket(json, this.backend.process.dockerApiSocketPath);
    const created = await create(withPool ?? json).catch(async (error: unknown) => {
      if (withPool === undefined || !(error instanceof DockerError) || error.status !== 400) throw error;
      const { Id, Warnings } = await create(json);
      return { Id, Warnings: [...(Warnings ?? []), "The Docker socket leads to this node's engine, not to the pool."] };
    });
    try {
      // Engines before 25.0 take only one network in a create.
      for (const endpoint of request.endpoints.slice(1))
        await this.networks.connect(engine, created.Id, endpoint, call);
      await this.networks.addGateway(engine, created.Id, request.endpoints, call);
    } catch (error) {
      await engine.find({ method: 'DELETE', path: `/containers/${created.Id}`, query: { v: '1' }, signal });
      throw error;
    }
    this.locator.remember(engine, created.Id);
    return created;
  }

  /** Two engines can generate the same name. */
  private async makeNameUnique(record: StandaloneContainer, call: DockerCall): Promise<void> {
    const { signal } = call;
    const engine = this.backend.pool.engine(record.nodeId);
    const path = `/containers/${record.containerId}`;
    const { Name } = await engine.json<{ Name: string }>({ path: `${path}/json`, signal });
    const name = `${Name.slice(1)}_${record.containerId.slice(0, 6)}`;
    await this.records.during(record, { name }, call, () =>
      engine.json({ method: 'POST', path: `${path}/rename`, query: { name }, signal }),
    );
  }
}
