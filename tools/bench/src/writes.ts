import { startEtcdPeer } from './etcd.ts';
import { compareStores } from './store-comparison.ts';
import { SwarmPeer } from './swarm.ts';

const CLIENT_COUNTS = [1, 16, 64, 256] as const;
const SWARM_CLIENT_COUNTS = [64] as const;

/**
 * Acknowledged writes per second: updates of a service through the control API of the leader, beside puts of equal size
 * into a three-member etcd.
 */
export async function benchWrites(): Promise<void> {
  console.log('\nWrites: UpdateService vs. etcd Put, three members each, median of rounds');
  await compareStores({
    name: 'writes',
    clientCounts: CLIENT_COUNTS,
    workerCount: 0,
    call: (writer, client) => writer.write(client),
    startPeer: (cluster, value) =>
      startEtcdPeer(cluster, value, Math.max(...CLIENT_COUNTS), (etcd, key) => etcd.put(key, value)),
  });
}

/** The same updates beside a real Docker Swarm of three managers that creates configs of equal size. */
export async function benchSwarm(): Promise<void> {
  console.log('\nWrites: UpdateService vs. configs/create in Docker Swarm, three managers each, median of rounds');
  await compareStores({
    name: 'swarm',
    clientCounts: SWARM_CLIENT_COUNTS,
    workerCount: 3,
    call: (writer, client) => writer.write(client),
    startPeer: async (cluster, value) => {
      const hosts = cluster.workers.map((worker) => worker.host);
      const swarm = await SwarmPeer.start(hosts, Math.max(...SWARM_CLIENT_COUNTS));
      return { name: 'swarm', pids: [], call: () => swarm.createConfig(value), close: () => swarm.close() };
    },
  });
}
