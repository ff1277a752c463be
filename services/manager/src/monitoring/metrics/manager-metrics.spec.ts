import { createMetricsRegistry } from '@skep/adapter-prometheus';
import { aCluster, aNetwork, aNode, aService, aTask, anId } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { MemoryReplicatedStore } from '../../../testing/memory-replicated-store.ts';
import { ManagerMetrics } from './manager-metrics.ts';

function setUp(): {
  readonly metrics: ManagerMetrics;
  readonly store: MemoryReplicatedStore;
  readonly linesOf: (name: string) => Promise<string[]>;
} {
  const registry = createMetricsRegistry('manager');
  const clock = { monotonicMs: () => 0, wallTimeMs: () => 1_000, sleep: () => Promise.resolve() };
  return {
    metrics: new ManagerMetrics(registry, clock),
    store: new MemoryReplicatedStore(),
    linesOf: async (name) =>
      (await registry.metrics())
        .split('\n')
        .filter((line) => line.startsWith(name))
        .map((line) => line.replace(/,?process="manager"/, '')),
  };
}

const attachment = { networkId: anId('network'), address: '10.9.0.2', aliases: [] };

describe("a manager's metrics", () => {
  it("count each controller's errors from 0, across terms", async () => {
    const { metrics, linesOf } = setUp();
    metrics.observeControllers(['notifier', 'volumes']);
    metrics.observeControllerError('volumes');
    metrics.observeControllers(['notifier', 'volumes']);
    expect(await linesOf('skep_controller_errors')).toEqual([
      'skep_controller_errors_total{controller="notifier"} 0',
      'skep_controller_errors_total{controller="volumes"} 1',
    ]);
  });

  it('tell the tasks of each service, and forget services that are gone', async () => {
    const { metrics, store, linesOf } = setUp();
    metrics.follow(store, () => 0);
    const service = aService({ id: anId('s1'), spec: { mode: { kind: 'replicated', replicas: 3 } } });
    const task = aTask({
      id: anId('t1'),
      serviceId: service.id,
      desiredState: 'running',
      status: { state: 'running' },
    });
    store.seed(
      { action: 'create', kind: 'service', object: service },
      { action: 'create', kind: 'task', object: task },
    );
    expect(await linesOf('skep_service_tasks')).toEqual([
      'skep_service_tasks_desired{service="web"} 3',
      'skep_service_tasks_running{service="web"} 1',
    ]);
    store.seed({ action: 'remove', kind: 'service', id: service.id });
    expect(await linesOf('skep_service_tasks')).toEqual([]);
  });

  it.each(['new', 'pending'] as const)('tell once how long a task that was %s waited for its node', async (state) => {
    const { metrics, store, linesOf } = setUp();
    metrics.follow(store, () => 0);
    const assigned = aTask({ nodeId: anId('n1'), status: { state: 'assigned' } });
    store.seed({ action: 'create', kind: 'task', object: aTask({ status: { state } }) });
    store.seed({ action: 'update', kind: 'task', object: assigned });
    store.seed({ action: 'update', kind: 'task', object: { ...assigned, desiredState: 'shutdown' } });
    expect(await linesOf('skep_scheduler_task_duration_seconds_count')).toEqual([expect.stringMatching(/ 1$/)]);
  });

  it('tell the expiry and failures of the certificates that routes use', async () => {
    const { metrics, store, linesOf } = setUp();
    metrics.follow(store, () => 0);
    const issued = { notBeforeMs: 2_000, notAfterMs: 9_000 };
    const certificates = [
      { id: 'a.test', issued, error: '' },
      { id: 'b.test', error: 'Refused.' },
      { id: 'unused.test', issued, error: '', unusedSinceMs: 1 },
    ];
    store.seed(
      { action: 'create', kind: 'cluster', object: { ...aCluster(), proxy: { enabled: true } } },
      ...certificates.map((one) => ({ action: 'create', kind: 'certificate', object: { ...one, meta: {} } })),
    );
    expect(await linesOf('skep_route_certificate')).toEqual([
      'skep_route_certificate_expiry_timestamp_seconds{host="a.test"} 9',
      'skep_route_certificate_lifetime_seconds{host="a.test"} 7',
      'skep_route_certificate_failed{host="a.test"} 0',
      'skep_route_certificate_failed{host="b.test"} 1',
    ]);
  });

  it('tell which members are reached, and forget those that left', async () => {
    const { metrics, store, linesOf } = setUp();
    metrics.follow(store, () => 0);
    const member = {
      raftId: 'a1',
      nodeId: 'n1',
      address: '10.0.0.1:2377',
      voter: true,
      reachable: true,
      featureLevel: 1,
    };
    store.setMembers([member, { ...member, raftId: 'a2', nodeId: 'n2', address: '10.0.0.2:2377', reachable: false }]);
    expect(await linesOf('skep_raft_member_reachable')).toEqual([
      'skep_raft_member_reachable{node_id="n1",address="10.0.0.1:2377"} 1',
      'skep_raft_member_reachable{node_id="n2",address="10.0.0.2:2377"} 0',
    ]);
    store.setMembers([member]);
    expect(await linesOf('skep_raft_member_reachable')).toHaveLength(1);
  });

  it('tell how full networks and pools are, and whose routes are in the way', async () => {
    const { metrics, store, linesOf } = setUp();
    metrics.follow(store, () => 0);
    const routes = [{ destination: '10.9.0.0/16', device: 'eth1' }];
    const cluster = aCluster({
      spec: { addressPools: ['10.9.0.0/19'], subnetPrefixLength: 20, ipv6AddressPools: ['fd00:9::/62'] },
    });
    store.seed(
      { action: 'create', kind: 'cluster', object: cluster },
      { action: 'create', kind: 'network', object: aNetwork({ subnet: '10.9.0.0/29', gateway: '10.9.0.1' }) },
      { action: 'create', kind: 'node', object: aNode({ description: { routes } }) },
      { action: 'create', kind: 'task', object: aTask({ networks: [attachment] }) },
    );
    expect(await linesOf('skep_address_pool')).toEqual([
      'skep_address_pool_subnets{family="ipv4"} 2',
      'skep_address_pool_subnets{family="ipv6"} 3',
      'skep_address_pool_subnets_used{family="ipv4"} 2',
      'skep_address_pool_subnets_used{family="ipv6"} 0',
    ]);
    expect(await linesOf('skep_network_')).toEqual([
      'skep_network_addresses_used_ratio{network="skep"} 0.2',
      'skep_network_route_conflicts{network="skep"} 1',
    ]);
  });

  it('count durations in seconds, and keep the size of the last snapshot', async () => {
    const { metrics, linesOf } = setUp();
    metrics.observeLogWrite(250);
    metrics.observeSnapshot(1_500, 10);
    metrics.observeSnapshot(500, 20);
    expect(await linesOf('skep_raft_log_write_duration_seconds_sum')).toEqual([
      'skep_raft_log_write_duration_seconds_sum{} 0.25',
    ]);
    expect(await linesOf('skep_raft_snapshot_duration_seconds_sum')).toEqual([
      'skep_raft_snapshot_duration_seconds_sum{} 2',
    ]);
    expect(await linesOf('skep_raft_snapshot_size_bytes')).toEqual(['skep_raft_snapshot_size_bytes{} 20']);
  });

  it('ask for the space on the disk at each scrape', async () => {
    const { metrics, linesOf } = setUp();
    let availableBytes = 7;
    metrics.followDisk(() => Promise.resolve({ availableBytes, totalBytes: 9 }));
    expect(await linesOf('skep_state')).toEqual(['skep_state_available_bytes{} 7', 'skep_state_total_bytes{} 9']);
    availableBytes = 6;
    expect(await linesOf('skep_state_available_bytes')).toEqual(['skep_state_available_bytes{} 6']);
  });
});
