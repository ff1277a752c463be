import type { VolumeOptions } from '@skep/contracts';
import type { FakeDisk, VolumeTexts } from '@skep/manager/testing/fake-scripts';

/** The files of one engine's volumes. They go with their volume, so one that is created again is empty. */
export class SimVolumes implements FakeDisk {
  readonly volumes: VolumeTexts;
  readonly stamps: VolumeTexts;
  readonly written = new Set<string>();
  readonly roomBytes = 1e9;

  /** `known` are the engine's own records. */
  constructor(known: ReadonlyMap<string, VolumeOptions>) {
    this.volumes = textsOf(known, (name) => this.written.delete(name));
    this.stamps = textsOf(known, () => undefined);
  }

  /** What a program does. */
  append(name: string, row: string): void {
    this.volumes.set(name, `${this.volumes.get(name) ?? ''}${row}`);
    this.written.add(name);
  }
}

function textsOf(known: ReadonlyMap<string, VolumeOptions>, onSet: (name: string) => void): VolumeTexts {
  const texts = new WeakMap<VolumeOptions, string | undefined>();
  return {
    has: (name) => known.has(name),
    get: (name) => {
      const volume = known.get(name);
      return volume && (texts.has(volume) ? texts.get(volume) : '');
    },
    set: (name, text) => {
      const volume = known.get(name);
      if (volume !== undefined) texts.set(volume, text);
      onSet(name);
    },
  };
}
