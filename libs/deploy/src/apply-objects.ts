import type { Annotations, NetworkSpec, VolumeSpec } from '@skep/contracts';
import { type Control, READ } from './control/control.ts';
import { listNetworks, listVolumes } from './control/listing.ts';
import type { Action, OnStep } from './steps.ts';

interface Spec {
  readonly annotations: Annotations;
}

interface Stored {
  readonly id: string;
  readonly meta: { readonly versionIndex: number };
  readonly spec: Spec;
}

interface Methods<S extends Spec> {
  list(): Promise<readonly Stored[]>;
  create(spec: S): Promise<unknown>;
  update(id: string, versionIndex: number, spec: S): Promise<Stored>;
}

/** Creates missing objects and updates existing ones. The manager rejects changes to immutable fields. */
export async function applyObjects<S extends Spec>(
  kind: 'network' | 'volume' | 'secret' | 'config',
  desired: readonly S[],
  methods: Methods<S>,
  onStep: OnStep,
): Promise<void> {
  if (desired.length === 0) return;
  const present = new Map((await methods.list()).map((object) => [object.spec.annotations.name.toLowerCase(), object]));
  for (const spec of desired) {
    const { name } = spec.annotations;
    const before = present.get(name.toLowerCase());
    let action: Action = 'created';
    if (before === undefined) await methods.create(spec);
    else {
      const annotations = { ...spec.annotations, name: before.spec.annotations.name };
      const { versionIndex } = before.meta;
      const { meta } = await methods.update(before.id, versionIndex, { ...spec, annotations });
      action = meta.versionIndex === versionIndex ? 'unchanged' : 'updated';
    }
    onStep({ kind, name, action });
  }
}

export function networkMethods(control: Control): Methods<NetworkSpec> {
  return {
    list: () => listNetworks(control),
    create: (spec) => control.createNetwork({ spec }, READ),
    update: async (networkId, versionIndex, spec) =>
      (await control.updateNetwork({ networkId, versionIndex, spec }, READ)).network,
  };
}

export function volumeMethods(control: Control): Methods<VolumeSpec> {
  return {
    list: () => listVolumes(control),
    create: (spec) => control.createVolume({ spec }, READ),
    update: async (volumeId, versionIndex, spec) =>
      (await control.updateVolume({ volumeId, versionIndex, spec }, READ)).volume,
  };
}
