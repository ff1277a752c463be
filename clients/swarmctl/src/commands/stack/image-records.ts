import type { ImageName } from '@skep/contracts';
import { buildTagOf } from '@skep/objects';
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
    if (failedWith(error, 'unimplemented') || failedWith(error, 'invalid-argument')) return undefined;
    throw error;
  }
}
