import { appendFileSync } from 'node:fs';
import { messageOf } from '@skep/base';
import { type ClusterNode, eventually, type LabCluster, type SimRandom } from '@skep/testing';
import type { Outcome, Span } from './history.ts';

/** Longer than the longest fault and the recovery from it. */
const SETTLE_TIMEOUT_MS = 300_000;
/** After a fault has ended, the cluster may feel it for this long. */
const AFTERMATH_MS = 30_000;
const EXIT_NO_MANAGER = 4;
const EXIT_NONE = -1;
/** A leader says this if it loses its quorum after it has proposed the change. */
const UNDECIDED = 'The change may still be applied.';

export interface Verdict extends Span {
  readonly code: number;
  readonly outcome: Outcome;
  readonly stdout: string;
  readonly stderr: string;
}

interface Disturbance {
  readonly source: 'manager' | 'worker' | 'release' | 'volume';
  endMs: number;
}

/** What the users, the faults and the checks of one run share: the cluster, the journal and the violations. */
export class Run {
  readonly cluster: LabCluster;
  readonly violations: string[] = [];
  readonly counts = new Map<string, number>();
  /** The nodes that have a fault now: one node, or two managers. */
  faulty: readonly ClusterNode[] = [];
  /** Infinity unless the managers are certain to have no quorum now. */
  quorumLostAtMs = Infinity;
  /** The node that a restore has told the user to keep clients away from. */
  shunned: ClusterNode | undefined;
  /** From the start of `stack rm` until the stack is deployed again, no service is expected. */
  isStackRemoved = true;
  readonly #journal: string;
  readonly #disturbances: Disturbance[] = [];
  #turn = 0;

  constructor(cluster: LabCluster, journal: string) {
    this.cluster = cluster;
    this.#journal = journal;
  }

  note(line: string, details = ''): void {
    const stamped = `${new Date().toISOString().slice(11, 23)} ${line}\n`;
    process.stdout.write(stamped);
    appendFileSync(this.#journal, stamped + details.replace(/^(?=.)/gm, '    '));
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  violate(what: string): void {
    this.violations.push(what);
    this.note(`VIOLATION: ${what}`);
  }

  /** An error is a violation, and the run goes on. */
  async attempt(what: string, act: () => Promise<unknown>): Promise<void> {
    await act().catch((error: unknown) => this.violate(`${what}: ${messageOf(error)}`));
  }

  until<T>(what: string, look: () => T | Promise<T>): Promise<Exclude<T, false>> {
    return eventually(look, { what, timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 1_000 });
  }

  /** The nodes without a fault take turns. */
  anyOf(nodes: readonly ClusterNode[]): ClusterNode {
    const sound = nodes.filter((node) => !this.faulty.includes(node) && node !== this.shunned);
    this.#turn += 1;
    return sound[this.#turn % sound.length] as ClusterNode;
  }

  async swarmctl(args: readonly string[], manager = this.anyOf(this.cluster.managers)): Promise<Verdict> {
    const startMs = performance.now();
    const result = await this.cluster
      .swarmctl(args, manager)
      .catch((error: unknown) => ({ code: EXIT_NONE, stdout: '', stderr: `${messageOf(error)}\n` }));
    const isUnknown = result.code === EXIT_NO_MANAGER || result.code === EXIT_NONE || result.stderr.includes(UNDECIDED);
    const outcome = result.code === 0 ? 'succeeded' : isUnknown ? 'unknown' : 'failed';
    return { ...result, outcome, startMs, endMs: performance.now() };
  }

  /** Repeats a command that only reads until it answers. */
  read<T>(...args: string[]): Promise<T> {
    return this.until(args.join(' '), () => this.cluster.swarmctlJson<T>(args, this.anyOf(this.cluster.managers)));
  }

  /** Runs a user's command, and records its verdict. */
  async operate(name: string, source: 'release' | 'volume', args: readonly string[]): Promise<Verdict> {
    const manager = this.anyOf(this.cluster.managers);
    this.note(`${name} on ${manager.name}: swarmctl ${args.join(' ')}`);
    const verdict = await this.disturb(source, () => this.swarmctl(args, manager));
    const seconds = Math.round((verdict.endMs - verdict.startMs) / 1_000);
    this.note(`${name}: exit ${verdict.code} after ${seconds} s`, verdict.stderr + verdict.stdout);
    this.count(`${name}: ${verdict.outcome}`);
    if (verdict.code === 0 && verdict.startMs > this.quorumLostAtMs) this.violate(`${name} succeeded without a quorum`);
    return verdict;
  }

  async disturb<T>(source: Disturbance['source'], act: () => Promise<T>): Promise<T> {
    const disturbance = { source, endMs: Infinity };
    this.#disturbances.push(disturbance);
    try {
      return await act();
    } finally {
      disturbance.endMs = performance.now() + (source === 'manager' || source === 'worker' ? AFTERMATH_MS : 0);
    }
  }

  wasDisturbed(sinceMs: number, ...sources: Disturbance['source'][]): boolean {
    return this.#disturbances.some(({ source, endMs }) => sources.includes(source) && endMs >= sinceMs);
  }

  /** A valid command may fail only if a fault or the other user was in its way. */
  checkCause(name: string, verdict: Verdict, otherUser: 'release' | 'volume'): void {
    if (verdict.code === 0 || this.wasDisturbed(verdict.startMs, 'manager', 'worker', otherUser)) return;
    this.violate(`${name} exited with ${verdict.code} although nothing disturbed it: ${verdict.stderr.trim()}`);
  }
}

export function pick<T>(random: SimRandom, choices: readonly T[]): T {
  return choices[random.nextInt(0, choices.length)] as T;
}
