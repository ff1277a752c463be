import { NodeCredentials } from '@skep/adapter-grpc';
import { IprouteHost, ProcessCommandRunner, ShellCommandRunner } from '@skep/adapter-iproute';
import type { NodeState } from '@skep/adapter-state-dir';
import { RunnableGroup, systemAddresses } from '@skep/adapter-system';
import { validityOf } from '@skep/adapter-x509';
import type { Runnable } from '@skep/ports';
import { AddressGuard, type AddressGuardDependencies, withOwnManager } from '../../cluster/identity/address-guard.ts';
import { ManagerList } from '../../cluster/session/manager-list.ts';
import type { NodeNames } from '../../network/dns/node-names.ts';
import { lookUpIpv4, sourceAddressTowards } from '../../network/host/advertise-address.ts';
import { createNodeComponents, type NodeComponents } from './node-components.ts';
import type { WorkerNodeDependencies, NodeContext } from './node-context.ts';

/**
 * Runs the components of a cluster member, and creates them again whenever the node's address changes. If one fails,
 * all stop. Containers and the kernel's network setup stay as they are.
 */
export class WorkerNode implements Runnable {
  readonly name = 'worker-node';
  private readonly parts: WorkerNodeDependencies;
  private readonly member: NodeState;
  private readonly managers: ManagerList;
  /** Kept across address changes, so that its shell processes are reused. */
  private readonly commands = new ShellCommandRunner();
  /** The DNS server that started with the process. Only the first network agent takes it over. */
  private names: NodeNames | undefined;
  /** Undefined until they have first been created. */
  private components: NodeComponents | undefined;

  constructor(parts: WorkerNodeDependencies, member: NodeState, names?: NodeNames) {
    const { nodeId } = member.settings;
    this.parts = { ...parts, logger: parts.logger.child({ nodeId }) };
    this.member = member;
    this.names = names;
    this.managers = new ManagerList(member.settings.managerAddresses);
  }

  /** What is wrong with this node, one message each. */
  get problems(): readonly string[] {
    return this.components?.problems() ?? [];
  }

  get stops(): NodeComponents['stops'] | undefined {
    return this.components?.stops;
  }

  /** Sets the managers to contact from the next session attempt on. */
  setManagers(addresses: readonly string[]): void {
    this.managers.replace(addresses);
  }

  async run(signal: AbortSignal): Promise<void> {
    const credentials = new NodeCredentials(this.member.certificates);
    const guard = this.createAddressGuard();
    let address = await guard.locate(signal);
    while (!signal.aborted) {
      this.managers.replace(withOwnManager(guard.settings.managerAddresses, guard.settings));
      const over = new AbortController();
      const within = AbortSignal.any([signal, over.signal]);
      const changed = guard.untilChanged(address, within).finally(() => over.abort());
      const at = address;
      await this.runAt({ address, credentials, guard }, within).finally(() => over.abort());
      address = await changed;
      if (address === at) return;
      this.parts.logger.warn('address-changed', { from: at, to: address });
      this.names = undefined;
    }
  }

  private async runAt(
    place: Pick<NodeContext, 'address' | 'credentials' | 'guard'>,
    signal: AbortSignal,
  ): Promise<void> {
    const { metrics, logger } = this.parts;
    const { nodeId, clusterId, reservedRange } = this.member.settings;
    metrics.followHealth(
      () => validityOf(place.credentials.identity.certificatePem).untilMs,
      () => this.problems.length,
    );
    const context: NodeContext = {
      ...this.parts,
      ...place,
      nodeId,
      clusterId,
      reservedRange,
      managers: this.managers,
      onManagersChanged: (addresses) => this.rememberManagers(withOwnManager(addresses, place.guard.settings)),
      commands: this.commands,
      names: this.names,
    };
    this.components = await createNodeComponents(context, signal);
    const { runnables, advertiseAddress } = this.components;
    logger.info('worker-started', { advertiseAddress, managers: this.managers.all });
    await new RunnableGroup('worker', runnables, logger).run(signal);
  }

  private createAddressGuard(): AddressGuard {
    const { settings, state, clock, logger } = this.parts;
    const host = new IprouteHost(new ProcessCommandRunner());
    const parts: AddressGuardDependencies = {
      state,
      fixedAddress: settings.advertiseAddress,
      localAddresses: systemAddresses,
      isConfigured: async (address, signal) => (await host.addresses(signal)).some((one) => one.address === address),
      sourceTowards: sourceAddressTowards,
      lookUp: lookUpIpv4,
      clock,
      logger,
    };
    return new AddressGuard(parts, this.member.settings);
  }

  private rememberManagers(managerAddresses: readonly string[]): void {
    this.managers.replace(managerAddresses);
    this.parts.state.updateSettings({ managerAddresses }).catch((error: unknown) => {
      // Not fatal: the saved list is needed only at the next start, and a later session sends it again.
      this.parts.logger.error('managers-not-saved', { error: String(error) });
    });
  }
}
