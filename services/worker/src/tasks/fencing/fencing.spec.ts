import type { Task, TaskStatus } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import type { BootMoment } from '@skep/task-machine';
import { aTask, FakeEngine, VirtualClock } from '@skep/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { NetworkAgent } from '../../network/model/network-agent.ts';
import { Reporter } from '../reporter.ts';
import { TaskExecutor } from '../task-executor.ts';
import { Contact } from './contact.ts';
import { FenceGuard } from './fence-guard.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const LIMIT_MS = 20_000;

const network: NetworkAgent = {
  publishFindings: [],
  applyState: () => {},
  onAcknowledge: () => {},
  prepareTask: async () => ({ networks: [], resolvConf: '/resolv/conf' }),
  taskStarted: async () => {},
  taskStopped: () => {},
  planHostPorts: async () => ({ kind: 'bound', ports: [] }),
  findHostPortConflict: async () => undefined,
  settle: async () => {},
  resynchronise: () => {},
  run: async () => {},
  removeAll: async () => {},
};

const disposals: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const dispose of disposals.splice(0)) await dispose();
});

function task(id: string, slot: number, fenceAfterMs?: number): Task {
  const status = { state: 'assigned', timestampMs: 0, message: '', error: '' } as const;
  const limit = fenceAfterMs === undefined ? {} : { fenceAfterMs };
  const spec = { container: { image: 'test:1' }, ...limit };
  return aTask({ id, slot, serviceId: 'service1', nodeId: 'node1', status, spec });
}

/** A worker without a session: contact is what the test says. Engine, disk and machine outlive the process. */
class Machine {
  readonly engine = new FakeEngine();
  readonly clock = new VirtualClock();
  bootId = 'boot1';
  suspendedMs = 0;
  savedTasks: readonly Task[] = [];
  /** Sent to containers' processes without the engine. */
  readonly signals: string[] = [];
  maySignal = true;
  /** Warnings and errors about fencing. */
  readonly logged: string[] = [];
  savedContact: BootMoment | undefined;
  contact = this.newContact();
  reporter = new Reporter();
  executor: TaskExecutor | undefined;
  private stop = new AbortController();
  private running: Promise<unknown> = Promise.resolve();

  async start(): Promise<void> {
    this.stop = new AbortController();
    this.contact = this.newContact();
    this.reporter = new Reporter();
    const { contact, clock } = this;
    const log = (event: string): void => void (event.includes('fenc') && this.logged.push(event));
    const tasks = new TaskExecutor({
      engine: this.engine,
      network,
      reporter: this.reporter,
      file: {
        load: async () => this.savedTasks,
        save: async (saved) => {
          this.savedTasks = saved;
        },
      },
      identity: { nodeId: 'node1', clusterId: 'cluster1' },
      images: { notePulled: () => {}, noteUsed: () => {} },
      files: { take: () => {}, write: async () => [], remove: () => {}, sweep: () => {} },
      volumes: { prepare: async () => new Map() },
      describeNode: async () => ({
        hostname: 'alpha',
        platform: { os: 'linux', architecture: 'amd64' },
        resources: { nanoCpus: 2e9, memoryBytes: 2 ** 30, pids: 0 },
      }),
      partitionedMs: () => contact.partitionedMs(),
      hasProcess: async () => !this.signals.includes('SIGKILL'),
      bootedAtMs: () => 0,
      signalProcess: async (_container, signal) => {
        if (!this.maySignal) throw new Error('kill EPERM');
        this.signals.push(signal);
      },
      onEngineReach: () => {},
      clock,
      logger: { ...silent, warn: log, error: log },
    });
    const file = {
      load: async () => this.savedContact,
      save: async (record: BootMoment) => {
        this.savedContact = record;
      },
    };
    const guard = new FenceGuard({ contact, file, tasks, clock, logger: silent });
    this.guard = guard;
    this.executor = tasks;
    await tasks.load();
    await guard.load();
    this.running = Promise.all([tasks.run(this.stop.signal), guard.run(this.stop.signal)]);
    await clock.settle();
  }

  async end(): Promise<void> {
    this.stop.abort();
    await this.running;
  }

  /** A manager answers what is sent now. */
  async hear(): Promise<void> {
    this.contact.confirm(this.contact.mark());
    await this.clock.settle();
  }

  async assign(...tasks: readonly Task[]): Promise<void> {
    this.executor?.takeSet(tasks);
    this.guard?.wake();
    await this.clock.advance(1_000);
  }

  async statuses(): Promise<ReadonlyMap<string, TaskStatus>> {
    const found = new Map<string, TaskStatus>();
    this.reporter.resendAll();
    await this.reporter.flush(async (updates) => {
      for (const { taskId, status } of updates) found.set(taskId, status);
    });
    return found;
  }

  async states(): Promise<readonly (string | undefined)[]> {
    const statuses = await this.statuses();
    return ['t1', 't2'].map((id) => statuses.get(id)?.state);
  }

  private newContact(): Contact {
    const { bootId } = this;
    return new Contact({ bootId, sinceBootMs: () => this.clock.monotonicMs() + this.suspendedMs });
  }
}

/** With a task that has a limit, t1, and one that has none, t2, both running. */
async function aMachine(): Promise<Machine> {
  const machine = new Machine();
  disposals.push(async () => await machine.end());
  await machine.start();
  await machine.hear();
  await machine.assign(task('t1', 1, LIMIT_MS), task('t2', 2));
  expect(await machine.states()).toEqual(['running', 'running']);
  return machine;
}

it('checks limits only while a task has one', async () => {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const tasks = { hasLimits: vi.fn(() => false), enforceLimits: vi.fn() };
  const guard = new FenceGuard({ contact: {}, tasks, clock });
  const running = guard.run(stop.signal);
  await clock.advance(60_000);
  expect(tasks.hasLimits).toHaveBeenCalledTimes(1);
  tasks.hasLimits.mockReturnValue(true);
  guard.wake();
  await clock.advance(1_000);
  expect(tasks.enforceLimits).toHaveBeenCalledTimes(3);
  stop.abort();
  await running;
});

describe('a node that is cut off from all managers', () => {
  it('stops a task when its limit has passed and says why, and lets others run on', async () => {
    const machine = await aMachine();
    await machine.hear();
    await machine.clock.advance(LIMIT_MS - 1_000);
    expect(await machine.states()).toEqual(['running', 'running']);
    await machine.clock.advance(2_000);
    expect(await machine.states()).toEqual(['shutdown', 'running']);
    expect((await machine.statuses()).get('t1')?.message).toBe(
      'stopped by its node, which was partitioned from all managers for longer than its limit of 20 s',
    );
    expect(machine.engine.journal).toContain('stop web.1.t1');
    expect(machine.engine.journal).not.toContain('stop web.2.t2');
  });

  it('stops it also without its engine: first with its signal, and by force after its grace period', async () => {
    const machine = await aMachine();
    machine.engine.becomeUnavailable();
    await machine.clock.advance(LIMIT_MS + 2_000);
    expect([machine.signals, await machine.states()]).toEqual([[''], ['running', 'running']]);
    await machine.clock.advance(10_000);
    expect([machine.signals, (await machine.states())[0]]).toEqual([['', 'SIGKILL'], 'shutdown']);
  });

  it('reports a signal that fails, repeats it, and logs success only once the task has stopped', async () => {
    const machine = await aMachine();
    machine.engine.becomeUnavailable();
    machine.maySignal = false;
    await machine.clock.advance(LIMIT_MS + 20_000);
    expect([machine.logged, (await machine.states())[0]]).toEqual([['task-fencing', 'task-not-fenced'], 'running']);
    machine.maySignal = true;
    await machine.clock.advance(3_000);
    expect([machine.logged.at(-1), (await machine.states())[0]]).toEqual(['task-fenced', 'shutdown']);
  });

  it('stops nothing while managers are heard', async () => {
    const machine = await aMachine();
    for (let beat = 0; beat < 20; beat += 1) {
      await machine.clock.advance(5_000);
      await machine.hear();
    }
    expect(await machine.states()).toEqual(['running', 'running']);
  });

  it('stops a task that it has assigned but not started', async () => {
    const machine = await aMachine();
    await machine.clock.advance(LIMIT_MS + 1_000);
    await machine.assign(task('t1', 3, LIMIT_MS), task('t2', 2), task('t3', 4, LIMIT_MS));
    expect((await machine.statuses()).get('t3')?.state).toBe('shutdown');
    expect(machine.engine.journal).not.toContain('start web.4.t3');
  });

  it('counts the time for which it was suspended, and not an answer that waited meanwhile', async () => {
    const machine = await aMachine();
    const asked = machine.contact.mark();
    machine.suspendedMs = LIMIT_MS;
    machine.contact.confirm(asked);
    await machine.clock.advance(1_000);
    expect(await machine.states()).toEqual(['shutdown', 'running']);
  });

  it('counts on when its worker is started again', async () => {
    const machine = await aMachine();
    await machine.clock.advance(LIMIT_MS / 2);
    await machine.end();
    await machine.start();
    expect(await machine.states()).toEqual(['running', 'running']);
    await machine.clock.advance(LIMIT_MS / 2 + 1_000);
    expect(await machine.states()).toEqual(['shutdown', 'running']);
  });

  it('takes itself for cut off when the machine was started again, or nothing is on record', async () => {
    for (const forget of [
      (machine: Machine) => {
        machine.bootId = 'boot2';
      },
      (machine: Machine) => {
        machine.savedContact = undefined;
      },
    ]) {
      const machine = await aMachine();
      await machine.end();
      forget(machine);
      await machine.start();
      await machine.clock.advance(1_000);
      expect(await machine.states()).toEqual(['shutdown', 'running']);
    }
  });

  it('goes through with a stop that it has begun, also when a manager is heard again', async () => {
    const machine = await aMachine();
    await machine.clock.advance(LIMIT_MS + 1_000);
    await machine.hear();
    await machine.clock.advance(1_000);
    expect(await machine.states()).toEqual(['shutdown', 'running']);
  });
});
