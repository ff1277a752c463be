import { readJson, type StateDirectory, writeJson } from '@skep/adapter-state-dir';
import type { NodeRole } from '@skep/contracts';
import type { Clock, Logger, Runnable } from '@skep/ports';
import { retryDelayMs } from '@skep/task-machine';
import type { CertificateRenewal } from '../identity/certificate-renewal.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import { LISTEN_TIMEOUT_MS, type LocalManager, untilListening } from './local-manager.ts';
import type { ManagerControl } from './manager-control.ts';

/** The sleep while the node has its desired role. A change ends it early, so the length hardly matters. */
const IDLE_MS = 10 * 60_000;

export interface RoleControllerDependencies {
  readonly state: StateDirectory;
  readonly certificates: Pick<CertificateRenewal, 'takeRole'>;
  readonly control: Pick<ManagerControl, 'isGiven' | 'start' | 'stop'>;
  readonly manager: Pick<LocalManager, 'answers' | 'takeUp' | 'socketPath'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Brings this machine to its node's desired role. A promoted node gets a manager certificate and then starts its
 * manager process. A demoted node, which has already left the Raft group, stops the process and removes the certificate
 * and the log, in this order.
 * Until a change is complete, the machine counts as having neither role. A change that is interrupted or reversed
 * therefore runs every step of the desired role, while a manager that an operator has stopped stays stopped.
 */
export class RoleController implements Runnable {
  readonly name = 'role-keeper';
  private readonly parts: RoleControllerDependencies;
  private readonly file: string;
  private readonly news: WakeSignal;
  private wanted: NodeRole | undefined;

  constructor(parts: RoleControllerDependencies) {
    this.parts = parts;
    this.file = `${parts.state.workerPath}/role.json`;
    this.news = new WakeSignal(parts.clock);
  }

  /** Sets the node's desired role. Undefined, from managers that do not send one, changes nothing. */
  follow(role: NodeRole | undefined): void {
    if (role === undefined || role === this.wanted) return;
    this.wanted = role;
    this.news.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    let present = await this.load();
    let failures = 0;
    while (!signal.aborted) {
      const { wanted } = this;
      if (wanted === undefined || wanted === present) {
        await this.news.wait(IDLE_MS, signal);
        continue;
      }
      if (present !== undefined) await this.trySave({ role: present, isChanging: true });
      present = undefined;
      try {
        if (wanted === 'manager') await this.becomeManager(signal);
        else await this.becomeWorker(signal);
        await this.save({ role: wanted });
        present = wanted;
        failures = 0;
        this.parts.logger.info('role-changed', { role: wanted });
      } catch (error) {
        if (signal.aborted) return;
        failures += 1;
        const delayMs = retryDelayMs(failures);
        this.parts.logger.warn('role-not-changed', { role: wanted, failures, delayMs, error: String(error) });
        await this.news.wait(delayMs, signal);
      }
    }
  }

  private async becomeManager(signal: AbortSignal): Promise<void> {
    const { state, certificates, control, manager, clock } = this.parts;
    // The certificate comes first, because the manager process reads its role from it when it starts.
    await certificates.takeRole('manager', signal);
    await control.start(signal);
    await untilListening(manager, { clock, timeoutMs: control.isGiven ? LISTEN_TIMEOUT_MS : 0, signal });
    await manager.takeUp(signal);
    if ((await state.loadSettings())?.role !== 'manager') throw new Error('the manager process was still leaving');
  }

  private async becomeWorker(signal: AbortSignal): Promise<void> {
    const { state, certificates, control, manager } = this.parts;
    await control.stop(signal);
    if (!control.isGiven && (await manager.answers(signal))) {
      // A manager that keeps running replaces the certificate and removes its log itself. Wait for that, so that the
      // two processes do not write the same files at once.
      if ((await state.loadSettings())?.role === 'manager') throw new Error('the manager process has not left yet');
      await certificates.takeRole('worker', signal);
      return;
    }
    await certificates.takeRole('worker', signal);
    await state.removeLog();
  }

  /**
   * Undefined if a change was interrupted. Without a file the machine has the role that it joined with, and the join
   * has set up its processes.
   */
  private async load(): Promise<NodeRole | undefined> {
    const saved = await readJson(this.file, isSavedRole);
    if (saved !== undefined) return saved.isChanging === true ? undefined : saved.role;
    const role = (await this.parts.state.loadSettings())?.role ?? 'worker';
    await this.trySave({ role });
    return role;
  }

  /** A full disk must not keep the worker from starting, or from stopping its manager. */
  private async trySave(saved: SavedRole): Promise<void> {
    await this.save(saved).catch((error: unknown) =>
      this.parts.logger.warn('role-not-saved', { error: String(error) }),
    );
  }

  private async save(saved: SavedRole): Promise<void> {
    await writeJson(this.file, { format: 1, ...saved }, 0o600);
  }
}

interface SavedRole {
  readonly role: NodeRole;
  /** Set once the machine has begun to leave that role. */
  readonly isChanging?: true;
}

function isSavedRole(value: unknown): value is SavedRole {
  const role = typeof value === 'object' && value !== null ? (value as Partial<SavedRole>).role : undefined;
  return role === 'worker' || role === 'manager';
}
