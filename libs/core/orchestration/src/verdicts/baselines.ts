// A backend's update is compared with what its front answered before it. A slow rollout, or a canary that is promoted
// late, needs those answers for longer than the leader keeps any others.
import type { Service } from '@skep/contracts';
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
export function listBaselines(view: StoreView, nowMs: number): readonly Baseline[] {
  const isOpen = ({ updateStatus }: Service): boolean =>
    updateStatus?.state === 'updating' || updateStatus?.state === 'canary' || updateStatus?.state === 'paused';
  const baselinesOf = (service: Service, chain: Chain): readonly Baseline[] => {
    const changed = [service, ...concurrentWith(service, chain)];
    if (changed.every(({ id }) => id === chain.front.id)) return [];
    const toMs = firstTaskAtMs(view, changed);
    return [{ serviceId: chain.front.id, fromMs: toMs - BASELINE_MS, toMs }];
  };
  return view
    .list('service')
    .filter(isOpen)
    .flatMap((service) => chainsOf(view, service, nowMs).flatMap((chain) => baselinesOf(service, chain)));
}

/** The chain's other services that have been updating at some time since this one began to. */
export function concurrentWith(service: Service, { front, backends }: Chain): readonly Service[] {
  const startedAtMs = service.updateStatus?.startedAtMs ?? 0;
  return [front, ...backends].filter(
    ({ id, updateStatus }) =>
      id !== service.id && (isUpdating(updateStatus) || (updateStatus?.completedAtMs ?? 0) > startedAtMs),
  );
}

/** When the first task of their current specs was created. Infinity without one. */
export function firstTaskAtMs(view: StoreView, services: readonly Service[]): number {
  return services
    .flatMap(({ id, specVersion }) => view.tasksOfService(id).filter((task) => task.specVersion === specVersion))
    .reduce((firstMs, { meta }) => Math.min(firstMs, meta.createdAtMs), Infinity);
}
