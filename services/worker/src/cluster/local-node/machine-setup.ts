import { messageOf } from '@skep/base';
import type { JoinResponse, NodeRole } from '@skep/contracts';
import { type Clock, type ContainerEngine, RpcError, timeoutSignal } from '@skep/ports';
import { LISTEN_TIMEOUT_MS, type LocalManager, untilListening } from '../manager-process/local-manager.ts';
import type { ManagerControl } from '../manager-process/manager-control.ts';

const ENGINE_TIMEOUT_MS = 15_000;

export interface MachineSetupDependencies {
  readonly control: Pick<ManagerControl, 'isGiven' | 'start' | 'stop'>;
  readonly manager: Pick<LocalManager, 'answers' | 'socketPath'>;
  readonly engine: Pick<ContainerEngine, 'describe'>;
  readonly clock: Clock;
  /** Aborts when the process stops. A caller that hangs up does not interrupt the set-up. */
  readonly signal: AbortSignal;
}

/** Prepares the machine for its first role in a cluster. RoleController handles later changes of role. */
export class MachineSetup {
  private readonly parts: MachineSetupDependencies;

  constructor(parts: MachineSetupDependencies) {
    this.parts = parts;
  }

  /** Starts the manager process and waits until it listens. Rejects with RpcError. */
  async startManager(): Promise<void> {
    const { control, manager, clock, signal } = this.parts;
    if (!control.isGiven) {
      throw new RpcError('unimplemented', 'This worker has no --manager-process setting. Start skep-manager yourself.');
    }
    try {
      await control.start(signal);
      await untilListening(manager, { clock, timeoutMs: LISTEN_TIMEOUT_MS, signal });
    } catch (cause) {
      const remedy = 'Check its log ("journalctl -u skep-manager" under systemd).';
      throw new RpcError('unavailable', `The manager process did not start: ${reasonOf(cause)}. ${remedy}`, { cause });
    }
  }

  /**
   * Starts or stops the manager process to match the role, and checks the engine. The machine has already joined, so
   * problems are returned as warnings. Without a token, the identity came from a manager process that is running.
   */
  async afterJoin(role: NodeRole, hadToken: boolean): Promise<Pick<JoinResponse, 'warnings' | 'managerFailed'>> {
    const steps = [this.checkEngine()];
    if (this.parts.control.isGiven && role === 'worker') steps.push(this.stopIdleManager());
    const startsManager = this.parts.control.isGiven && role === 'manager' && hadToken;
    if (startsManager) steps.push(this.startManager());
    const results = await Promise.allSettled(steps);
    const warnings = results.flatMap((result) => (result.status === 'rejected' ? [`${reasonOf(result.reason)}.`] : []));
    return startsManager && results.at(-1)?.status === 'rejected' ? { warnings, managerFailed: true } : { warnings };
  }

  private async stopIdleManager(): Promise<void> {
    const { control, manager, signal } = this.parts;
    try {
      if (await manager.answers(signal)) await control.stop(signal);
    } catch (cause) {
      throw new Error(`The idle manager process did not stop: ${reasonOf(cause)}. Stop it yourself.`, { cause });
    }
  }

  private async checkEngine(): Promise<void> {
    const { engine, signal } = this.parts;
    try {
      await engine.describe(AbortSignal.any([signal, timeoutSignal(ENGINE_TIMEOUT_MS)]));
    } catch (cause) {
      throw new Error(
        `This node cannot run tasks, because its Docker Engine is unusable: ${reasonOf(cause)}. ` +
          'Start Docker Engine 20.10 or newer, or set SKEP_DOCKER_SOCKET for the worker.',
        { cause },
      );
    }
  }
}

/** An error's message without its final period. */
function reasonOf(error: unknown): string {
  return messageOf(error).replace(/\.$/, '');
}
