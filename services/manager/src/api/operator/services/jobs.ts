import type { ControlMethods, Service } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { startRun } from '@skep/orchestration';
import { RpcError, type RpcHandlers } from '@skep/ports';
import { type StoreView, updateOf } from '@skep/store';
import { redactService } from '../../../state/presentation.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import { resolveService } from '../../../state/references.ts';
import { objectIn, type StoreAccess, type WritePlan } from '../base/store-access.ts';

/** Runs of jobs that operators ask for; all others are the orchestrator's. */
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
  const { name } = service.spec.annotations;
  if (!isJob(service.spec.mode)) {
    throw new RpcError(
      'failed-precondition',
      `Cannot run service ${name}: its mode is ${service.spec.mode.kind}. ` +
        'Only a replicated-job or global-job can be run.',
    );
  }
  const started = startRun(service, { kind: 'request' }, nowMs);
  if (started.kind === 'refused') {
    throw new RpcError('failed-precondition', `Cannot run job ${name} now: ${started.reason}.`);
  }
  const { status } = started;
  const after: Service = { ...service, jobStatus: status };
  return {
    kind: 'change',
    change: updateOf('service', after),
    result: (commit) => ({
      service: redactService(objectIn(commit, 'service', service.id)),
      iteration: status.iteration,
    }),
  };
}
