import { Restic, volumeWatchers } from '@skep/manager/leadership';
import type { FakeRestic } from '@skep/manager/testing/fake-restic';
import type { SimScheduler } from '@skep/testing/simulation';
import { replaceMethod } from '../mutation-tools.ts';

class VirtualTimeout {
  readonly event: ReturnType<SimScheduler['schedule']>;

  constructor(event: VirtualTimeout['event']) {
    this.event = event;
  }
}

/**
 * Replaces what a leader reaches without a dependency: restic, the watcher of a backup's volumes, and the timers that
 * limit helper containers. Call it after `replaceGlobals`. Returns the way back.
 */
export function replaceOutside(scheduler: SimScheduler, repository: FakeRestic): () => void {
  const outer = { setTimeout, clearTimeout };
  Object.assign(globalThis, {
    setTimeout: (run: (...args: unknown[]) => void, delayMs: number, ...args: unknown[]) =>
      scheduler.isInEvent
        ? new VirtualTimeout(scheduler.schedule(delayMs, scheduler.current, () => run(...args)))
        : outer.setTimeout(run, delayMs, ...args),
    clearTimeout: (timer: VirtualTimeout | NodeJS.Timeout | undefined) => {
      if (timer instanceof VirtualTimeout) timer.event.run = undefined;
      else outer.clearTimeout(timer);
    },
  });
  const restoreRestic = replaceMethod(Restic.prototype, 'run', () => {
    return function run(this: Restic, call) {
      return repository.run(this, call);
    };
  });
  const restoreWatchers = replaceMethod(volumeWatchers, 'start', () => (run) => repository.watch(run));
  return () => {
    restoreWatchers();
    restoreRestic();
    Object.assign(globalThis, outer);
  };
}
