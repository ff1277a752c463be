import { compareText } from '@skep/base';
import type { Mount, Node, Task, TaskVolume, Volume, VolumePlugin, VolumeTopology } from '@skep/contracts';
import { groupOfMount } from '@skep/objects';
import type { StoreView } from '@skep/store';
import type { VolumeUses } from './volume-uses.ts';

/** The volumes that a task would get on a node, or why it cannot get them there. */
export type VolumeChoice =
  | { readonly kind: 'chosen'; readonly volumes: readonly TaskVolume[] }
  | { readonly kind: 'refused'; readonly reason: string };

/** A mount of type cluster, with all volumes that could satisfy it. */
interface Demand {
  readonly mount: Mount;
  readonly volumes: readonly Volume[];
}

/**
 * Chooses cluster volumes for a group of identical tasks. Each mount gets a different volume. A mount that names a
 * volume group gets the volume with the fewest users.
 */
export class VolumeChooser {
  private readonly demands: readonly Demand[];
  private readonly view: StoreView;
  private readonly uses: VolumeUses;

  private constructor(demands: readonly Demand[], view: StoreView, uses: VolumeUses) {
    this.demands = demands;
    this.view = view;
    this.uses = uses;
  }

  /** Undefined for a task that asks for no cluster volume. */
  static for({ spec }: Pick<Task, 'spec'>, view: StoreView, uses: VolumeUses): VolumeChooser | undefined {
    const mounts = spec.container.mounts.filter(({ type }) => type === 'cluster');
    if (mounts.length === 0) return undefined;
    const demands = mounts.map((mount) => ({ mount, volumes: volumesFor(mount, view) }));
    // Mounts with the fewest candidates go first, so that a group mount cannot take a volume that another names.
    return new VolumeChooser(
      demands.toSorted((a, b) => a.volumes.length - b.volumes.length),
      view,
      uses,
    );
  }

  on(node: Node): VolumeChoice {
    const taken = new Map<string, TaskVolume>();
    for (const { mount, volumes } of this.demands) {
      if (volumes.length === 0) return { kind: 'refused', reason: absenceOf(mount) };
      const obstacles = volumes.map((volume) => {
        if (taken.has(volume.id)) return `${nameOf(volume)} is used by another mount`;
        return this.obstacle(volume, mount, node) ?? this.lackOfRoom(volume, node, taken);
      });
      const free = volumes.filter((_, at) => obstacles[at] === undefined);
      const [best] = free.toSorted((a, b) => this.countOf(a) - this.countOf(b) || compareNames(a, b));
      if (best === undefined) return { kind: 'refused', reason: obstacles[0] ?? absenceOf(mount) };
      taken.set(best.id, { target: mount.target, volumeId: best.id, readOnly: mount.readOnly });
    }
    return { kind: 'chosen', volumes: [...taken.values()].sort((a, b) => compareText(a.target, b.target)) };
  }

  /** Why a task on the node can't have the volume; undefined when it can. */
  private obstacle(volume: Volume, mount: Mount, node: Node): string | undefined {
    const { spec, pluginVolume } = volume;
    const name = nameOf(volume);
    if (volume.removing) return `${name} is being removed`;
    if (spec.availability !== 'active') return `${name} is ${spec.availability === 'pause' ? 'paused' : 'drained'}`;
    if (pluginVolume === undefined) {
      return `${name} has not been created yet${volume.problem === '' ? '' : `: ${volume.problem}`}`;
    }
    const plugin = pluginOn(node, volume);
    if (plugin === undefined) return `${name} needs the plugin ${spec.driver} on the node`;
    const { accessibleTopologies: topologies } = pluginVolume;
    if (topologies.length > 0 && !topologies.some((topology) => isWithin(plugin.topology, topology))) {
      return `${name} is not accessible from the node`;
    }
    return this.conflict(volume, mount, node);
  }

  /** Why the volume's access mode and current users rule out this mount. Undefined if they do not. */
  private conflict(volume: Volume, { readOnly }: Mount, node: Node): string | undefined {
    const { scope, sharing } = volume.spec;
    const name = nameOf(volume);
    const uses = this.uses.of(volume.id);
    if (sharing === 'readonly' && !readOnly) return `${name} can only be mounted with "readonly"`;
    if (scope === 'single' && uses.size > (uses.has(node.id) ? 1 : 0)) return `${name} is in use on another node`;
    if (sharing === 'none' && uses.size > 0) return `${name} is in use by another task`;
    const isWritten = [...uses.values()].some(({ writers }) => writers > 0);
    if (sharing === 'onewriter' && !readOnly && isWritten) return `${name} is mounted read-write by another task`;
    return undefined;
  }

  /** A refusal if the plugin's volume limit on the node is reached, counting the volumes this task has `taken`. */
  private lackOfRoom(volume: Volume, node: Node, taken: ReadonlyMap<string, unknown>): string | undefined {
    const { driver } = volume.spec;
    const limit = pluginOn(node, volume)?.volumesMax;
    if (limit === undefined) return undefined;
    const others = new Set([...this.uses.on(node.id), ...taken.keys()]);
    if (others.has(volume.id)) return undefined;
    const count = [...others].filter((id) => this.view.get('volume', id)?.spec.driver === driver).length;
    return count < limit ? undefined : `the node has reached its limit of ${limit} volumes of ${driver}`;
  }

  private countOf({ id }: Volume): number {
    return [...this.uses.of(id).values()].reduce((sum, { readers, writers }) => sum + readers + writers, 0);
  }
}

function volumesFor({ source }: Mount, view: StoreView): readonly Volume[] {
  const group = groupOfMount(source);
  if (group !== undefined) return view.list('volume').filter(({ spec }) => spec.group === group);
  const named = view.byName('volume', source);
  return named === undefined ? [] : [named];
}

/** The volume's plugin, as the node reports it. */
export function pluginOn(node: Node, { spec }: Volume): VolumePlugin | undefined {
  return node.description?.volumePlugins?.items.find(({ name }) => name === spec.driver);
}

function absenceOf({ source }: Mount): string {
  const group = groupOfMount(source);
  return group === undefined ? `volume "${source}" does not exist` : `no volume is in the group "${group}"`;
}

/** A node that reports no topology matches no segment. */
function isWithin(node: VolumeTopology | undefined, topology: VolumeTopology): boolean {
  return Object.entries(topology.segments).every(([key, value]) => node?.segments[key] === value);
}

function nameOf({ spec }: Volume): string {
  return `volume "${spec.annotations.name}"`;
}

function compareNames(a: Volume, b: Volume): number {
  return compareText(a.spec.annotations.name, b.spec.annotations.name);
}
