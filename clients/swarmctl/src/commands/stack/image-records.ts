import type { ImageName } from '@skep/contracts';
import { buildTagOf, imageNameFor, isForeignName } from '@skep/objects';
import { isSettingsName } from '../../build/build-settings.ts';
import { failedWith } from '../../cli/cli-error.ts';
import type { Connection } from '../../client/connection.ts';
import { READ } from '../../client/listing.ts';

/** The tag contains the image's ID, so a new image rolls a service and a rollback restores the old one. */
export function pinnedName(image: string, imageId: string): string {
  return `${image.replace(/:[^/]*$/, '')}:${buildTagOf(imageId)}`;
}

/** What the managers have recorded for an image name. */
export async function recordOf({ images }: Connection, name: string): Promise<ImageName | undefined> {
  try {
    return (await images.listImageNames({ names: [name] }, READ)).names[0];
  } catch (error) {
    if (failedWith(error, 'invalid-argument')) return undefined;
    throw error;
  }
}

export interface ImageRecords {
  /** The record of the name itself, which another stack may have set last. */
  readonly latest: ImageName | undefined;
  /** The image that the name means to this stack. Empty if there is none. */
  readonly imageId: string;
  /** The record of that image's `build-ID` tag, if a deploy has built it. */
  readonly pinned: ImageName | undefined;
}

/** Looks up a stack's last build of an image. */
export async function stackRecordsOf(connection: Connection, stack: string, image: string): Promise<ImageRecords> {
  const latest = await recordOf(connection, image);
  const imageId = isForeignName(latest, stack) ? '' : (imageNameFor(latest, stack)?.imageId ?? '');
  const pinned = imageId === '' ? undefined : await recordOf(connection, pinnedName(image, imageId));
  return { latest, imageId, pinned: pinned?.imageId === imageId ? pinned : undefined };
}

/** Whether the image is the stack's last build with some settings. */
export async function isBuildOf({ images }: Connection, stack: string, imageId: string): Promise<boolean> {
  const { names } = await images.listImageNames({ names: [] }, READ);
  return names.some(
    ({ id, owners }) =>
      isSettingsName(id) && owners?.images.some((one) => one.stack === stack && one.imageId === imageId),
  );
}
