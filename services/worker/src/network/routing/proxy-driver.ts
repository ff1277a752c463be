import type { RoutingCredentials } from '@skep/assignments';
import { AssertionError, messageOf } from '@skep/base';
import type { NetworkState, ProxyAcknowledgement, ProxyDescription } from '@skep/contracts';
import { deepEqual } from '@skep/objects';
import type { Clock, Logger } from '@skep/ports';
import type { NodeProxy, ProxyCredentials, ProxyPlan } from '../../proxy/proxy-plan.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import { NetworkAgentError } from '../model/network-agent-error.ts';
import { planProxy, toProxyCredentials } from './served-routes.ts';
import type { RoutingInput } from './routing-input.ts';

/** How often the proxy is asked whether its draining tasks have finished their requests. */
export const DRAIN_CHECK_MS = 100;
/** How often the proxy is called again after it has thrown. It retries its own failures without that. */
export const RETRY_MS = 2_000;
/** The contract's limit. */
const DRAINING_TASKS_MAX = 10_000;

export interface ProxyDriverDependencies {
  readonly proxy: NodeProxy;
  /** Undefined until there is a state. */
  readonly input: () => RoutingInput | undefined;
  /** The state that a restarted worker would begin with. */
  readonly saved: () => NetworkState | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Makes the node's proxy follow the newest state, and acknowledges that with the tasks that are still draining. It has
 * a loop of its own, so that the proxy and the kernel's passes never wait for each other.
 */
export class ProxyDriver {
  private readonly parts: ProxyDriverDependencies;
  private readonly changed: WakeSignal;
  private credentials: { readonly sent: RoutingCredentials; readonly planned: ProxyCredentials } | undefined;
  private applied: { readonly plan: ProxyPlan | undefined } | undefined;
  private failure: string | undefined;
  private isShuttingDown = false;
  /** Whether a plan has been applied since the draining tasks were last looked up. */
  private mayHaveNewDraining = false;
  private acknowledged: ProxyAcknowledgement | undefined;
  private acknowledge: (acknowledgement: ProxyAcknowledgement) => void = () => {};
  private describe: () => void = () => {};

  constructor(parts: ProxyDriverDependencies) {
    this.parts = parts;
    this.changed = new WakeSignal(parts.clock);
  }

  /** Why the proxy does not serve the current routes. Undefined if it does, or need not run. */
  get problem(): string | undefined {
    return this.parts.proxy.problem ?? this.failure;
  }

  /** What the node reports about its proxy. */
  get description(): ProxyDescription {
    return { problem: this.problem ?? '', ...(this.applied?.plan && { serving: true }) };
  }

  /** The listener is called when the proxy starts or stops serving. */
  onDescription(listener: () => void): void {
    this.describe = listener;
  }

  onAcknowledge(listener: (acknowledgement: ProxyAcknowledgement) => void): void {
    this.acknowledge = listener;
  }

  takeCredentials(sent: RoutingCredentials): void {
    if (sent !== this.credentials?.sent) this.credentials = { sent, planned: toProxyCredentials(sent) };
  }

  /** Fails the health checks of load balancers for the rest of this process. Returns false if no proxy runs. */
  noteShutdown(): boolean {
    this.isShuttingDown = true;
    this.wake();
    return this.applied?.plan !== undefined;
  }

  /** Call this when the input may have changed. */
  wake(): void {
    this.changed.raise();
  }

  /** Runs until the signal aborts, and leaves the proxy running. */
  async run(signal: AbortSignal): Promise<void> {
    let input = this.parts.input();
    let plan = this.planOf(input);
    while (!signal.aborted) {
      const isWaiting = input !== undefined && (await this.follow(plan, input.state, signal));
      const pauseMs = plan === undefined && this.failure === undefined ? Number.POSITIVE_INFINITY : RETRY_MS;
      if (!(await this.changed.wait(isWaiting ? DRAIN_CHECK_MS : pauseMs, signal))) continue;
      input = this.parts.input();
      const next = this.planOf(input);
      if (!isSamePlan(plan, next)) plan = next;
    }
  }

  /** Stops the proxy and removes its keys, when the node leaves. */
  async stop(): Promise<void> {
    await this.parts.proxy.apply(undefined);
    const { problem } = this.parts.proxy;
    if (problem !== undefined) throw new NetworkAgentError('incomplete', `The proxy cannot be stopped: ${problem}`);
  }

  private planOf(input: RoutingInput | undefined): ProxyPlan | undefined {
    const plan = input && planProxy(input, this.credentials?.planned);
    return plan !== undefined && this.isShuttingDown ? { ...plan, isLeaving: true } : plan;
  }

  /** Returns whether it waits for draining tasks or for the disk. */
  private async follow(plan: ProxyPlan | undefined, state: NetworkState, signal: AbortSignal): Promise<boolean> {
    if (await this.apply(plan, signal)) this.mayHaveNewDraining = true;
    // An acknowledgement lets the leader stop the tasks that only earlier plans have.
    if (plan === undefined || signal.aborted || this.failure !== undefined || this.parts.proxy.isBehind) return false;
    const known = this.acknowledged?.drainingTaskIds ?? [];
    const drainingTaskIds = this.mayHaveNewDraining || known.length > 0 ? await this.findDraining() : known;
    this.mayHaveNewDraining = false;
    // A call that was aborted says nothing about requests.
    if (signal.aborted) return false;
    const isSaved = deepEqual(state.routing?.proxy?.maintenances, this.parts.saved()?.routing?.proxy?.maintenances);
    const acknowledgement = { version: state.version, drainingTaskIds, ...(!isSaved && { maintenanceUnsaved: true }) };
    if (!deepEqual(acknowledgement, this.acknowledged)) this.acknowledge(acknowledgement);
    this.acknowledged = acknowledgement;
    return drainingTaskIds.length > 0 || !isSaved;
  }

  /** Returns false if there was no need to. A failure is kept as the problem. */
  private async apply(plan: ProxyPlan | undefined, signal: AbortSignal): Promise<boolean> {
    const { proxy, logger } = this.parts;
    if (this.applied !== undefined && this.applied.plan === plan && this.failure === undefined) return false;
    try {
      await proxy.apply(plan);
      this.failure = undefined;
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      const failure = `The proxy cannot apply the current routes: ${messageOf(error)}`;
      if (failure !== this.failure && !signal.aborted) logger.warn('proxy.apply-failed', { error: messageOf(error) });
      this.failure = failure;
    }
    const wasServing = this.applied?.plan !== undefined;
    this.applied = { plan };
    if (wasServing !== (plan !== undefined)) this.describe();
    return true;
  }

  /** The tasks that still have requests in flight. Empty if the proxy cannot be asked, so that it delays no stop. */
  private async findDraining(): Promise<readonly string[]> {
    try {
      return [...(await this.parts.proxy.drainingBackends())].sort().slice(0, DRAINING_TASKS_MAX);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.parts.logger.debug('proxy.requests-unknown', { error: messageOf(error) });
      return [];
    }
  }
}

function isSamePlan(a: ProxyPlan | undefined, b: ProxyPlan | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.credentials === b.credentials && deepEqual({ ...a, credentials: null }, { ...b, credentials: null });
}
