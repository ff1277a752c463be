import { setTimeout as sleep } from 'node:timers/promises';
import { mustExist } from '@skep/base';
import { CliError } from '../cli/cli-error.ts';
import { type Connection, type ManagerEndpoint, withConnection } from '../client/connection.ts';
import { READ } from '../client/listing.ts';
import { type ClusterHealth, findObstacles, readHealth } from './cluster-health.ts';
import type { Target } from './machine.ts';
import { type Steps, waitUntil } from './steps.ts';

/** A task that is about to fail, or whose end is not reported yet, looks healthy for a moment. */
const SETTLE_MS = 5_000;
const SETTLE_POLL_MS = 500;
/** Logging in again can prompt the user, and a firewall may limit the rate of logins. */
const RECONNECT_MS = 5_000;
const ADVICE = 'See "swarmctl status". To go on despite a service, add --ignore-service NAME.';

export interface GateOptions extends Steps {
  readonly endpoint: ManagerEndpoint;
  /** Names of services whose health does not count. */
  readonly ignored: readonly string[];
}

export interface Settled {
  /** What else is missing in a cluster that looks healthy, a sentence each. */
  check?(connection: Connection, health: ClusterHealth): Promise<readonly string[]>;
}

interface GateWait {
  readonly subject: string;
  readonly timeoutMs: number;
  /** The start of the error message if the deadline passes. */
  readonly problem: string;
  /** With this, the health must last, and pass the check. Otherwise one look is enough. */
  readonly settled?: Settled;
}

/** Holds a rolling operation until the cluster can spare a machine, and unlocks the managers that it needs for that. */
export class HealthGate {
  readonly #targets: readonly Target[];
  readonly #options: GateOptions;

  constructor(targets: readonly Target[], options: GateOptions) {
    this.#targets = targets;
    this.#options = options;
  }

  /** Returns the healthy state. Throws CliError `not-converged` with what is missing at the deadline. */
  async wait({ subject, timeoutMs, problem, settled }: GateWait): Promise<ClusterHealth> {
    const { endpoint, ignored, progress } = this.#options;
    const endMs = performance.now() + timeoutMs;
    const failure = (missing: string): CliError => new CliError('not-converged', `${problem}:\n${missing}\n${ADVICE}`);
    let last: ClusterHealth | undefined;
    const look = async (connection: Connection): Promise<readonly string[]> => {
      const settledAtMs = performance.now() + SETTLE_MS;
      last = await readHealth(connection);
      await this.#unlockStragglers(connection, last);
      let missing = findObstacles(last, ignored);
      if (missing.length > 0 || settled === undefined) return missing;
      missing = (await settled.check?.(connection, last)) ?? [];
      while (missing.length === 0 && performance.now() < settledAtMs) {
        await sleep(SETTLE_POLL_MS);
        missing = findObstacles((last = await readHealth(connection)), ignored);
      }
      return missing;
    };
    const watch = async (connection: Connection): Promise<readonly string[]> => {
      const rest = { progress, timeoutMs: endMs - performance.now() };
      await waitUntil(rest, { subject, failure, look: () => look(connection) });
      return [];
    };
    const connect = (): Promise<readonly string[]> => withConnection(endpoint, watch);
    await waitUntil({ progress, timeoutMs }, { subject, failure, look: connect, pollMs: RECONNECT_MS });
    return mustExist(last, 'the state of a healthy cluster');
  }

  /** Empty without autolock. */
  readUnlockKey(): Promise<string> {
    return withConnection(this.#options.endpoint, unlockKeyOf);
  }

  /** Unlocks a manager that has just been restarted, and waits until it answers. */
  unlock(target: Target, key: string): Promise<void> {
    return waitUntil(this.#options, {
      subject: target.name,
      look: async () => ((await this.#unlockIfLocked(target, key)) ? [] : ['Its manager does not answer.']),
      failure: (missing) => new CliError('failed', `The manager on ${target.name} was not unlocked:\n${missing}`),
    });
  }

  /** An earlier run may have ended between a manager's restart and its unlocking. */
  async #unlockStragglers(connection: Connection, { nodes }: ClusterHealth): Promise<void> {
    const silent = nodes.filter(({ manager }) => manager !== undefined && manager.reachability !== 'reachable');
    const key = silent.length === 0 ? '' : await unlockKeyOf(connection);
    if (key === '') return;
    for (const target of this.#targets) {
      if (silent.some(({ id }) => id === target.node.id)) await this.#unlockIfLocked(target, key);
    }
  }

  /** Returns whether the manager answers. */
  async #unlockIfLocked({ name, machine }: Target, key: string): Promise<boolean> {
    const { isLocked, hasManager } = await machine.readFacts();
    if (isLocked) {
      this.#options.progress.note(`${name}: unlocking the manager`);
      await machine.unlock(key);
    }
    return hasManager;
  }
}

async function unlockKeyOf({ control }: Connection): Promise<string> {
  return (await control.getUnlockKey({}, READ)).unlockKey;
}
