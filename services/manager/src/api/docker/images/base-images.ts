import { imageUsesOf } from '@skep/adapter-docker/dockerfile';
import { listedImageName } from '@skep/objects';

/** A larger one is not read: parsing it would stall the manager. */
export const DOCKERFILE_BYTES_MAX = 64 * 1024;

/** The images that a Dockerfile names: in FROM, COPY --from, RUN --mount and the syntax directive. */
export function baseImagesOf(text: string, buildArgs: ReadonlyMap<string, string>): readonly string[] {
  const references = new Set(imageUsesOf(text, buildArgs).map(({ reference }) => reference));
  return [...references].filter((one) => listedImageName(one) !== undefined || /^(?:sha256:)?[0-9a-f]+$/.test(one));
}
