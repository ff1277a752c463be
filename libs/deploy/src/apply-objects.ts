import type { Annotations, NetworkSpec, VolumeSpec } from '@skep/contracts';
import { withFreshRead } from './control/conflict.ts';
import { type Control, READ } from './control/control.ts';
import { listNetworks, listVolumes } from './control/listing.ts';
import { keyOf } from './members.ts';
import type { Action } from './steps.ts';
import type { Write } from './writes.ts';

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

/** Writes that create missing objects and update existing ones. The manager rejects changes to immutable fields. */
export function objectWrites<S extends Spec>(
  kind: 'network' | 'volume' | 'secret' | 'config',
  desired: readonly S[],
  methods: Methods<S>,
  { listed, retries }: { readonly listed: readonly Stored[] | undefined; readonly retries: boolean },
): readonly Write[] {
  const byKey = (all: readonly Stored[]): ReadonlyMap<string, Stored> => new Map(all.map((one) => [keyOf(one), one]));
  let present = listed && byKey(listed);
  return desired.map((spec) => {
    const { name } = spec.annotations;
    const apply = async (): Promise<Action> => {
      present ??= byKey(await methods.list());
      try {
        return await applyObject(methods, spec, present.get(name.toLowerCase()));
      } catch (error) {
        // A retry lists the objects again.
        present = undefined;
        throw error;
      }
    };
    return { kind, spec, send: async () => [{ kind, name, action: await (retries ? withFreshRead(apply) : apply()) }] };
  });
}

async function applyObject<S extends Spec>(methods: Methods<S>, spec: S, before: Stored | undefined): Promise<Action> {
  if (before === undefined) {
    await methods.create(spec);
    return 'created';
  }
  const annotations = { ...spec.annotations, name: before.spec.annotations.name };
  const { versionIndex } = before.meta;
  const { meta } = await methods.update(before.id, versionIndex, { ...spec, annotations });
  return meta.versionIndex === versionIndex ? 'unchanged' : 'updated';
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
