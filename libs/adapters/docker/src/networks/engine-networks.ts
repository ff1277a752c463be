import { EngineError, type EngineNetwork } from '@skep/ports';
import { type EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { pathSegment } from '../api/engine-http.ts';
import type { ContainerJson, NetworkJson } from '../api/engine-json.ts';
import { networkDifferences, toNetworkBody, withGatewayModes } from './network-body.ts';

const NETWORK_DEADLINE_MS = 60_000;
/**
 * Enough to lose a race to create the network, remove the other one and create it again. More rounds would mean that
 * another process keeps changing it.
 */
const ENSURE_ROUNDS_MAX = 3;

/** Creates, replaces and removes the engine's networks, and connects containers to them. */
export class EngineNetworks {
  private readonly api: EngineApi;

  constructor(api: EngineApi) {
    this.api = api;
  }

  /** Makes the network exist as desired. One that differs is replaced while nothing uses it, else it is a conflict. */
  async ensure(wanted: EngineNetwork, signal: AbortSignal): Promise<void> {
    const complete = withGatewayModes(wanted, (await this.api.version(signal)).minor);
    for (let round = 0; round < ENSURE_ROUNDS_MAX; round += 1) {
      const found = await this.find(wanted.name, signal);
      if (found === undefined) {
        if (await this.create(complete, signal)) return;
        continue;
      }
      const differences = networkDifferences(complete, found);
      if (differences.length === 0) return;
      // Replacing a network keeps its stopped containers from starting. So if only the gateway modes differ, it is
      // replaced only on the nftables backend, which needs them.
      if (networkDifferences(wanted, found).length === 0 && !(await this.usesNftables(signal))) return;
      if (!Object.keys(wanted.labels).some((label) => found.Labels?.[label] !== undefined)) {
        const message =
          `cannot create network "${wanted.name}": ` +
          'the engine has a network of this name that Skep does not manage';
        throw new EngineError('conflict', message, 'terminal');
      }
      if (Object.keys(found.Containers ?? {}).length > 0) {
        const message =
          `cannot replace network "${wanted.name}" while containers use it: ` + `its ${differences.join('; its ')}`;
        throw new EngineError('conflict', message, 'temporary');
      }
      await this.remove(wanted.name, signal);
    }
    throw new EngineError('conflict', `cannot create network "${wanted.name}": it keeps changing`, 'temporary');
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    const path = `/networks/${pathSegment(name)}`;
    const reply = await this.api.call({
      method: 'DELETE',
      path,
      lane: 'call',
      deadlineMs: NETWORK_DEADLINE_MS,
      signal,
    });
    if (reply.status === 204 || reply.status === 404) return;
    const failure = toEngineError(reply, `remove network "${name}"`);
    // Endpoints go away with their containers, so a network in use may be removable in a moment.
    throw reply.status === 403 ? new EngineError(failure.code, failure.message, 'temporary') : failure;
  }

  /** Ids of the running containers on it. */
  async containers(name: string, signal: AbortSignal, withJoining = false): Promise<readonly string[]> {
    const found = await this.find(name, signal);
    // The engine also lists endpoints without a container, as "ep-…".
    return Object.keys(found?.Containers ?? {}).filter((id) => withJoining || !id.startsWith('ep-'));
  }

  /** 0 if there is no such network. */
  async createdAtMs(name: string, signal: AbortSignal): Promise<number> {
    return Date.parse((await this.find(name, signal))?.Created ?? '') || 0;
  }

  async connect(name: string, container: string, aliases: readonly string[], signal: AbortSignal): Promise<void> {
    const body = { Container: container, EndpointConfig: aliases.length === 0 ? {} : { Aliases: aliases } };
    const reply = await this.post(`/networks/${pathSegment(name)}/connect`, body, signal);
    if (reply.status === 200 || (await this.isConnected(name, container, signal)) === true) return;
    throw toEngineError(reply, `connect container ${container} to network "${name}"`);
  }

  async disconnect(name: string, container: string, signal: AbortSignal): Promise<void> {
    const body = { Container: container, Force: true };
    const reply = await this.post(`/networks/${pathSegment(name)}/disconnect`, body, signal);
    if (reply.status === 200 || (await this.isConnected(name, container, signal)) === false) return;
    throw toEngineError(reply, `disconnect container ${container} from network "${name}"`);
  }

  /** Undefined when there is no such container. */
  private async isConnected(name: string, container: string, signal: AbortSignal): Promise<boolean | undefined> {
    const path = `/containers/${pathSegment(container)}/json`;
    const reply = await this.api.call({ method: 'GET', path, lane: 'call', deadlineMs: NETWORK_DEADLINE_MS, signal });
    if (reply.status !== 200) return undefined;
    return name in (parseReply<ContainerJson>(reply).NetworkSettings?.Networks ?? {});
  }

  private async post(path: string, body: Record<string, unknown>, signal: AbortSignal) {
    return await this.api.call({ method: 'POST', path, body, lane: 'call', deadlineMs: NETWORK_DEADLINE_MS, signal });
  }

  async list(
    label: string,
    signal: AbortSignal,
  ): Promise<{ readonly name: string; readonly labels: Readonly<Record<string, string>> }[]> {
    const reply = await this.api.call({
      method: 'GET',
      path: '/networks',
      query: { filters: JSON.stringify({ label: [label] }) },
      lane: 'call',
      deadlineMs: NETWORK_DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, 'list networks');
    return parseReply<NetworkJson[]>(reply).map((network) => ({
      name: network.Name ?? '',
      labels: network.Labels ?? {},
    }));
  }

  private async usesNftables(signal: AbortSignal): Promise<boolean> {
    return (await this.api.info(signal)).FirewallBackend?.Driver?.startsWith('nftables') === true;
  }

  private async find(name: string, signal: AbortSignal): Promise<NetworkJson | undefined> {
    const path = `/networks/${pathSegment(name)}`;
    const reply = await this.api.call({ method: 'GET', path, lane: 'call', deadlineMs: NETWORK_DEADLINE_MS, signal });
    if (reply.status === 404) return undefined;
    if (reply.status !== 200) throw toEngineError(reply, `inspect network "${name}"`);
    const network = parseReply<NetworkJson>(reply);
    // The engine also answers for a prefix of an id.
    return network.Name === name ? network : undefined;
  }

  /** False when one of this name has appeared in the meantime. */
  private async create(wanted: EngineNetwork, signal: AbortSignal): Promise<boolean> {
    const reply = await this.api.call({
      method: 'POST',
      path: '/networks/create',
      body: toNetworkBody(wanted),
      lane: 'call',
      deadlineMs: NETWORK_DEADLINE_MS,
      signal,
    });
    if (reply.status === 201) return true;
    if (reply.status === 409 && (await this.find(wanted.name, signal)) !== undefined) return false;
    throw toEngineError(reply, `create network "${wanted.name}"`);
  }
}
