import { setTimeout as delay } from 'node:timers/promises';
import { RpcChannel } from '@skep/adapter-grpc';
import type { ControlMethods, GetManagerStatusResponse } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { type ClusterNode, eventually, LabCluster } from '@skep/testing';
import { median } from './latency.ts';

/** As the product's promise counts them. */
const ROUNDS = 20;
const STALL_ROUNDS = 5;
const STALL_MS = 5_000;
/** How often each survivor is asked who leads; also how exact the figures are. */
const LOOK_PERIOD_MS = 5;
/** Between two writes. */
const WRITE_PERIOD_MS = 20;
const CALL_DEADLINE_MS = 1_000;
const SETTLE_TIMEOUT_MS = 60_000;

/** One way to lose a leader, and the way back. */
interface Fault {
  readonly name: string;
  readonly strike: (cluster: LabCluster, leader: ClusterNode) => Promise<void>;
  readonly mend: (cluster: LabCluster, former: ClusterNode) => Promise<void>;
}

const FAULTS: readonly Fault[] = [
  {
    name: 'killed (SIGKILL)',
    strike: async (_cluster, leader) => {
      leader.process.signal('SIGKILL');
    },
    mend: async (_cluster, former) => {
      await former.kill();
      await former.start();
    },
  },
  {
    name: 'paused (SIGSTOP)',
    strike: async (_cluster, leader) => leader.process.signal('SIGSTOP'),
    mend: async (_cluster, former) => former.process.signal('SIGCONT'),
  },
  {
    name: 'partitioned',
    strike: (cluster, leader) => cluster.lab.partition(leader.host),
    mend: (cluster, former) => cluster.lab.heal(former.host),
  },
];

/**
 * How long three managers are without a leader when they lose theirs, and whether one that stalls shakes the others.
 * Times are from the fault until a survivor says that it leads, and until a write at a survivor is acknowledged.
 */
export async function benchFailover(): Promise<void> {
  console.log(`\nFailover: three managers, time since the fault, ${ROUNDS} rounds each`);
  const cluster = await LabCluster.create({ name: 'bench-failover', managerCount: 3, workerCount: 0 });
  const managers = new Managers(cluster);
  try {
    for (const fault of FAULTS) {
      const elected: number[] = [];
      const written: number[] = [];
      for (let round = 0; round < ROUNDS; round += 1) {
        const took = await managers.lose(fault);
        elected.push(took.electedMs);
        written.push(took.writtenMs);
      }
      console.log(
        `  leader ${fault.name.padEnd(18)} new leader ${describe(elected)}   first write ${describe(written)}`,
      );
    }
    for (const who of ['a follower', 'the leader'] as const) {
      const changes = [];
      for (let round = 0; round < STALL_ROUNDS; round += 1) changes.push(await managers.stall(who));
      const terms = changes.map(String).join(', ');
      console.log(`  ${who} stalled for ${STALL_MS / 1000} s: new terms per round: ${terms}`);
    }
  } finally {
    managers.close();
    await cluster.destroy();
  }
}

function describe(values: readonly number[]): string {
  const sorted = [...values].sort((a, b) => a - b);
  // The nearest rank: of 20 rounds the 19th.
  const p95Ms = sorted[Math.ceil(sorted.length * 0.95) - 1] ?? Number.NaN;
  const figures = [median(sorted), p95Ms, sorted.at(-1) ?? Number.NaN];
  const [p50, p95, most] = figures.map((value) => value.toFixed(0));
  return `p50 ${p50} p95 ${p95} max ${most} ms`;
}

/** The managers of a cluster, each asked over its own socket. */
class Managers {
  readonly #cluster: LabCluster;
  readonly #channels: readonly RpcChannel[];
  readonly #controls: ReadonlyMap<ClusterNode, RpcClient<ControlMethods>>;

  constructor(cluster: LabCluster) {
    this.#cluster = cluster;
    const opened = cluster.managers.map((manager) => {
      return { manager, channel: new RpcChannel({ address: `unix://${manager.socketPath}` }) };
    });
    this.#channels = opened.map(({ channel }) => channel);
    this.#controls = new Map(
      opened.map(({ manager, channel }) => [manager, channel.client<ControlMethods>('Control')]),
    );
  }

  close(): void {
    for (const channel of this.#channels) channel.close();
  }

  /** Loses the leader in one way, measures, and brings it back. */
  async lose(fault: Fault): Promise<{ readonly electedMs: number; readonly writtenMs: number }> {
    const { leader, term } = await this.#settled();
    const survivors = this.#cluster.managers.filter((manager) => manager !== leader);
    const startedAtMs = performance.now();
    await fault.strike(this.#cluster, leader);
    const since = (): number => performance.now() - startedAtMs;
    const [electedMs, writtenMs] = await Promise.all([
      this.#nextLeads(survivors, term).then(since),
      this.#writes(survivors).then(since),
    ]);
    await fault.mend(this.#cluster, leader);
    return { electedMs, writtenMs };
  }

  /** Stops one process for a while and returns how many terms began until all is as before. */
  async stall(who: 'a follower' | 'the leader'): Promise<number> {
    const { leader, term } = await this.#settled();
    const follower = this.#cluster.managers.find((manager) => manager !== leader);
    const stalled = who === 'the leader' ? leader : follower;
    stalled?.process.signal('SIGSTOP');
    await delay(STALL_MS);
    stalled?.process.signal('SIGCONT');
    // Long enough for one that comes back to disturb the others, if it does.
    await delay(STALL_MS);
    const after = await this.#settled();
    return after.term - term;
  }

  /** All three are there, know one leader, and have applied the same. */
  async #settled(): Promise<{ readonly leader: ClusterNode; readonly term: number }> {
    return await eventually(
      async () => {
        const statuses = await Promise.all([...this.#controls].map(([manager]) => this.#status(manager)));
        const leaders = this.#cluster.managers.filter((_, at) => statuses[at]?.role === 'leader');
        const [leader] = leaders;
        const [first] = statuses;
        const isSame = statuses.every(
          (one) =>
            one.leaderRaftId === first?.leaderRaftId &&
            one.appliedIndex === first.appliedIndex &&
            one.members.every((member) => member.voter && member.reachability === 'reachable'),
        );
        if (leader === undefined || leaders.length !== 1 || !isSame) throw new Error(JSON.stringify(statuses));
        return { leader, term: first?.term ?? 0 };
      },
      { timeoutMs: SETTLE_TIMEOUT_MS, what: 'three managers in sync' },
    );
  }

  async #status(manager: ClusterNode): Promise<GetManagerStatusResponse> {
    return await this.#control(manager).getManagerStatus({}, { deadlineMs: CALL_DEADLINE_MS });
  }

  async #nextLeads(survivors: readonly ClusterNode[], afterTerm: number): Promise<void> {
    for (;;) {
      const statuses = await Promise.all(survivors.map((manager) => this.#status(manager)));
      if (statuses.some(({ role, term }) => role === 'leader' && term > afterTerm)) return;
      await delay(LOOK_PERIOD_MS);
    }
  }

  /**
   * Until one write is acknowledged, of many that begin one after the other at either survivor: one that was passed on
   * to a leader that hangs waits for it, as it must, and says nothing about those that come later.
   */
  async #writes(survivors: readonly ClusterNode[]): Promise<void> {
    let isDone = false;
    for (let attempt = 0; !isDone; attempt += 1) {
      const manager = survivors[attempt % survivors.length];
      if (manager === undefined) throw new Error('no manager is left running');
      const call = this.#control(manager).rotateJoinToken({ role: 'worker' }, { deadlineMs: CALL_DEADLINE_MS });
      const attempted = call.then(
        () => void (isDone = true),
        () => undefined,
      );
      await Promise.race([attempted, delay(WRITE_PERIOD_MS)]);
    }
  }

  #control(manager: ClusterNode): RpcClient<ControlMethods> {
    const control = this.#controls.get(manager);
    if (control === undefined) throw new Error(`${manager.name} is not a manager`);
    return control;
  }
}
