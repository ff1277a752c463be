import { machine, release } from 'node:os';
import { Controller, Get } from '@nestjs/common';
import {
  API_MINOR_MAX,
  API_MINOR_MIN,
  DockerError,
  type EngineInfo,
  formatIdleInfo,
  formatManagerInfo,
  sumEngineInfo,
} from '@skep/docker-api';
import { canonicalArchitecture } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { listNodes } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { hasCode } from '../swarm/errors.ts';

/** Most commands begin with one of these requests, so a silent node must not delay them for long. */
const ENGINE_DEADLINE_MS = 3_000;
const NO_LEADER =
  "The swarm does not have a leader. It's possible that too few managers are online. " +
  'Make sure more than half of the managers are online.';

interface EngineVersion {
  readonly Version: string;
  readonly Components?: readonly { readonly Name: string; readonly Details?: object }[];
}

/** What the cluster is. Both routes also answer outside a cluster and without a quorum. */
@Controller()
export class InfoController {
  @Get('info')
  async info(@Call() call: DockerCall): Promise<void> {
    const { localNode, refusal, hostname, productVersion, clock } = call.process;
    const cluster = call.isInCluster ? call.cluster : undefined;
    const status = await localNode.getLocalStatus({}, call.context);
    const { answers = [], silent = [] } =
      (await cluster?.pool.askAll(
        (engine, signal) => engine.json<EngineInfo>({ path: '/info', signal }),
        call.signal,
        ENGINE_DEADLINE_MS,
      )) ?? {};
    const sums = sumEngineInfo(answers.map(({ engine, value }) => ({ name: engine.name, info: value })));
    call.reply(200, {
      ServerVersion: productVersion,
      OSType: 'linux',
      Architecture: machine(),
      KernelVersion: release(),
      IndexServerAddress: 'https://index.docker.io/v1/',
      ...sums,
      ID: status.clusterId,
      Name: hostname,
      SystemTime: new Date(clock.wallTimeMs()).toISOString(),
      Swarm: (cluster && (await this.managerInfo(call))) ?? formatIdleInfo(status, refusal()),
      Warnings: [...silent.map(({ warning }) => `WARNING: ${warning}`), ...sums.Warnings],
    });
  }

  /** `Version` is an engine's, because clients choose features by it. Skep's own is among the components. */
  @Get('version')
  async version(@Call() call: DockerCall): Promise<void> {
    const { productVersion } = call.process;
    const api = { ApiVersion: `1.${API_MINOR_MAX}`, MinAPIVersion: `1.${API_MINOR_MIN}` };
    const own = { Os: 'linux', Arch: canonicalArchitecture(machine()), KernelVersion: release(), ...api };
    const engine = await this.engineVersion(call);
    const components = engine?.Components ?? [{ Name: 'Engine', Version: productVersion, Details: own }];
    call.reply(200, {
      Version: productVersion,
      ...own,
      ...engine,
      ...api,
      Platform: { Name: `Skep ${productVersion}` },
      Components: [
        ...components.map((one) => (one.Name === 'Engine' ? { ...one, Details: { ...one.Details, ...api } } : one)),
        { Name: 'Skep', Version: productVersion },
      ],
    });
  }

  /** Undefined while a manager that has just joined waits for its copy of the store. */
  private async managerInfo(call: DockerCall): Promise<object | undefined> {
    const { api, nodeId } = call.cluster;
    const { leaderRaftId } = await api.Control.getManagerStatus({}, call.context);
    const found = await api.Control.getCluster({ stale: true }, call.context).catch((error: unknown) => {
      if (!hasCode(error, 'failed-precondition')) throw error;
    });
    if (found === undefined) return undefined;
    const nodes = await listNodes(call, { stale: true });
    const error = leaderRaftId === '' ? NO_LEADER : '';
    return formatManagerInfo({ nodeId, nodes, cluster: found.cluster, raft: call.process.raft, error });
  }

  private async engineVersion(call: DockerCall): Promise<EngineVersion | undefined> {
    const [engine] = call.isInCluster ? call.cluster.pool.engines() : [];
    const signal = AbortSignal.any([call.signal, timeoutSignal(ENGINE_DEADLINE_MS)]);
    try {
      return await engine?.json<EngineVersion>({ path: '/version', signal });
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      return engine && { Version: engine.node.description?.engine.version ?? '' };
    }
  }
}
