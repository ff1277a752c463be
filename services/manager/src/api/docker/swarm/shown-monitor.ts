// The Docker CLI reports success once the tasks have run for the spec's monitor period, even if the update goes on.
// It reads that period again and again, so it is shown a longer one while 5xx answers hold the update or roll it back.
import type { Service, ServiceSpec } from '@skep/contracts';
import { resolveUpdateConfig } from '@skep/objects';
import { ANSWERS_HOLD_MS_MAX, hasHoldCode } from '@skep/orchestration';

export function withShownMonitor(service: Service): Service {
  const { state, holdReason, failedPaths } = service.updateStatus ?? {};
  const isOpen = hasHoldCode('answers', holdReason) || (state === 'rollback-started' && failedPaths !== undefined);
  return isOpen
    ? { ...service, spec: withMonitor(service.spec, monitorOf(service.spec) + ANSWERS_HOLD_MS_MAX) }
    : service;
}

/** A client that sends back the period that it was shown does not change it. */
export function withStoredMonitor(sent: ServiceSpec, service: Service): ServiceSpec {
  const shown = withShownMonitor(service);
  return shown !== service && monitorOf(sent) === monitorOf(shown.spec)
    ? withMonitor(sent, monitorOf(service.spec))
    : sent;
}

function monitorOf({ update }: ServiceSpec): number {
  return resolveUpdateConfig(update).monitorMs;
}

function withMonitor(spec: ServiceSpec, monitorMs: number): ServiceSpec {
  return { ...spec, update: { ...resolveUpdateConfig(spec.update), monitorMs } };
}
