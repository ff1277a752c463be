import type { DocumentTrace } from './document-path.ts';
import { toDurationMs } from './document-to-container.ts';
import type { ServiceDocument } from './service-document.ts';
import { present } from './values/parsed.ts';
import type { AutoscaleConfig } from '@skep/contracts';

/** The autoscaling that a document asks for, if it does. */
export function toAutoscale({ deploy }: ServiceDocument, trace: DocumentTrace): AutoscaleConfig | undefined {
  const given = deploy?.autoscale;
  if (given === undefined) return undefined;
  const path = ['deploy', 'autoscale'];
  if (deploy?.replicas !== undefined) {
    const remedy = 'Remove it, and set the initial count with deploy.autoscale.min.';
    trace.add(['deploy', 'replicas'], `"${deploy.replicas}" does not apply to an autoscaled service. ${remedy}`);
  }
  const { query, query_target: targetPerReplica } = given;
  if (query === undefined && targetPerReplica !== undefined) {
    trace.add(
      [...path, 'query_target'],
      `"${targetPerReplica}" has no effect without a query. Add deploy.autoscale.query.`,
    );
  }
  if (query !== undefined && targetPerReplica === undefined) {
    trace.add([...path, 'query'], 'a query requires a target value per replica. Add deploy.autoscale.query_target.');
  }
  return {
    maxReplicas: given.max,
    ...present('minReplicas', given.min),
    ...present('cpuPercent', given.cpu),
    ...present('memoryPercent', given.memory),
    ...present('query', query === undefined ? undefined : { query, targetPerReplica: targetPerReplica ?? 1 }),
    ...present('scaleUpCooldownMs', toDurationMs(given.up_cooldown, [...path, 'up_cooldown'], trace)),
    ...present('scaleDownCooldownMs', toDurationMs(given.down_cooldown, [...path, 'down_cooldown'], trace)),
    ...present('tolerancePercent', given.tolerance),
    ...present('periodMs', toDurationMs(given.period, [...path, 'period'], trace)),
  };
}
