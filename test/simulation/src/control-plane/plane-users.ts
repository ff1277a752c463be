import type { SeededRandom } from '@skep/base';
import type { Service } from '@skep/contracts';
import { isJob } from '@skep/objects';
import { steerUpdate, withSpec } from '@skep/orchestration';
import { drawReplicas, drawService } from './plane-draws.ts';
import type { SimLog } from './sim-log.ts';
import { BROKEN_IMAGES, isBroken } from './sim-image.ts';

const WISHES = ['scale', 'scale', 'update', 'break', 'create', 'remove'] as const;
const SERVICES_MAX = 5;

/** Those who have services run: they create, scale, update and remove them, at times to an image that does not work. */
export class PlaneUsers {
  private readonly random: SeededRandom;
  private readonly log: SimLog;
  private readonly nowMs: () => number;
  private readonly mark: (what: string, detail: string) => void;
  private serviceCount = 0;
  private imageCount = 0;

  /** `nowMs` is wall time. */
  constructor(parts: {
    readonly random: SeededRandom;
    readonly log: SimLog;
    readonly nowMs: () => number;
    readonly mark: (what: string, detail: string) => void;
  }) {
    this.random = parts.random;
    this.log = parts.log;
    this.nowMs = parts.nowMs;
    this.mark = parts.mark;
  }

  createService(): void {
    const object = drawService(this.random, this.serviceCount, this.log.store.list('service'));
    this.serviceCount += 1;
    this.log.write({ action: 'create', kind: 'service', object });
    this.mark('create', object.id);
  }

  /** Asks for something else. */
  wish(): void {
    const wish = this.random.pick(WISHES);
    const services = this.log.store.list('service');
    if (wish === 'create' || services.length === 0) {
      if (services.length < SERVICES_MAX) this.createService();
      return;
    }
    const service = this.random.pick(services);
    this.mark(wish, service.id);
    switch (wish) {
      case 'scale':
        this.scale(service);
        return;
      case 'update':
        this.update(service, this.nextImage());
        return;
      case 'break':
        this.update(service, this.random.pick(BROKEN_IMAGES));
        return;
      case 'remove':
        this.log.write({ action: 'remove', kind: 'service', id: service.id });
    }
  }

  /** Sees to what the cluster leaves to its users: updates that are paused, and images that do not work. */
  lookAfter(): void {
    for (const service of this.log.store.list('service')) {
      const { spec, updateStatus } = service;
      if (this.waitsInVain(service)) {
        const { dependsOn: _, ...rest } = spec;
        this.write({ ...service, spec: rest });
        continue;
      }
      const state = updateStatus?.state;
      const isUnderWay = state === 'updating' || state === 'rollback-started';
      // The cluster itself has to see that it does not work, and to stop or go back, where it is told to.
      const isLeftToIt = isUnderWay && spec.update?.failureAction !== 'continue' && !isJob(spec.mode);
      if (isBroken(spec.task)) {
        if (!isLeftToIt) this.update(service, this.nextImage());
      } else if (state === 'paused' || state === 'rollback-paused') {
        const verdict = steerUpdate(service, 'resume', this.nowMs());
        if (verdict.kind === 'steered') this.write(verdict.service);
      }
    }
  }

  /** One that no node has yet. */
  private nextImage(): string {
    this.imageCount += 1;
    return `nginx:${this.imageCount}`;
  }

  /** For a service that was removed. */
  private waitsInVain({ spec }: Service): boolean {
    const names = spec.dependsOn?.services.map(({ service }) => service) ?? [];
    return names.some((name) => this.log.store.byName('service', name) === undefined);
  }

  private scale(service: Service): void {
    const { spec } = service;
    if (spec.mode.kind !== 'replicated' || spec.autoscale !== undefined) return;
    const hasOneVolume = spec.task.container.mounts[0]?.source === 'data';
    const replicas = hasOneVolume ? this.random.pick([0, 1, 1]) : drawReplicas(this.random);
    const mode = { kind: 'replicated', replicas } as const;
    this.write(withSpec(service, { ...spec, mode }, { now: this.nowMs() }));
  }

  private update(service: Service, image: string): void {
    const { spec } = service;
    const container = { ...spec.task.container, image };
    const task = { ...spec.task, container, forceUpdate: spec.task.forceUpdate + 1 };
    this.write(withSpec(service, { ...spec, task }, { now: this.nowMs() }));
  }

  private write(service: Service): void {
    this.log.write({ action: 'update', kind: 'service', object: service });
  }
}
