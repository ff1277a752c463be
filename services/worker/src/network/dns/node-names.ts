import { networkInterfaces } from 'node:os';
import type { IprouteHost } from '@skep/adapter-iproute';
import type { ReservedRanges } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import { NETWORK_AGENT_DEFAULTS } from '../model/defaults.ts';
import { ContainerNames } from './container-names.ts';
import { nameAddressesOf } from '../model/gateways.ts';
import { LocalContainers } from '../model/local-containers.ts';
import { findStateProblems } from '../model/network-state-check.ts';
import { type SavedNetworkState, StateFile } from '../model/state-file.ts';

export interface NodeNamesDependencies {
  readonly host: Pick<IprouteHost, 'networkNamespace'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Restores DNS for containers from the saved network state when the worker starts. DNS is what containers miss first
 * while the worker is down, so this has few imports and runs before the rest of the worker is loaded. The network agent
 * then takes over its components.
 */
export class NodeNames {
  readonly containers: LocalContainers;
  readonly server: ContainerNames;
  readonly file: StateFile<SavedNetworkState>;
  readonly ranges: ReservedRanges;
  private readonly host: NodeNamesDependencies['host'];
  private readonly logger: Logger;
  private resuming: Promise<SavedNetworkState | undefined> | undefined;

  /** `directory` is where the worker keeps its state. */
  constructor(dependencies: NodeNamesDependencies, directory: string, ranges = NETWORK_AGENT_DEFAULTS.ranges) {
    const { clock, logger } = dependencies;
    this.ranges = ranges;
    this.host = dependencies.host;
    this.logger = logger;
    this.containers = new LocalContainers(clock);
    this.server = new ContainerNames({ containers: this.containers, clock, logger }, this.ranges);
    this.file = new StateFile(`${directory}/network-state.json`);
  }

  /** Starts serving DNS from the saved state, and returns it, or undefined if there is none. Idempotent. */
  resume(): Promise<SavedNetworkState | undefined> {
    this.resuming ??= this.load();
    return this.resuming;
  }

  private async load(): Promise<SavedNetworkState | undefined> {
    const saved = await this.file.load();
    if (saved === undefined) return undefined;
    const { state, tasks, containers = [] } = saved;
    const problems = findStateProblems(state);
    if (problems.length > 0) {
      this.logger.error('network.state-refused', { version: state.version, problems });
      return undefined;
    }
    for (const naming of tasks) this.server.addNaming(naming);
    this.server.setState(state);
    await this.containers.recall(containers, this.host);
    const present = new Set(Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address)));
    await this.server.listenOn(nameAddressesOf(state, this.ranges).filter((address) => present.has(address)));
    this.logger.debug('network.names-resumed', { containers: this.containers.running().length });
    return saved;
  }
}
