import type { InterfaceAddress, NodeState, StateDirectory } from '@skep/adapter-state-dir';
import type { Clock, Logger } from '@skep/ports';
import { DEFAULT_PORT, hostOf } from './addresses.ts';
import { onPort, portOf } from './cluster-port.ts';

const CHECK_PERIOD_MS = 2_000;

export interface AddressGuardDependencies {
  readonly stateDirectory: Pick<StateDirectory, 'followAddress' | 'loadIdentity' | 'updateSettings'>;
  readonly localAddresses: () => readonly InterfaceAddress[];
  /** The host:port that the running manager announces; undefined while it takes no part in a cluster. */
  readonly announced: () => string | undefined;
  /** Starts the manager's part in the cluster again, with this identity. */
  readonly restart: (state: NodeState) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Keeps a manager at the node's stored address, which changes with its interface or by `swarmctl set-address`. */
export class AddressGuard {
  private readonly parts: AddressGuardDependencies;

  constructor(parts: AddressGuardDependencies) {
    this.parts = parts;
  }

  /** Rejects if a restart fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, announced, restart, logger } = this.parts;
    while (!signal.aborted) {
      await clock.sleep(CHECK_PERIOD_MS, signal);
      const from = announced();
      const moved = from === undefined ? undefined : await this.findMoved(from);
      if (moved === undefined || signal.aborted || announced() !== from) continue;
      logger.warn('address-changed', { from, to: moved.settings.advertiseAddress });
      await restart(moved);
    }
  }

  /** The node's identity, if it is a manager's at another address. */
  private async findMoved(from: string): Promise<NodeState | undefined> {
    const { stateDirectory, localAddresses, logger } = this.parts;
    try {
      const settings = await stateDirectory.followAddress(localAddresses());
      if (settings?.role !== 'manager' || settings.advertiseAddress === from) return undefined;
      // The worker writes the same file, and can undo the choice of a spare port if both write at once.
      if (settings.isPortAutomatic === true && settings.advertiseAddress === `${hostOf(from)}:${DEFAULT_PORT}`) {
        await stateDirectory.updateSettings(onPort(settings, portOf(from)));
        return undefined;
      }
      return await stateDirectory.loadIdentity();
    } catch (error) {
      logger.warn('address-not-checked', { error });
      return undefined;
    }
  }
}
