import { BlockList, isIP } from 'node:net';
import type { FoundVolume, NodeRequirement, StandalonePort } from '@skep/contracts';
import {
  type ContainerInspection,
  type CreateRequest,
  DockerError,
  isPlainVolume,
  isPredefinedMode,
  type VolumeJson,
} from '@skep/docker-api';
import type { EnginePool, NodeAnswer } from '../../../engines/pool/engine-pool.ts';
import { isUnused, volumeUsage } from '../../../engines/pool/engine-volumes.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { ClusterParts } from '../operation-call.ts';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('::1', 'ipv6');

/** What one engine has of the things that a create names. */
interface EngineFindings {
  readonly volumes: readonly VolumeJson[];
  readonly networks: readonly string[];
}

/** What the engines know and the store does not: their volumes and own networks, and whether they answer. */
export class CreateFindings {
  private readonly request: CreateRequest;
  private readonly answers: readonly NodeAnswer<EngineFindings>[];

  private constructor(request: CreateRequest, answers: readonly NodeAnswer<EngineFindings>[]) {
    this.request = request;
    this.answers = answers;
  }

  /** Throws DockerError when a container has the name. */
  static async of(
    pool: EnginePool,
    request: CreateRequest,
    name: string,
    signal: AbortSignal,
  ): Promise<CreateFindings> {
    const { answers } = await pool.askAll(async (engine, within) => {
      // One after the other, because concurrent requests take a tunnel each, and a node has only so many.
      const findAll = async <T>(kind: string, references: readonly string[]): Promise<Map<string, T>> => {
        const found = new Map<string, T>();
        for (const reference of references) {
          const one = await engine.find<T>({ path: `/${kind}/${encodeURIComponent(reference)}`, signal: within });
          if (one !== undefined) found.set(reference, one);
        }
        return found;
      };
      const [volumes, networks] = await Promise.all([
        findAll<VolumeJson>('volumes', request.volumes),
        findAll('networks', engineNetworksOf(request)),
        refuseNameOn(engine, name, within),
      ]);
      return { volumes: [...volumes.values()], networks: [...networks.keys()] };
    }, signal);
    return new CreateFindings(request, answers);
  }

  /** The engines that have a volume, each with its description there. */
  copiesOf(name: string): NodeAnswer<VolumeJson>[] {
    return this.answers.flatMap(({ engine, value }) => {
      const volume = value.volumes.find(({ Name }) => Name === name);
      return volume === undefined ? [] : [{ engine, value: volume }];
    });
  }

  foundVolumes(empty: ReadonlySet<string> = new Set()): FoundVolume[] {
    return this.request.volumes.map((name) => {
      return { name, nodeIds: this.copiesOf(name).map(({ engine }) => engine.nodeId), empty: empty.has(name) };
    });
  }

  /** Those of the volumes that have no data and no container. Slow, because the engine measures all its volumes. */
  async emptyVolumes(names: readonly string[], signal: AbortSignal): Promise<Set<string>> {
    const empty = new Set<string>();
    for (const name of names) {
      const [copy, ...others] = this.copiesOf(name);
      if (copy === undefined || others.length > 0 || !isPlainVolume(copy.value)) continue;
      if (isUnused((await volumeUsage(copy.engine, signal)).get(name))) empty.add(name);
    }
    return empty;
  }

  requirements({ nodeId, pool }: ClusterParts, ports: readonly StandalonePort[]): NodeRequirement[] {
    const here = (why: string): NodeRequirement => ({
      nodeIds: [nodeId],
      reason: `be the one that took the call, ${why}`,
    });
    const addresses = [...new Set(ports.map(({ hostAddress }) => hostAddress))].filter(
      (one) => one !== '' && one !== '::',
    );
    const onAddress = addresses.map((address) => {
      const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
      const owners = pool
        .engines()
        .filter(({ node: { status } }) => [status.address, status.ipv6Address].includes(address));
      if (owners.length === 0 || LOOPBACK.check(address, family)) return here(`for a port on ${address}`);
      return { nodeIds: owners.map((engine) => engine.nodeId), reason: `have the address ${address}` };
    });
    // A network that no engine has is left to the chosen engine to refuse.
    const onNetwork = engineNetworksOf(this.request).flatMap((name) => {
      const nodeIds = this.answers
        .filter(({ value }) => value.networks.includes(name))
        .map(({ engine }) => engine.nodeId);
      return nodeIds.length === 0 ? [] : [{ nodeIds, reason: `have the local network "${name}"` }];
    });
    // An engine refuses a limit of more CPUs than its node has.
    const { nanoCpusLimit } = this.request;
    const large = pool.engines().filter(({ node }) => (node.description?.resources.nanoCpus ?? 0) >= nanoCpusLimit);
    const forCpus = { nodeIds: large.map((engine) => engine.nodeId), reason: `have ${nanoCpusLimit / 1e9} CPUs` };
    return [
      { nodeIds: this.answers.map(({ engine }) => engine.nodeId), reason: 'have an engine that answers' },
      ...(this.request.hasBindMount ? [here('for a bind mount')] : []),
      ...(nanoCpusLimit > 0 ? [forCpus] : []),
      ...onAddress,
      ...onNetwork,
    ];
  }
}

/** Throws the engine's conflict if it has a container of that name. The store knows only those of the API. */
export async function refuseNameOn(engine: NodeEngine, name: string, signal: AbortSignal, except = ''): Promise<void> {
  if (name === '') return;
  const query = { all: '1', filters: JSON.stringify({ name: [`^/${name.replaceAll('.', '\\.')}$`] }) };
  const [holder] = await engine.json<Pick<ContainerInspection, 'Id'>[]>({ path: '/containers/json', query, signal });
  if (holder === undefined || holder.Id === except) return;
  throw new DockerError(
    409,
    `Conflict. The container name "/${name}" is already in use by container "${holder.Id}". ` +
      'You have to remove (or rename) that container to be able to reuse that name.',
  );
}

function engineNetworksOf({ endpoints }: CreateRequest): string[] {
  return endpoints.flatMap(({ name, network }) => (network === undefined && !isPredefinedMode(name) ? [name] : []));
}
