// Watches a running command's manager, and sends later calls to another one if it falls silent. Calls in progress stay
// where they are until they end or time out: none is cancelled or repeated.
import { setTimeout as sleep } from 'node:timers/promises';
import type { RpcChannel } from '@skep/adapter-grpc';
import { mustExist } from '@skep/base';
import type { UsersMethods } from '@skep/contracts';
import { type RpcClient, RpcError } from '@skep/ports';
import { failedWith } from '../cli/cli-error.ts';
import { type AttemptOptions, type Candidate, raceManagers } from './manager-race.ts';

/** The pause after a search outlasts the 30 s in which "ufw limit" counts logins. */
const TIMING = { probePeriodMs: 1_000, silenceMs: 3_000, searchPauseMs: 31_000 };

export interface ReachedManager extends Candidate {
  readonly address: string;
  readonly channel: RpcChannel;
}

/** The manager that a command starts with, and how to reach the others of its context. */
export interface ReachedContext {
  readonly first: ReachedManager;
  readonly addresses: readonly string[];
  readonly headStartMs?: number;
  readonly attempt: (address: string, options: AttemptOptions) => Promise<ReachedManager>;
}

type Calls = Readonly<Record<string, (...args: unknown[]) => unknown>>;

export class Failover {
  private readonly context: ReachedContext;
  private readonly tell: ((line: string) => void) | undefined;
  private readonly opened: Set<ReachedManager>;
  private readonly stopped = new AbortController();
  private readonly watching: Promise<unknown>;
  private current: ReachedManager;

  constructor(context: ReachedContext, tell: ((line: string) => void) | undefined, timing = TIMING) {
    this.context = context;
    this.tell = tell;
    this.current = context.first;
    this.opened = new Set([context.first]);
    // It ends by rejecting, when it is stopped or the user has lost access.
    this.watching = Promise.allSettled([this.watch(timing)]);
  }

  /** Each call goes to the manager that is current when it is made. */
  client<Methods>(service: string): RpcClient<Methods> {
    const calls = (): Calls => this.current.channel.client(service);
    const forward =
      (name: string) =>
      (...args: unknown[]): unknown =>
        mustExist(calls()[name], name)(...args);
    return Object.fromEntries(Object.keys(calls()).map((name) => [name, forward(name)])) as RpcClient<Methods>;
  }

  /** Keeps the command with its current manager from now on. */
  pin(): void {
    this.stopped.abort();
  }

  async close(): Promise<void> {
    this.stopped.abort();
    await this.watching;
    for (const manager of this.opened) await this.release(manager);
  }

  private async watch({ probePeriodMs, silenceMs, searchPauseMs }: typeof TIMING): Promise<never> {
    const { signal } = this.stopped;
    for (;;) {
      await sleep(probePeriodMs, undefined, { signal });
      if (!(await this.isSilent(silenceMs))) continue;
      const { address } = this.current;
      const others = this.context.addresses.filter((other) => other !== address);
      this.tell?.(`${address} does not answer.${others.length > 0 ? ' Trying the other managers.' : ''}`);
      const next = await this.search(others);
      if (next?.hasQuorum === true && !signal.aborted) this.moveTo(next);
      else await next?.close();
      await sleep(searchPauseMs, undefined, { signal });
    }
  }

  /** A stale read needs no leader, so an election does not count as silence. */
  private async isSilent(deadlineMs: number): Promise<boolean> {
    try {
      const users = this.current.channel.client<UsersMethods>('Users');
      await users.getCaller({ stale: true }, { deadlineMs, signal: this.stopped.signal });
      return false;
    } catch (error) {
      if (failedWith(error, 'permission-denied')) throw error;
      return error instanceof RpcError && error.isUnanswered;
    }
  }

  /** Never prompts, because the command may be using the terminal. */
  private search(addresses: readonly string[]): Promise<ReachedManager | undefined> {
    return raceManagers({
      ...this.context,
      addresses,
      attempt: (address, options) => {
        const signal = AbortSignal.any([options.signal, this.stopped.signal]);
        return this.context.attempt(address, { ...options, signal, isUnattended: true, onContact: () => undefined });
      },
      toError: (failures) => new AggregateError(failures),
    }).catch(() => undefined);
  }

  private moveTo(next: ReachedManager): void {
    const former = this.current;
    this.current = next;
    this.opened.add(next);
    this.tell?.(`Further requests go to ${next.address}.`);
    // A failed channel has no calls left, and would go on logging in.
    const releaseIfFailed = (): void => {
      if (former.channel.state === 'failed') void this.release(former);
    };
    former.channel.onStateChange(releaseIfFailed);
    releaseIfFailed();
  }

  private async release(manager: ReachedManager): Promise<void> {
    if (this.opened.delete(manager)) await manager.close();
  }
}
