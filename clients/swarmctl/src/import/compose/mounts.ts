// Pairs the mounts of Compose's containers with those that the stack gets.
import type { Mount, ServiceSpec } from '@skep/contracts';
import { cleanPath, containerFilesOf, isAnonymousName, pathWithin } from '@skep/objects';
import type { Container, EngineMount } from './project.ts';
import type { FolderCopy } from './record.ts';

interface Paired {
  readonly spec: ServiceSpec;
  readonly old: EngineMount;
  readonly mount: Mount;
}

export type MountPair =
  /** `named` is a volume, `host` a path of the node, and the other two are files or folders of the project. */
  | (Paired & { readonly kind: 'named' | 'host' | 'sent' | 'copied' })
  /** With `other`, the file has something else at the target, or nothing. */
  | (Omit<Paired, 'mount'> & { readonly kind: 'anonymous' | 'other'; readonly mount: Mount | undefined });

/** Leaves out secrets and configs, which Compose mounts like files. */
export function pairMounts(spec: ServiceSpec, { Mounts }: Pick<Container, 'Mounts'>): readonly MountPair[] {
  const { container } = spec.task;
  return Mounts.filter(({ Type }) => Type === 'bind' || Type === 'volume').flatMap((old): MountPair | [] => {
    const mount = container.mounts.find(({ target }) => cleanPath(target) === cleanPath(old.Destination));
    const isFile = containerFilesOf(container).some(({ path }) => pathWithin(old.Destination, path) !== undefined);
    if (mount === undefined && old.Type === 'bind' && !old.RW && isFile) return [];
    const isUnnamed = mount === undefined || (mount.type === 'volume' && mount.source === '' && !mount.project);
    if (isAnonymousName(old.Name ?? '') && isUnnamed) return { kind: 'anonymous', spec, old, mount };
    const kind = mount && kindOf(old, mount);
    return mount && kind ? { kind, spec, old, mount } : { kind: 'other', spec, old, mount };
  });
}

function kindOf(old: EngineMount, { type, source, project }: Mount): 'named' | 'host' | 'sent' | 'copied' | undefined {
  if (old.Type === 'volume') return type === 'volume' && source === old.Name ? 'named' : undefined;
  if (type === 'bind') return cleanPath(source) === cleanPath(old.Source) ? 'host' : undefined;
  return project && (source === '' ? 'sent' : 'copied');
}

/** The copies that fill these mounts' volumes, without those that the copy of an outer folder includes. */
export function toCopies(pairs: readonly Pick<Paired, 'old' | 'mount'>[]): readonly FolderCopy[] {
  const all = pairs.map(({ old, mount }) => ({
    path: mount.project?.path ?? '',
    source: old.Source,
    isFile: mount.project?.isFile === true,
    volume: mount.source,
    subpath: mount.volume?.subpath ?? '',
  }));
  const covers = (outer: (typeof all)[number], inner: (typeof all)[number]): boolean => {
    const inside = pathWithin(outer.source, inner.source);
    const isSameVolume = outer.volume === inner.volume;
    return isSameVolume && inside !== undefined && inside === pathWithin(`/${outer.subpath}`, `/${inner.subpath}`);
  };
  return all
    .filter((one, at) => !all.some((other, before) => covers(other, one) && (before < at || !covers(one, other))))
    .map((one) => {
      const inner = all.flatMap(
        ({ volume, source }) => (volume !== one.volume && pathWithin(one.source, source)) || [],
      );
      return { ...one, spared: [...new Set(inner)] };
    });
}
