import type { ControlMethods, Service } from '@skep/contracts';
import { isJob, resolveReplicas } from '@skep/objects';
import { hasCompleted, hasFailed, isOneShot, startRun, withRerun } from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { redactService } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { resolveService } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';
import { refuseOneOff } from './service-draft.ts';

/** Handles operators' requests to run a job or a one-shot service. The orchestrator starts all other runs. */
export function jobHandlers(
  access: StoreAccess,
  { clock }: ControlDependencies,
): RpcHandlers<Pick<ControlMethods, 'runJob'>> {
  return {
    runJob: ({ reference }, context) => access.write(context, (view) => planRun(view, reference, clock.wallTimeMs())),
  };
}

function planRun(
  view: StoreView,
  reference: string,
  nowMs: number,
): WritePlan<{ service: Service; iteration: number }> {
  const service = resolveService(view, reference);
  refuseOneOff(service.spec);
  const after = isJob(service.spec.mode) ? withNewRun(service, nowMs) : withOneShotRun(view, service, nowMs);
  return {
    kind: 'change',
    change: updateOf('service', after),
    result: (commit) => ({
      service: redactService(objectIn(commit, 'service', service.id)),
      iteration: after.jobStatus?.iteration ?? after.specVersion,
    }),
  };
}

function withNewRun(job: Service, nowMs: number): Service {
  const started = startRun(job, { kind: 'request' }, nowMs);
  if (started.kind === 'started') return { ...job, jobStatus: started.status };
  throw new RpcError('failed-precondition', `Cannot run job ${job.spec.annotations.name} now: ${started.reason}.`);
}

function withOneShotRun(view: StoreView, service: Service, nowMs: number): Service {
  const { name } = service.spec.annotations;
  const refusal = (reason: string): RpcError =>
    new RpcError('failed-precondition', `Cannot run service ${name}: ${reason}.`);
  const force = `"swarmctl service update --force ${name}"`;
  if (!isOneShot(service)) throw refusal(`it is neither a job nor a one-shot service. To restart it, run ${force}`);
  if (resolveReplicas(service.spec.mode) === 0)
    throw refusal(`it has no replicas. Run "swarmctl service scale ${name}=1"`);
  if (!hasCompleted(view, service) && !hasFailed(view, service)) {
    throw refusal(`it has not finished. Wait for it, or interrupt and restart it with ${force}`);
  }
  return withRerun(service, nowMs);
}
