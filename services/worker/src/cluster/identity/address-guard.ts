import { isIPv4 } from 'node:net';
import type { InterfaceAddress, NodeSettings, StateDirectory } from '@skep/adapter-state-dir';
import { deepEqual } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import { hostOf, portOf } from '../../network/host/advertise-address.ts';

const CHECK_PERIOD_MS = 2_000;
const LOOPBACK = '127.0.0.1';
const SET_ADDRESS = '"swarmctl set-address ADDRESS" on the node';

/** Where a node is on the network. */
export interface NodeAddress {
  /** The address by which other nodes know it. */
  readonly advertised: string;
  /** The address on one of its interfaces. It differs behind a NAT. */
  readonly local: string;
  /** Why other nodes cannot reach it, with the remedy. */
  readonly problem?: string;
  /** It runs tasks despite the problem. Its tunnels start at the loopback address, so they reach no other network. */
  readonly runsAlone?: true;
}

export interface AddressGuardDependencies {
  readonly state: Pick<StateDirectory, 'followAddress'>;
  /** The worker's --advertise-address; empty without it. */
  readonly fixedAddress: string;
  /** The addresses of the interfaces that are up. */
  readonly localAddresses: () => readonly InterfaceAddress[];
  /** Whether any interface has the address, even one without a carrier. Slower than `localAddresses`. */
  readonly isConfigured: (address: string, signal: AbortSignal) => Promise<boolean>;
  /** `sourceTowards` rejects if there is no route, and `lookUp` if the name is unknown. */
  readonly sourceTowards: (address: string) => Promise<string>;
  readonly lookUp: (name: string, signal: AbortSignal) => Promise<string>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Finds the node's address, and notices when it changes. */
export class AddressGuard {
  /** The node's settings, as last read from the state directory. */
  settings: NodeSettings;
  private readonly parts: AddressGuardDependencies;

  constructor(parts: AddressGuardDependencies, settings: NodeSettings) {
    this.parts = parts;
    this.settings = settings;
  }

  /** Finds the current address. Never rejects: if the search fails, for example without a route, returns `known`. */
  async locate(signal: AbortSignal, known?: NodeAddress): Promise<NodeAddress> {
    const { state, localAddresses, fixedAddress, logger } = this.parts;
    let local: readonly InterfaceAddress[] | undefined;
    try {
      local = localAddresses();
      this.settings = (await state.followAddress(local)) ?? this.settings;
    } catch (error) {
      logger.warn('address-not-checked', { error: String(error) });
    }
    try {
      return await this.find(local ?? localAddresses(), signal);
    } catch (error) {
      const host = fixedAddress || hostOf(this.settings.advertiseAddress);
      const problem = `The node cannot find its address ${host} (${String(error)}). Check its routes and its DNS.`;
      return known ?? unreachable(host, problem);
    }
  }

  /**
   * Resolves with the new address once it changes, or with `current` when the signal aborts. A problem must show in two
   * checks in a row, so that a brief gap, as in a DHCP renewal, is ignored.
   */
  async untilChanged(current: NodeAddress, signal: AbortSignal): Promise<NodeAddress> {
    let previous = current;
    for (;;) {
      await this.parts.clock.sleep(CHECK_PERIOD_MS, signal);
      if (signal.aborted) return current;
      const next = await this.locate(signal, current);
      const isCertain = next.problem === undefined || deepEqual(next, previous);
      if (isCertain && !deepEqual(next, current)) return next;
      previous = next;
    }
  }

  private async find(local: readonly InterfaceAddress[], signal: AbortSignal): Promise<NodeAddress> {
    const { fixedAddress, isConfigured, sourceTowards, lookUp } = this.parts;
    const { role, advertiseAddress, managerAddresses, isAddressTranslated = false } = this.settings;
    const manager = managerAddresses.find((address) => address !== advertiseAddress) ?? advertiseAddress;
    const host = fixedAddress || hostOf(advertiseAddress) || (await sourceTowards(manager));
    const isName = !isIPv4(host);
    const advertised = isName ? await lookUp(host, signal) : host;
    const isLoopback = advertised.startsWith('127.');
    // Debian lists a machine's own name under 127.0.1.1.
    if (isLoopback && isName && host !== 'localhost') {
      return unreachable(host, `On this node, its advertised name ${host} means ${advertised}. Run ${SET_ADDRESS}.`);
    }
    const direct = { advertised, local: advertised };
    if (isLoopback || local.some(({ address }) => address === advertised)) return direct;
    if (isAddressTranslated || isName) return { advertised, local: await sourceTowards(manager) };
    if (await isConfigured(advertised, signal)) return direct;
    const flag = fixedAddress === '' ? '' : "change the worker's --advertise-address, or remove it and ";
    const remedy = `Restore the address, or ${flag}run ${SET_ADDRESS}.`;
    const problem = `No interface of this node has its advertised address, ${advertised}. ${remedy}`;
    // No other node can reach the only manager now, so tasks run here or nowhere.
    const isOnlyManager = role === 'manager' && manager === advertiseAddress;
    return isOnlyManager ? { advertised, local: LOOPBACK, problem, runsAlone: true } : unreachable(advertised, problem);
  }
}

/**
 * The address at which to dial a manager. The node's own manager is dialled locally if the node has lost its address or
 * is behind a NAT, since many NATs do not let a machine reach its own public address.
 */
export function toDialAddress(managerAddress: string, settings: NodeSettings, node: NodeAddress): string {
  const local = node.problem === undefined ? node.local : LOOPBACK;
  if (managerAddress !== settings.advertiseAddress || local === node.advertised) return managerAddress;
  const listenHost = hostOf(settings.listenAddress);
  const host = ['', '0.0.0.0', '[::]'].includes(listenHost) ? local : listenHost;
  return `${host}:${portOf(settings.listenAddress)}`;
}

/**
 * Adds this node's own manager to the leader's list of managers. A leader whose address has just changed may still list
 * the old one, and its own worker could then not reconnect.
 */
export function withOwnManager(listed: readonly string[], { role, advertiseAddress }: NodeSettings): readonly string[] {
  return role !== 'manager' || listed.includes(advertiseAddress) ? listed : [...listed, advertiseAddress];
}

function unreachable(address: string, problem: string): NodeAddress {
  return { advertised: address, local: address, problem };
}
