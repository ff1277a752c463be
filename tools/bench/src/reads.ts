import { startEtcdPeer } from './etcd.ts';
import { compareStores } from './store-comparison.ts';

const CLIENT_COUNTS = [1, 16, 64, 256] as const;

/** Linearizable reads per second: one service by id through the leader, beside ranges of one key in etcd. */
export async function benchReads(): Promise<void> {
  console.log('\nReads: GetService vs. etcd Range, three members each, median of rounds');
  await compareStores({
    name: 'reads',
    clientCounts: CLIENT_COUNTS,
    workerCount: 0,
    call: (writer, client) => writer.read(client),
    startPeer: (cluster, value) =>
      startEtcdPeer(cluster, value, Math.max(...CLIENT_COUNTS), (etcd, key) => etcd.range(key)),
  });
}
