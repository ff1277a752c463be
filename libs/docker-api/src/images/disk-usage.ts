import type { ImageInventory, ImageSummary } from './image-inventory.ts';
import { summaryOf } from './image-list.ts';

/** An engine's /system/df. */
export interface DiskUsage {
  readonly LayersSize?: number;
  readonly Images?: readonly ImageSummary[] | null;
  readonly Containers?: readonly unknown[] | null;
  readonly Volumes?: readonly unknown[] | null;
  readonly BuildCache?: readonly unknown[] | null;
  readonly BuilderSize?: number;
}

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

/** Engines write -1 for what they have not computed. */
function sum(sizes: readonly (number | undefined)[]): number {
  return sizes.reduce<number>((total, size = 0) => total + Math.max(size, 0), 0);
}
