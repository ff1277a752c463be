import type { ReleasedService, Service } from '@skep/contracts';
import { historyOf, judgeRelease, type ReleaseVerdict, toReleasedService } from '@skep/orchestration';
import { nameOf } from '../../state/revision-content.ts';
import { hasUndoneUpdate, type RevisionHistory, shortened } from './revision-history.ts';
import { fail } from './rollbacks.ts';
import type { RouteChecks } from './route-checks.ts';

/** Decides a stack's newest revision, once that has been applied. */
export class ReleaseJudge {
  readonly history: RevisionHistory;
  private readonly routeChecks: RouteChecks | undefined;

  constructor(history: RevisionHistory, routeChecks?: RouteChecks) {
    this.history = history;
    this.routeChecks = routeChecks;
  }

  judge(timeoutMs: number): ReleaseVerdict {
    const { view, newest, services, nowMs, timeline, retiring } = this.history;
    const appliedAtMs = newest?.meta.createdAtMs ?? nowMs;
    // A revision with too many services does not store what it wrote, except that a rollback has since replaced it.
    const asWritten = (service: Service): ReleasedService => {
      const { rolledBackTo, sinceAtMs } = historyOf(service);
      const isUndone = newest?.cause === 'deploy' && rolledBackTo !== undefined && sinceAtMs > appliedAtMs;
      return { ...toReleasedService(service), specVersion: service.specVersion - Number(isUndone) };
    };
    const release = newest?.watch?.release ?? {
      services: services.map(asWritten),
      appliedAtMs,
      prunes: false,
    };
    const fixed = retiring.find((one) => historyOf(one).sinceAtMs > release.appliedAtMs && !hasUndoneUpdate(one));
    if (fixed !== undefined) return { verdict: 'superseded', error: `Service ${nameOf(fixed)} was changed meanwhile.` };
    const verdict = judgeRelease(view, release, services, { nowMs, timeoutMs, timeline });
    return this.routeChecks?.judge(this.history, verdict) ?? verdict;
  }

  conclude({ verdict, error, suspectTaskId, failedPaths, staysDeployed }: ReleaseVerdict): void {
    const { history } = this;
    if (verdict === 'succeeded') history.succeed();
    else if (verdict === 'superseded') history.supersede(error);
    else if (verdict === 'failed') {
      if (suspectTaskId !== undefined && history.newest?.watch?.release) history.change(() => ({ suspectTaskId }));
      if (failedPaths !== undefined) history.change(() => ({ failedPaths }));
      if (staysDeployed === true) history.end({ state: 'failed', error: shortened(error) });
      else fail(history, error);
    }
  }
}
