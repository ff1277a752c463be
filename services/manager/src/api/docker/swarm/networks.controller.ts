import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import type { Network } from '@skep/contracts';
import {
  DockerError,
  formatNetwork,
  formatPredefinedNetwork,
  isBuiltinNetwork,
  NETWORK_FILTERS,
  networkFilter,
  parseFlag,
  parseNetworkSpec,
  pruneFilter,
} from '@skep/docker-api';
import { isTerminal, PREDEFINED_NETWORKS, resolveStopGracePeriodMs } from '@skep/objects';
import { listNetworks, listNodes, listServices, listTasks } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { findLocalNetwork, findNetwork, inspectOnEngines } from './engine-networks.ts';
import { about, hasCode } from './errors.ts';

/** For the allocator to give a new network its subnet, and for nodes to report containers and tasks that are gone. */
const SETTLE_MS = 10_000;
const ALLOCATION_POLL_MS = 20;
const REMOVAL_POLL_MS = 200;

@Controller('networks')
export class NetworksController {
  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const filters = call.filters(NETWORK_FILTERS);
    const matches = networkFilter(filters);
    const networks = await listNetworks(call);
    let found = [...PREDEFINED_NETWORKS.map(formatPredefinedNetwork), ...networks.map(formatNetwork)].filter(matches);
    const [dangling] = filters.get('dangling') ?? [];
    if (dangling !== undefined) {
      const used = await this.usedNetworkIds(call);
      found = found.filter(({ Id, Name }) => parseFlag(dangling) !== (used.has(Id) || isBuiltinNetwork(Name)));
    }
    call.reply(200, found);
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') given: string): Promise<void> {
    const scope = call.query.get('scope') ?? '';
    const own = call.scope === 'node' && scope !== 'swarm' ? await findLocalNetwork(call, given) : undefined;
    if (own !== undefined) return call.reply(200, own);
    const found = await findNetwork(call, given);
    const network = typeof found === 'string' ? found : found.network;
    const isPredefined = typeof network === 'string';
    const formatted = isPredefined ? formatPredefinedNetwork(network) : formatNetwork(network);
    // The CLI only wants an id for a service, and Swarm lists no containers in this scope either.
    if (scope === 'swarm') return call.reply(200, { ...formatted, Scope: scope });
    if (scope !== '' && scope !== formatted.Scope) throw new DockerError(404, `network ${given} not found`);
    const { sample, containers, warnings } = await inspectOnEngines(call.cluster.pool, network, call.signal);
    const local = isPredefined && sample !== undefined ? { IPAM: sample.IPAM, Options: sample.Options } : {};
    call.warn(warnings);
    call.reply(200, { ...formatted, ...local, Containers: containers });
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const { Control } = call.api;
    const { clock } = call.process;
    const { value: spec, warnings } = parseNetworkSpec(await call.json());
    let { network } = await about('network', spec.annotations.name, Control.createNetwork({ spec }, call.context));
    // Clients read the subnet right away.
    const endMs = clock.monotonicMs() + SETTLE_MS;
    while (network.subnet === '' && network.allocationError === '' && clock.monotonicMs() < endMs) {
      await clock.sleep(ALLOCATION_POLL_MS, call.signal);
      ({ network } = await about('network', network.id, Control.getNetwork({ reference: network.id }, call.context)));
    }
    call.reply(201, { Id: network.id, Warning: [...warnings, network.allocationError].join(' ').trim() });
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') given: string): Promise<void> {
    const found = call.target('network');
    if (typeof found === 'string') throw cannotRemove(found);
    const { network, use } = found;
    const { name } = network.spec.annotations;
    if (isBuiltinNetwork(name)) throw cannotRemove(name);
    const [user] = use.services;
    if (user !== undefined) throw new DockerError(400, `network ${network.id} is in use by service ${user}`);
    await about('network', given, this.removeUnused(call, network));
    call.reply(204);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const matches = pruneFilter(call.filters(['label', 'label!', 'until']), call.process.clock.wallTimeMs());
    const networks = (await listNetworks(call)).filter(matches);
    const used = await this.usedNetworkIds(call, { withContainers: false });
    const deleted = [];
    for (const network of networks.filter(({ id }) => !used.has(id))) {
      try {
        await this.removeUnused(call, network);
        deleted.push(network.spec.annotations.name);
      } catch (error) {
        const isInUse = hasCode(error, 'failed-precondition') || (error instanceof DockerError && error.status === 403);
        if (!isInUse && !hasCode(error, 'not-found')) throw error;
      }
    }
    call.reply(200, { NetworksDeleted: deleted.length === 0 ? null : deleted });
  }

  private async usedNetworkIds(call: DockerCall, { withContainers } = { withContainers: true }): Promise<Set<string>> {
    const { services } = await listServices(call, { stale: true });
    const nodes = withContainers ? await listNodes(call, { stale: true }) : [];
    return new Set([
      ...services.flatMap(({ spec }) => spec.task.networks.map(({ target }) => target)),
      ...nodes.flatMap(({ containerAttachments }) => containerAttachments.map(({ networkId }) => networkId)),
    ]);
  }

  /**
   * Removes a network that no service uses. "docker stack rm" asks right after it has removed the services, so this
   * waits for their tasks, which keep their network while they stop.
   */
  private async removeUnused(call: DockerCall, network: Network): Promise<void> {
    const { api, cluster, process } = call;
    const { id, spec } = network;
    const { containers } = await inspectOnEngines(cluster.pool, network, call.signal);
    const tasks = (await listTasks(call, {})).filter(
      ({ status, networks }) => !isTerminal(status.state) && networks.some(({ networkId }) => networkId === id),
    );
    const taskIds = new Set(tasks.map((task) => task.id));
    const names = Object.values(containers).map(({ Name }) => Name);
    const plain = names.filter((name) => !taskIds.has(name.split('.').at(-1) ?? ''));
    if (plain.length > 0) {
      const some = plain.slice(0, 5).join(', ');
      const problem = `network ${spec.annotations.name} id ${id} has active endpoints (${some})`;
      throw new DockerError(403, `error while removing network: ${problem}`);
    }
    const graceMs = tasks.reduce((longest, task) => Math.max(longest, resolveStopGracePeriodMs(task.spec)), 0);
    const endMs = process.clock.monotonicMs() + graceMs + SETTLE_MS;
    for (;;) {
      try {
        return void (await api.Control.removeNetwork({ reference: id, ignoreLostTasks: true }, call.context));
      } catch (error) {
        const mayPass = hasCode(error, 'failed-precondition') || hasCode(error, 'aborted');
        if (!mayPass || process.clock.monotonicMs() >= endMs) throw error;
      }
      await process.clock.sleep(REMOVAL_POLL_MS, call.signal);
    }
  }
}

function cannotRemove(name: string): DockerError {
  return new DockerError(403, `${name} is a pre-defined network and cannot be removed`);
}
