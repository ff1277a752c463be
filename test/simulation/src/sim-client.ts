import type { SeededRandom } from '@skep/base';
import type { Network } from '@skep/contracts';
import { ReplicationError } from '@skep/manager/raft-node';
import { EMPTY_META } from '@skep/objects';
import type { Change } from '@skep/store';
import {
  ABSENT,
  type CallId,
  type RaftChecker,
  type RegisterHistory,
  type RegisterOutcome,
  type RegisterWrite,
  type SimScheduler,
  type Trace,
} from '@skep/testing/simulation';
import type { SimManager } from './sim-manager.ts';

const DEADLINE_MS = 3_000;
/** After this much the client no longer waits: its manager may be dead. */
const PATIENCE_MS = 6_000;
const WAY_MS_MAX = 2;

interface Known {
  readonly value: string;
  readonly version: number;
}

const NOTHING: Known = { value: ABSENT, version: 0 };

/** One write, of one register or of two at once. */
interface Write {
  readonly register: string;
  readonly kind: 'create' | 'update' | 'remove';
  readonly expected: Known | undefined;
  readonly value: string;
}

export interface SimClientOptions {
  readonly name: string;
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly history: RegisterHistory;
  readonly raftChecker: RaftChecker;
  readonly registers: readonly string[];
  readonly thinkMs: number;
  /** That a call reads; else it writes. */
  readonly readChance: number;
  managers(): readonly SimManager[];
}

/**
 * One caller of the managers: it reads and writes registers (objects of the store, changed under a precondition on
 * their version) at any manager, one call at a time, and notes in the history what it saw.
 */
export class SimClient {
  /** Calls that came to an outcome, other than that nothing happened. */
  successCount = 0;
  isEnding = false;
  private readonly options: SimClientOptions;
  private readonly known = new Map<string, Known>();
  private preferred: SimManager | undefined;
  private writeCount = 0;
  private callCount = 0;

  constructor(options: SimClientOptions) {
    this.options = options;
  }

  start(): void {
    this.think();
  }

  private think(): void {
    if (this.isEnding) return;
    const { scheduler, random, thinkMs } = this.options;
    scheduler.schedule(random.nextFloat() * 2 * thinkMs, undefined, () => this.call());
  }

  private call(): void {
    const { random, readChance } = this.options;
    const manager = this.choose();
    if (manager === undefined) return this.think();
    this.callCount += 1;
    if (random.chance(readChance)) this.read(manager);
    else this.write(manager);
  }

  private choose(): SimManager | undefined {
    const { random } = this.options;
    if (this.preferred?.isRunning && random.chance(0.7)) return this.preferred;
    const running = this.options.managers().filter((manager) => manager.isRunning);
    return running.length === 0 ? undefined : random.pick(running);
  }

  private read(manager: SimManager): void {
    const { history, name } = this.options;
    const registers = this.pickRegisters(0.5);
    const id = history.invoke(name, { kind: 'read', registers });
    this.request(
      manager,
      async (node) => {
        await node.readBarrier({ deadlineMs: DEADLINE_MS });
        return registers.map((register) => {
          const found = node.view.get('network', register);
          return { value: valueOf(found), version: found?.meta.versionIndex ?? 0 };
        });
      },
      (found) => {
        for (const [at, register] of registers.entries()) this.known.set(register, found[at] ?? NOTHING);
        this.settle(manager, id, { kind: 'values', values: found.map(({ value }) => value) });
      },
      () => this.settle(manager, id, { kind: 'failed' }),
    );
  }

  private write(manager: SimManager): void {
    const { history, name, random } = this.options;
    const writes = this.pickRegisters(0.2).map((register) => this.draw(register));
    const id = history.invoke(name, { kind: 'write', writes: writes.map(asRegisterWrite) });
    const change = changeOf(writes, random);
    this.request(
      manager,
      (node) => node.propose(change, { deadlineMs: DEADLINE_MS }),
      (outcome) => {
        if (outcome.kind === 'applied') {
          this.options.raftChecker.acknowledged(name, outcome.commit.versionIndex);
          const version = outcome.commit.versionIndex;
          for (const { register, value } of writes) {
            this.known.set(register, { value, version: value === ABSENT ? 0 : version });
          }
          this.settle(manager, id, { kind: 'written' });
          return;
        }
        for (const { register } of writes) this.known.delete(register);
        const register = outcome.kind === 'conflict' ? outcome.id : outcome.holderId;
        this.settle(manager, id, { kind: 'refused', register });
      },
      (error) => this.settle(manager, id, { kind: hasSurelyNotHappened(error) ? 'failed' : 'unknown' }),
    );
  }

  /** One, or by chance two. */
  private pickRegisters(chanceOfTwo: number): readonly string[] {
    const { random, registers } = this.options;
    const first = random.pick(registers);
    const others = registers.filter((register) => register !== first);
    return others.length > 0 && random.chance(chanceOfTwo) ? [first, random.pick(others)] : [first];
  }

  private draw(register: string): Write {
    const { name, random } = this.options;
    const known = this.known.get(register) ?? NOTHING;
    this.writeCount += 1;
    const value = `${name}.${this.writeCount}`;
    if (known.value === ABSENT) return { register, kind: 'create', expected: known, value };
    if (random.chance(0.1)) return { register, kind: 'remove', expected: known, value: ABSENT };
    return { register, kind: 'update', expected: random.chance(0.85) ? known : undefined, value };
  }

  /** Goes to the manager's process and back; the answer may never come. */
  private request<T>(
    manager: SimManager,
    ask: (node: NonNullable<SimManager['node']>) => Promise<T>,
    onAnswer: (answer: T) => void,
    onError: (error: unknown) => void,
  ): void {
    const { scheduler, random } = this.options;
    const { process } = manager;
    let isSettled = false;
    const once = (run: () => void): void => {
      if (isSettled) return;
      isSettled = true;
      run();
    };
    const answerLater = (run: () => void): void => {
      // What a dead process says is heard by nobody.
      if (process?.isAlive !== true) return;
      scheduler.schedule(random.nextFloat() * WAY_MS_MAX, undefined, () => once(run));
    };
    scheduler.schedule(random.nextFloat() * WAY_MS_MAX, process, () => {
      const { node } = manager;
      if (node === undefined || manager.process !== process) return;
      ask(node).then(
        (answer) => answerLater(() => onAnswer(answer)),
        (error: unknown) => {
          this.preferred = this.leaderKnownTo(manager);
          answerLater(() => onError(error));
        },
      );
    });
    scheduler.schedule(PATIENCE_MS, undefined, () => once(() => onError(new Error('no answer'))));
  }

  private leaderKnownTo(manager: SimManager): SimManager | undefined {
    const address = manager.node?.leadership().leaderAddress;
    return this.options.managers().find((one) => one.address === address);
  }

  private settle(manager: SimManager, id: CallId, outcome: RegisterOutcome): void {
    this.options.history.settle(id, outcome);
    if (outcome.kind !== 'unknown' && outcome.kind !== 'failed') this.successCount += 1;
    const { trace, scheduler, name } = this.options;
    const detail = outcome.kind === 'values' ? outcome.values.join() : outcome.kind;
    trace.note(scheduler.nowMs, name, manager.nodeId, detail, this.callCount);
    this.think();
  }
}

function asRegisterWrite({ register, expected, value }: Write): RegisterWrite {
  return { register, expected: expected?.value, value };
}

/** The manager's word that the change was not, and will not be, applied. */
function hasSurelyNotHappened(error: unknown): boolean {
  return error instanceof ReplicationError && error.code !== 'outcome-unknown';
}

function changeOf(writes: readonly Write[], random: SeededRandom): Change {
  return {
    preconditions: writes.flatMap(({ register, expected }) =>
      expected === undefined ? [] : [{ kind: 'network' as const, id: register, versionIndex: expected.version }],
    ),
    actions: writes.map(({ register, kind, value }) => {
      if (kind === 'remove') return { action: 'remove', kind: 'network', id: register };
      // Now and then one that fills several sectors and pieces.
      const padding = random.chance(0.05) ? 'x'.repeat(random.nextInt(0, 5_000)) : '';
      return { action: kind, kind: 'network', object: networkOf(register, value, padding) };
    }),
  };
}

function networkOf(id: string, value: string, padding: string): Network {
  return {
    id,
    meta: EMPTY_META,
    spec: {
      annotations: { name: id, labels: { value, padding } },
      internal: false,
      attachable: false,
      driverOptions: {},
    },
    vni: 0,
    subnet: '',
    gateway: '',
    addressBlocks: [],
    allocationError: '',
  };
}

function valueOf(network: Network | undefined): string {
  return network?.spec.annotations.labels['value'] ?? ABSENT;
}
