// A backend's update is compared with what its front answered before it. A slow rollout, or a canary that is promoted
// late, needs those answers for longer than the leader keeps any others.
import type { Service, UpdateStatus } from '@skep/contracts';
import { formerVersions } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { type Chain, chainsOf } from './backends.ts';
import { isUpdating } from './find-wait.ts';

/** The span of the old version's last answers from which the usual rate of requests is taken. */
export const BASELINE_MS = 60_000;

/** A span of a routed service's answers. */
export interface Baseline {
  readonly serviceId: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The answers that unfinished updates may still be compared with. */
export function listBaselines(view: StoreView): readonly Baseline[] {
  const baselinesOf = (service: Service, chain: Chain): readonly Baseline[] => {
    const changed = [service, ...concurrentWith(service, chain)];
    if (changed.every(({ id }) => id === chain.front.id)) return [];
    const toMs = firstTaskAtMs(view, changed);
    return [{ serviceId: chain.front.id, fromMs: toMs - BASELINE_MS, toMs }];
  };
  return view
    .list('service')
    .filter(({ updateStatus }) => isOpen(updateStatus))
    .flatMap((service) => chainsOf(view, service).flatMap((chain) => baselinesOf(service, chain)));
}

/** The chain's other services that have been updating at some time since this one began to. */
export function concurrentWith(service: Service, { front, backends }: Chain): readonly Service[] {
  const startedAtMs = service.updateStatus?.startedAtMs ?? 0;
  return [front, ...backends].filter(
    ({ id, updateStatus }) =>
      id !== service.id && (isUpdating(updateStatus) || (updateStatus?.completedAtMs ?? 0) > startedAtMs),
  );
}

/**
 * The spec versions of the canaries that the current one has replaced before their promotion. The last good version
 * has served beside them, so their errors must not make it look broken.
 */
export function replacedCanariesOf(service: Service): readonly number[] {
  const versions = new Set<number>();
  for (const { spec, specVersion, updateStatus: status } of formerVersions(service)) {
    if (specVersion === service.specVersion || versions.has(specVersion)) continue;
    if (!isOpen(status) || status?.promoted === true || !spec.update?.canary) break;
    versions.add(specVersion);
  }
  return [...versions];
}

/** When the first task of their current specs, or of the canaries before those, was created. Infinity without one. */
export function firstTaskAtMs(view: StoreView, services: readonly Service[]): number {
  return services
    .flatMap((service) => {
      const versions = [service.specVersion, ...replacedCanariesOf(service)];
      return view.tasksOfService(service.id).filter(({ specVersion }) => versions.includes(specVersion));
    })
    .reduce((firstMs, { meta }) => Math.min(firstMs, meta.createdAtMs), Infinity);
}

function isOpen(status: UpdateStatus | undefined): boolean {
  return status?.state === 'updating' || status?.state === 'canary' || status?.state === 'paused';
}
