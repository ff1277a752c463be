import type { ImageInventory, ImageSummary } from './image-inventory.ts';
import { summaryOf } from './image-list.ts';

/** An engine's /system/df. */
export interface DiskUsage {
  readonly LayersSize?: number;
  readonly Images?: readonly ImageSummary[] | null;
  readonly Containers?: readonly { readonly State?: string; readonly SizeRw?: number }[] | null;
  readonly Volumes?:
    | readonly { readonly UsageData?: { readonly Size: number; readonly RefCount: number } | null }[]
    | null;
  readonly BuildCache?:
    | readonly { readonly InUse?: boolean; readonly Shared?: boolean; readonly Size?: number }[]
    | null;
  readonly BuilderSize?: number;
}

/** The last API version whose /system/df has lists only. */
export const LISTED_USAGE_API_MAX = 51;

export const DISK_USAGE_TYPES = ['container', 'image', 'volume', 'build-cache'];

/**
 * The cluster's /system/df. An image is listed once, with the size of all its copies, because clients compute the
 * reclaimable space by subtracting the images in use from `LayersSize`. `types` is empty for all.
 */
export function clusterDiskUsage(
  nodes: readonly DiskUsage[],
  inventory: ImageInventory,
  { types, apiMinor }: { readonly types: readonly string[]; readonly apiMinor: number },
): DiskUsage {
  const only = <T>(type: string, value: T): T | null => (types.length === 0 || types.includes(type) ? value : null);
  const images = inventory.images.map((image) => {
    const total = (key: 'Size' | 'SharedSize'): number => sum(image.copies.map(({ summary }) => summary[key]));
    const size = { Size: total('Size'), ...(apiMinor < 44 && { VirtualSize: total('Size') }) };
    return { ...summaryOf(image, apiMinor), ...size, SharedSize: total('SharedSize') };
  });
  return {
    LayersSize: only('image', sum(nodes.map(({ LayersSize }) => LayersSize))) ?? 0,
    Images: only('image', images),
    Containers: only(
      'container',
      nodes.flatMap(({ Containers }) => Containers ?? []),
    ),
    Volumes: only(
      'volume',
      nodes.flatMap(({ Volumes }) => Volumes ?? []),
    ),
    BuildCache: only(
      'build-cache',
      nodes.flatMap(({ BuildCache }) => BuildCache ?? []),
    ),
    ...(apiMinor < 42 && { BuilderSize: sum(nodes.map(({ BuilderSize }) => BuilderSize)) }),
  };
}

/** The answer from API 1.52 on. The lists are in the totals if it is verbose, and otherwise where they were before. */
export function withUsageTotals(usage: DiskUsage, isVerbose: boolean): object {
  const totals = <T>(
    items: readonly T[] | null | undefined,
    isActive: (item: T) => boolean,
    ownSize: (item: T) => number | undefined,
  ): object | undefined =>
    items
      ? {
          TotalCount: items.length,
          ActiveCount: items.filter(isActive).length,
          TotalSize: sum(items.map(ownSize)),
          Reclaimable: sum(items.filter((item) => !isActive(item)).map(ownSize)),
          Items: isVerbose ? items : undefined,
        }
      : undefined;
  const images = totals(
    usage.Images,
    ({ Containers = 0 }) => Containers > 0,
    ({ Size = 0, SharedSize = 0 }) => Size - SharedSize,
  );
  return {
    ...(isVerbose ? {} : usage),
    ImageUsage: images && { ...images, TotalSize: usage.LayersSize },
    ContainerUsage: totals(
      usage.Containers,
      ({ State = '' }) => ['running', 'paused', 'restarting'].includes(State),
      ({ SizeRw }) => SizeRw,
    ),
    VolumeUsage: totals(
      usage.Volumes,
      ({ UsageData }) => (UsageData?.RefCount ?? 0) > 0,
      ({ UsageData }) => UsageData?.Size,
    ),
    BuildCacheUsage: totals(
      usage.BuildCache,
      ({ InUse }) => InUse === true,
      ({ Shared, Size }) => (Shared === true ? 0 : Size),
    ),
  };
}

/** Engines write -1 for what they have not computed. */
function sum(sizes: readonly (number | undefined)[]): number {
  return sizes.reduce<number>((total, size = 0) => total + Math.max(size, 0), 0);
}
