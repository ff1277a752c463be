import { Gauge, type Registry } from '@skep/adapter-prometheus';

/** Exposes whether the manager waits for its unlock key. */
export function watchLock(isLocked: () => boolean, registry: Registry): void {
  new Gauge({
    name: 'skep_manager_locked',
    help: '1 while this manager waits for its unlock key, otherwise 0.',
    registers: [registry],
    collect() {
      this.set(isLocked() ? 1 : 0);
    },
  });
}
