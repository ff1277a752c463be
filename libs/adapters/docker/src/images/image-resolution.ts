import { mustExist } from '@skep/base';
import type { ImageComparison, ResolveImageResponse } from '@skep/contracts';
import { parseImageReference, registryOf } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { pathSegment } from '../api/engine-http.ts';
import type { DistributionJson } from '../api/engine-json.ts';
import { readManifests } from '../registry/read-manifests.ts';
import { endpointsOf } from '../registry/registry-endpoints.ts';
import { isSameImage } from '../registry/same-image.ts';

const DEADLINE_MS = 30_000;

export interface ImageResolutionOptions {
  readonly socketPath: string;
  readonly image: string;
  /** For X-Registry-Auth; empty for none. */
  readonly registryAuth: string;
  readonly comparison?: ImageComparison;
  readonly signal: AbortSignal;
}

/** Asks an image's registry, through an engine and as that is set up to. Rejects without an answer. */
export async function resolveImage(options: ImageResolutionOptions): Promise<ResolveImageResponse> {
  const { image, registryAuth, signal } = options;
  const api = new EngineApi(options.socketPath);
  try {
    if (options.comparison !== undefined) return await compareImages(api, options, options.comparison);
    const reply = await api.call({
      method: 'GET',
      path: `/distribution/${image.split('/').map(pathSegment).join('/')}/json`,
      ...(registryAuth === '' ? {} : { headers: { 'x-registry-auth': registryAuth } }),
      lane: 'call',
      deadlineMs: DEADLINE_MS,
      signal,
    });
    if (reply.status !== 200) throw toEngineError(reply, `resolve image "${image}"`);
    const json = parseReply<DistributionJson>(reply);
    const platforms = (json.Platforms ?? []).flatMap(({ os, architecture }) =>
      // An attestation is listed as a platform that nothing runs on.
      os && architecture && os !== 'unknown' ? [{ os, architecture }] : [],
    );
    const unique = new Map(platforms.map((platform) => [`${platform.os}/${platform.architecture}`, platform]));
    return { digest: json.Descriptor?.digest ?? '', platforms: [...unique.values()] };
  } finally {
    api.close();
  }
}

async function compareImages(
  api: EngineApi,
  { image, registryAuth, signal: cancelled }: ImageResolutionOptions,
  comparison: ImageComparison,
): Promise<ResolveImageResponse> {
  const signal = AbortSignal.any([cancelled, timeoutSignal(DEADLINE_MS)]);
  const { path, digest } = mustExist(parseImageReference(image), 'the image reference');
  const registry = registryOf(image);
  const repository = registry === 'docker.io' && !path.includes('/') ? `library/${path}` : path;
  const request = { repository, digests: [comparison.digest, digest], registryAuth, signal };
  const [one, other] = await readManifests(endpointsOf(registry, await api.info(signal)), request);
  const isSame = one !== undefined && other !== undefined && isSameImage(one, other, comparison.platforms);
  return { digest, platforms: [], isSame };
}
