import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { Controller, Post } from '@nestjs/common';
import { RpcChannel } from '@skep/adapter-grpc';
import { parseJoinToken } from '@skep/adapter-x509';
import { messageOf } from '@skep/base';
import type { InitRequest, LocalNodeMethods, NodeAvailability } from '@skep/contracts';
import { type ClusterChange, DockerError, parseSwarmInit, parseSwarmJoin, swarmLocked } from '@skep/docker-api';
import { defaultClusterSpec, describeProblems, validateClusterSpec } from '@skep/objects';
import { type RpcClient, timeoutSignal } from '@skep/ports';
import { Call, DockerCall } from '../docker-call.ts';
import { hasCode } from './errors.ts';

const JOIN_DEADLINE_MS = 90_000;
/** Containers can take their stop grace period. */
const LEAVE_DEADLINE_MS = 10 * 60_000;
/** For the CLI's last request after a join, before the worker stops this process. */
const FAREWELL_MS = 2_000;

/** This machine's membership in a cluster: the manager process's, and that of the worker process beside it. */
@Controller('swarm')
export class MembershipController {
  @Post('init')
  async init(@Call() call: DockerCall): Promise<void> {
    const { localNode, recovery } = call.process;
    const { value, warnings } = parseSwarmInit(await call.json(), call.process.raft);
    const { nodeId } = await localNode.getLocalStatus({}, call.context);
    call.warn(warnings);
    if (nodeId !== '') {
      if (!value.forceNewCluster) return await this.refuseAsMember(call);
      if (call.process.isLocked()) throw swarmLocked();
      await recovery.forceNewCluster({}, call.context);
      return call.reply(200, nodeId);
    }
    refuseBadSettings(value.change);
    const made = await localNode.init({ ...value.request, ...withAddresses(call, value.request) }, call.context);
    await this.configure(call, made.nodeId, value.change, value.availability);
    if (value.autolock) await call.api.Control.updateAutolock({ action: 'enable' }, call.context);
    call.warn([...warnings, ...(await this.joinWorker(call, [made.advertiseAddress]))]);
    call.reply(200, made.nodeId);
  }

  @Post('join')
  async join(@Call() call: DockerCall): Promise<void> {
    const { localNode, logger } = call.process;
    const { value: request, warnings } = parseSwarmJoin(await call.json());
    if ((await localNode.getLocalStatus({}, call.context)).nodeId !== '') return await this.refuseAsMember(call);
    if (parseJoinToken(request.token) === undefined) throw new DockerError(400, 'invalid join token');
    const { role } = await localNode.join({ ...request, ...withAddresses(call, request) }, call.context);
    // The CLI asks for /info next, which needs this manager's copy of the store.
    if (role === 'manager') await call.api.Control.getCluster({}, call.context).catch(() => undefined);
    call.warn([...warnings, ...(role === 'manager' ? await this.joinWorker(call, request.managerAddresses) : [])]);
    const { socket } = call.request;
    call.reply(200);
    if (role === 'manager') return;
    // A worker that controls this process stops it as soon as it has joined.
    await once(socket, 'close', { signal: timeoutSignal(FAREWELL_MS) }).catch(() => undefined);
    await this.joinWorker(call, request.managerAddresses).catch((error) =>
      logger.error('worker-not-joined', { error }),
    );
  }

  @Post('leave')
  async leave(@Call() call: DockerCall): Promise<void> {
    const { localNode } = call.process;
    const { nodeId, role } = await localNode.getLocalStatus({}, call.context);
    if (nodeId === '') throw new DockerError(503, 'This node is not part of a swarm');
    const force = call.flag('force');
    if (!force && call.process.isLocked()) {
      throw new DockerError(
        503,
        'Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.',
      );
    }
    try {
      // The worker makes this process leave too. The other way round, its containers would stay.
      const left = await this.askWorker(call, (worker) => worker.leave({ force }, { deadlineMs: LEAVE_DEADLINE_MS }));
      if (left === undefined) await localNode.leave({ force }, call.context);
    } catch (error) {
      if (force || role !== 'manager' || !hasCode(error, 'failed-precondition')) throw error;
      const problem = 'You are attempting to leave the swarm on a node that is participating as a manager.';
      throw new DockerError(503, `${problem} ${error.message}`);
    }
    call.reply(200);
  }

  /** Runs before the worker joins, so that a drained node never gets a task. */
  private async configure(
    { api, context }: DockerCall,
    nodeId: string,
    change: ClusterChange,
    availability: NodeAvailability,
  ): Promise<void> {
    const { Control } = api;
    for (;;) {
      try {
        const { cluster } = await Control.getCluster({}, context);
        await Control.updateCluster({ versionIndex: cluster.meta.versionIndex, spec: change(cluster.spec) }, context);
        const { meta, spec } = (await Control.getNode({ reference: nodeId }, context)).node;
        await Control.updateNode({ nodeId, versionIndex: meta.versionIndex, spec: { ...spec, availability } }, context);
        return;
      } catch (error) {
        // The new leader's controllers write to both objects too.
        if (!hasCode(error, 'aborted')) throw error;
      }
    }
  }

  /** An earlier request may have lost its connection before the worker had joined, so that is made up for first. */
  private async refuseAsMember(call: DockerCall): Promise<never> {
    const status = await this.askWorker(call, (worker) =>
      worker.getLocalStatus({}, { deadlineMs: JOIN_DEADLINE_MS }),
    ).catch(() => undefined);
    if (status?.nodeId === '') await this.joinWorker(call, []);
    throw alreadyMember();
  }

  /** Lets the worker adopt the identity that this process has received. Returns its warnings. */
  private async joinWorker(call: DockerCall, managerAddresses: readonly string[]): Promise<readonly string[]> {
    const request = { managerAddresses, token: '', advertiseAddress: '', listenAddress: '' };
    try {
      return (
        (await this.askWorker(call, (worker) => worker.join(request, { deadlineMs: JOIN_DEADLINE_MS })))?.warnings ?? []
      );
    } catch (cause) {
      const effect = 'This node is in the cluster, but cannot run tasks. Fix the cause, then restart skep-worker.';
      throw new DockerError(500, `The worker process did not join: ${messageOf(cause)} ${effect}`, { cause });
    }
  }

  /** Undefined on a machine without a worker. Like swarmctl, this finds it beside the manager's socket. */
  private async askWorker<T>(
    call: DockerCall,
    ask: (worker: RpcClient<LocalNodeMethods>) => Promise<T>,
  ): Promise<T | undefined> {
    const { dir, base } = path.parse(call.process.socketPath);
    const socketPath = path.join(dir, `${/^(.*)manager\.sock$/.exec(base)?.[1] ?? ''}worker.sock`);
    if (!existsSync(socketPath)) return undefined;
    const channel = new RpcChannel({ address: `unix://${socketPath}`, keepConnected: false });
    try {
      return await ask(channel.client<LocalNodeMethods>('LocalNode'));
    } finally {
      channel.close();
    }
  }
}

function alreadyMember(): DockerError {
  const remedy = 'Use "docker swarm leave" to leave this swarm and join another one.';
  return new DockerError(503, `This node is already part of a swarm. ${remedy}`);
}

/** The settings are applied once the cluster exists, when it would be too late to refuse them. */
function refuseBadSettings(change: ClusterChange): void {
  const defaults = defaultClusterSpec();
  const spec = change(defaults);
  if (spec.annotations.name !== defaults.annotations.name) {
    throw new DockerError(400, `swarm spec must be named "${defaults.annotations.name}"`);
  }
  const problems = validateClusterSpec(spec);
  if (problems.length > 0) throw new DockerError(400, describeProblems(problems));
}

type Addresses = Pick<InitRequest, 'listenAddress' | 'advertiseAddress'>;

/** Docker also takes the name of an interface for an address. */
function withAddresses({ process }: DockerCall, { listenAddress, advertiseAddress }: Addresses): Addresses {
  const resolve = (given: string): string =>
    given.replace(
      /^[^:]+/,
      (host) => process.localAddresses().find((one) => one.interfaceName === host)?.address ?? host,
    );
  return { listenAddress: resolve(listenAddress), advertiseAddress: resolve(advertiseAddress) };
}
