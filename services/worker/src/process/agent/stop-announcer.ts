import type { NodeDirectives, PlannedStop } from '@skep/contracts';
import type { Clock, Logger } from '@skep/ports';
import type { ProxyDriver } from '../../network/routing/proxy-driver.ts';
import type { SessionLoop } from '../../cluster/session/session-loop.ts';

/** How long the leader may take to confirm. */
export const CONFIRMATION_WAIT_MS = 3_000;
/** How long a machine's shutdown is delayed for its tasks to leave load balancing and stop. */
export const SHUTDOWN_WAIT_MS = 8_000;
/** How long a proxy serves at a shutdown while it fails health checks: three checks 2 s apart, and time to spare. */
export const BALANCER_NOTICE_MS = 8_000;
const CHECK_PERIOD_MS = 20;

export interface StopAnnouncerDependencies {
  readonly session: Pick<SessionLoop, 'isRegistered' | 'announce'>;
  readonly hasRunningTasks: () => boolean;
  readonly proxy?: Pick<ProxyDriver, 'noteShutdown'> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Tells the leader that the worker is about to exit, so that it does not take the silence for a failure. */
export class StopAnnouncer {
  private readonly parts: StopAnnouncerDependencies;
  private confirmed: PlannedStop | undefined;

  constructor(parts: StopAnnouncerDependencies) {
    this.parts = parts;
  }

  follow({ plannedStop }: NodeDirectives): void {
    this.confirmed = plannedStop;
  }

  /** Resolves when the worker may exit. It must keep running until then. */
  async announce(stop: PlannedStop, signal: AbortSignal): Promise<void> {
    const { proxy, clock } = this.parts;
    const mayHaveBalancer = stop === 'machine' && proxy?.noteShutdown() === true;
    await Promise.all([this.tellLeader(stop, signal), mayHaveBalancer && clock.sleep(BALANCER_NOTICE_MS, signal)]);
  }

  private async tellLeader(stop: PlannedStop, signal: AbortSignal): Promise<void> {
    const { session, hasRunningTasks, logger } = this.parts;
    const canAsk = session.isRegistered;
    if (canAsk) session.announce(stop);
    if (!canAsk || !(await this.waitFor(() => this.confirmed === stop, CONFIRMATION_WAIT_MS, signal))) {
      logger.warn('stop-not-announced', { stop, reason: canAsk ? 'the leader did not confirm' : 'no session' });
      return;
    }
    logger.info('stop-announced', { stop });
    if (stop === 'machine') await this.waitFor(() => !hasRunningTasks(), SHUTDOWN_WAIT_MS, signal);
  }

  private async waitFor(isDone: () => boolean, limitMs: number, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.parts;
    const endMs = clock.monotonicMs() + limitMs;
    while (!isDone() && !signal.aborted && clock.monotonicMs() < endMs) await clock.sleep(CHECK_PERIOD_MS, signal);
    return isDone();
  }
}
