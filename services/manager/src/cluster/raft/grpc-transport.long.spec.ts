import { NodeCredentials, RpcChannel, RpcServer } from '@skep/adapter-grpc';
import type { SimulatedDisk } from '@skep/adapter-log-store/testing';
import { encodeMember } from '@skep/adapter-manager-state';
import { X509Signer } from '@skep/adapter-x509';
import { mustExist } from '@skep/base';
import type { RaftMembershipMethods, RaftMethods } from '@skep/contracts';
import { aNode } from '@skep/objects/testing';
import type { KeyAndCertificate } from '@skep/ports';
import type { Change } from '@skep/store';
import { LoopClock, SimRandom } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { GrpcRaftTransport } from './grpc-transport.ts';
import { membershipHandlers, removeMember } from './membership.ts';
import type { RaftNodeOptions } from './options.ts';
import { RaftNode } from './raft-node.ts';
import { simulatedDisk } from '../../../testing/test-cluster.ts';

const DEADLINE = { deadlineMs: 60_000 };
const signer = new X509Signer();
const clock = LoopClock.withRealIo();
const random = new SimRandom(1);
const logger = silentLogger();

/** A manager's raft on real TLS connections. */
interface Machine {
  readonly nodeId: string;
  readonly address: string;
  readonly credentials: NodeCredentials;
  readonly server: RpcServer;
  readonly node: RaftNode;
  readonly transport: GrpcRaftTransport;
  stop(): Promise<void>;
}

let root: KeyAndCertificate;
let disks: Map<string, SimulatedDisk>;
const transports: GrpcRaftTransport[] = [];
const cleanups: (() => Promise<unknown>)[] = [];
beforeEach(async () => {
  disks = new Map(['n1', 'n2', 'n3'].map((nodeId, seed) => [nodeId, simulatedDisk(seed)]));
  root ??= await signer.createRoot('swarm-ca', clock.wallTimeMs());
});
afterEach(async () => {
  // Otherwise the leader waits for a successor that is stopping too.
  for (const transport of transports.splice(0)) vi.spyOn(transport, 'isConnected').mockReturnValue(false);
  await Promise.all(cleanups.splice(0).map((cleanup) => cleanup()));
});

const until = (condition: () => boolean) => expect.poll(condition, { interval: 1 }).toBe(true);

async function credentialsOf(nodeId: string): Promise<NodeCredentials> {
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const subject = { nodeId, role: 'manager', clusterId: 'cluster1' } as const;
  const validity = { nowMs: clock.wallTimeMs(), durationMs: 3_600_000 };
  const certificatePem = await signer.issue(root, requestPem, subject, validity);
  return new NodeCredentials({ rootCertificatePem: root.certificatePem, certificatePem, privateKeyPem });
}

async function start(
  nodeId: string,
  make: (options: RaftNodeOptions, credentials: NodeCredentials) => Promise<RaftNode>,
  changed: Partial<RaftNodeOptions> & { readonly port?: number } = {},
): Promise<Machine> {
  const credentials = await credentialsOf(nodeId);
  const server = new RpcServer({ logger });
  const listener = await server.listenTls({ address: `127.0.0.1:${changed.port ?? 0}`, credentials });
  const address = `127.0.0.1:${listener.port}`;
  let transport: GrpcRaftTransport | undefined;
  const node = await make(
    {
      stateDirectory: '/state',
      fileSystem: mustExist(disks.get(nodeId), 'a disk'),
      dataKey: new Uint8Array(32).fill(9),
      self: { nodeId, address },
      createTransport: (events, members) => {
        transport = new GrpcRaftTransport({ events, directory: members, credentials, logger });
        return transport;
      },
      clock,
      // The clock counts turns of the event loop, so a slow machine causes no election.
      tickPeriodMs: 20,
      random,
      logger,
      ...changed,
    },
    credentials,
  );
  const made = mustExist(transport, 'the transport');
  server.addService<RaftMethods>('Raft', made.handlers(), () => undefined);
  const membership = membershipHandlers({ node, random, clientOf: (raftId) => made.membershipOf(raftId) });
  server.addService<RaftMembershipMethods>('RaftMembership', membership, () => undefined);
  const abort = new AbortController();
  const ended = node.run(abort.signal);
  const stop = async () => {
    abort.abort();
    await ended;
    await server.stop(0);
  };
  transports.push(made);
  cleanups.push(stop);
  return { nodeId, address, credentials, server, node, transport: made, stop };
}

/** Asks a manager to be let in, as a machine that was just given its certificate. */
async function joinThrough(nodeId: string, through: Machine): Promise<Machine> {
  return start(nodeId, async (options, credentials) => {
    const channel = new RpcChannel({ address: through.address, credentials });
    try {
      const client = channel.client<RaftMembershipMethods>('RaftMembership');
      const joined = await client.joinRaft(
        { address: options.self.address, raftId: '', featureLevel: 1 },
        { deadlineMs: 60_000 },
      );
      return await RaftNode.join(options, joined);
    } finally {
      channel.close();
    }
  });
}

async function three(changed: Partial<RaftNodeOptions> = {}): Promise<[Machine, Machine, Machine]> {
  const first = await start('n1', (options) => RaftNode.bootstrap(options), changed);
  await until(() => first.node.leadership().isReadyLeader);
  const second = await joinThrough('n2', first);
  await until(() => second.node.leadership().leaderAddress === first.address);
  const third = await joinThrough('n3', second);
  await until(() => third.node.members().filter(({ voter }) => voter).length === 3);
  return [first, second, third];
}

function creation(id: string): Change {
  return { preconditions: [], actions: [{ action: 'create', kind: 'node', object: aNode({ id }) }] };
}

describe('three managers over gRPC', () => {
  it('join through any of them, replicate, and read what was acknowledged', async () => {
    const [first, second, third] = await three();
    await Promise.all(Array.from({ length: 300 }, (_, i) => first.node.propose(creation(`x${i}`), DEADLINE)));
    for (const { node } of [second, third]) {
      await node.readBarrier(DEADLINE);
      expect(node.view.count('node')).toBe(300);
    }
    expect(
      third.node
        .members()
        .map(({ nodeId, voter }) => [nodeId, voter])
        .sort(),
    ).toEqual([
      ['n1', true],
      ['n2', true],
      ['n3', true],
    ]);
  });

  it('keep the vote of a learner that is promoted while its new address waits for its turn', async () => {
    const [first, , third] = await three();
    const { raftId } = third.node;
    const context = encodeMember({ raftId, nodeId: 'n3', address: third.address, featureLevel: 1 });

    await first.node.changeMembers({ kind: 'add-learner', member: raftId, context }, { ...DEADLINE, isOfMember: true });

    expect(first.node.members().filter(({ voter }) => voter)).toHaveLength(3);
  });

  it('replace a leader whose connections close', async () => {
    const [first, second, third] = await three();
    await first.node.propose(creation('a'), DEADLINE);
    const leads = ({ node }: Machine) => node.leadership().isReadyLeader;
    await Promise.all([first.transport.close(), first.server.stop(0)]);
    await until(() => leads(second) || leads(third));
    const next = leads(second) ? second : third;
    await next.node.propose(creation('b'), DEADLINE);
    expect(next.node.view.list('node').map(({ id }) => id)).toEqual(['a', 'b']);
  });

  it('bring one that was away for long up to date by a snapshot', async () => {
    let snapshotsSaved = 0;
    const observer = { observeSnapshot: () => void (snapshotsSaved += 1) };
    const [first, , third] = await three({ snapshotEntries: 100, tailEntries: 10, catchUpBytes: 0, observer });
    await third.stop();
    for (let round = 0; round < 4; round++) {
      const ids = Array.from({ length: 500 }, (_, i) => `x${round}-${i}`);
      await Promise.all(ids.map((id) => first.node.propose(creation(id), DEADLINE)));
    }
    await until(() => snapshotsSaved > 2);
    const port = Number(third.address.split(':')[1]);
    const again = await start('n3', (options) => RaftNode.open(options), { port });
    const commits: number[] = [];
    again.node.subscribe((commit) => commits.push(commit.events.length));
    await again.node.readBarrier({ deadlineMs: 60_000 });
    expect(again.node.view.count('node')).toBe(2_000);
    expect(commits, 'a snapshot is told without events').toContain(0);
    expect(again.node.view.get('node', 'x3-7')).toEqual(first.node.view.get('node', 'x3-7'));
  });

  it('refuse messages in the name of another member', async () => {
    const [first, second] = await three();
    const channel = new RpcChannel({ address: first.address, credentials: await credentialsOf('n3') });
    const stream = channel.client<RaftMethods>('Raft').deliver({});
    const { term } = first.node.position();
    const forged = { kind: 'timeout-now', from: second.node.raftId, to: first.node.raftId, term } as const;
    await stream.write({ messages: [forged], senderAddress: '' });
    await expect(stream.end()).rejects.toMatchObject({ code: 'permission-denied' });
    channel.close();
  });

  it('do not let a removed member back in with its old log', async () => {
    const [first, , third] = await three();
    await removeMember(first.node, third.node.raftId, DEADLINE);
    expect(
      first.node
        .members()
        .map(({ nodeId }) => nodeId)
        .sort(),
    ).toEqual(['n1', 'n2']);
    const channel = new RpcChannel({ address: first.address, credentials: third.credentials });
    const client = channel.client<RaftMembershipMethods>('RaftMembership');
    const returned = client.joinRaft({ address: third.address, raftId: third.node.raftId, featureLevel: 1 }, DEADLINE);
    await expect(returned).rejects.toMatchObject({ code: 'failed-precondition' });
    channel.close();
  });
});
