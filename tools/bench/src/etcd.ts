import { Client, credentials } from '@grpc/grpc-js';
import { existsSync, mkdirSync } from 'node:fs';
import { EngineClient, eventually, type Lab, type LabCluster, type LabHost } from '@skep/testing';
import type { Peer } from './store-comparison.ts';

/** A call that takes longer is not a slow peer but a broken one. */
const CALL_DEADLINE_MS = 10_000;

/**
 * Three etcd members on hosts of the lab, with their data on the same disk as everything else, and a client of the same
 * gRPC library that Skep's own client uses. The client reaches the leader by a unix socket, as it does ours.
 */
export class EtcdPeer {
  /** The members' processes. */
  readonly pids: readonly number[];
  readonly #client: Client;

  private constructor(client: Client, pids: readonly number[]) {
    this.pids = pids;
    this.#client = client;
  }

  static async start(lab: Lab, hosts: readonly LabHost[]): Promise<EtcdPeer> {
    const members = hosts.map((host) => `${host.name}=http://${host.address}:2380`).join(',');
    const pids = await Promise.all(hosts.map((host) => startMember(host, members)));
    const leader = await eventually(() => leaderAmong(hosts), {
      timeoutMs: 30_000,
      what: `etcd in ${lab.name} elects a leader`,
    });
    return new EtcdPeer(new Client(`unix:${socketOf(leader)}`, credentials.createInsecure()), pids);
  }

  /** KV.Put (etcd API v3, rpc.proto): key and value are fields 1 and 2 of its request. */
  async put(key: string, value: Uint8Array): Promise<void> {
    await this.#call('Put', Buffer.concat([bytesField(1, Buffer.from(key)), bytesField(2, value)]));
  }

  /** KV.Range of one key (field 1); linearizable, which is its default. Fails on a key that is not there. */
  async range(key: string): Promise<void> {
    const answer = await this.#call('Range', bytesField(1, Buffer.from(key)));
    if (!answer.includes(key)) throw new Error(`etcd has no key ${key}`);
  }

  #call(method: string, request: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest<Buffer, Buffer>(
        `/etcdserverpb.KV/${method}`,
        (message) => message,
        (message) => message,
        request,
        { deadline: Date.now() + CALL_DEADLINE_MS },
        (error, answer) => (error !== null ? reject(error) : resolve(answer ?? Buffer.alloc(0))),
      );
    });
  }

  close(): void {
    this.#client.close();
  }
}

/** etcd makes the socket `host:port` of a unix URL below its working directory. */
function socketOf(host: LabHost): string {
  return `${host.directory}/etcd/client:1`;
}

/** Rejects while none leads. A follower would pass each call on, which the manager that is measured need not. */
async function leaderAmong(hosts: readonly LabHost[]): Promise<LabHost> {
  for (const host of hosts) {
    const metrics = new EngineClient(socketOf(host));
    const { body } = await metrics.request('GET', '/metrics', undefined, { timeoutMs: CALL_DEADLINE_MS });
    if (/^etcd_server_is_leader 1$/m.test(body)) return host;
  }
  throw new Error('etcd has no leader');
}

async function startMember(host: LabHost, members: string): Promise<number> {
  const directory = `${host.directory}/etcd`;
  mkdirSync(directory, { recursive: true });
  const url = `http://${host.address}:2380`;
  const options = [
    ['--name', host.name],
    ['--data-dir', `${directory}/data`],
    ['--listen-peer-urls', url],
    ['--initial-advertise-peer-urls', url],
    ['--initial-cluster', members],
    ['--initial-cluster-state', 'new'],
    ['--listen-client-urls', 'unix://client:1'],
    ['--advertise-client-urls', 'unix://client:1'],
  ];
  const process = await host.spawn(['etcd', ...options.flat()], { cwd: directory });
  await eventually(
    () => {
      if (process.exit !== undefined) throw new Error(`etcd on ${host.name} exited:\n${process.logTail()}`);
      if (!existsSync(socketOf(host))) throw new Error('no socket yet');
    },
    { timeoutMs: 30_000, what: `etcd on ${host.name} listens` },
  );
  return process.pid;
}

/** A protobuf field of bytes: tag, length as a varint, content. */
function bytesField(number: number, content: Uint8Array): Buffer {
  const head = [(number << 3) | 2];
  let length = content.length;
  for (; length > 127; length >>>= 7) head.push((length & 127) | 128);
  head.push(length);
  return Buffer.concat([Buffer.from(head), content]);
}

/** Etcd as the peer of a comparison whose clients each have a key to themselves. */
export async function startEtcdPeer(
  cluster: LabCluster,
  value: Uint8Array,
  clients: number,
  call: (etcd: EtcdPeer, key: string) => Promise<void>,
): Promise<Peer> {
  const hosts = cluster.managers.map((manager) => manager.host);
  const etcd = await EtcdPeer.start(cluster.lab, hosts);
  await Promise.all(Array.from({ length: clients }, (_, client) => etcd.put(keyOf(client), value)));
  return { name: 'etcd', pids: etcd.pids, call: (client) => call(etcd, keyOf(client)), close: () => etcd.close() };
}

function keyOf(client: number): string {
  return `key-${client}`;
}
