import { mustExist } from '@skep/base';
import type { ImageComparison, ResolveImageResponse } from '@skep/contracts';
import { parseImageReference, registryOf } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import { EngineApi, parseReply } from '../api/engine-api.ts';
import { toEngineError } from '../api/engine-failure.ts';
import { pathSegment } from '../api/engine-http.ts';
import type { DistributionJson } from '../api/engine-json.ts';
import { headTag, RateLimit, readManifests } from '../registry/read-manifests.ts';
import { endpointsOf } from '../registry/registry-endpoints.ts';
import { isSameImage } from '../registry/same-image.ts';

const DEADLINE_MS = 30_000;

export interface ImageResolutionOptions {
  readonly socketPath: string;
  readonly image: string;
  /** For X-Registry-Auth; empty for none. */
  readonly registryAuth: string;
  readonly comparison?: ImageComparison;
  readonly onlyDigest?: boolean;
  readonly signal: AbortSignal;
}

/** Resolves an image at its registry, through an engine and with that engine's settings. Rejects without an answer. */
export async function resolveImage(options: ImageResolutionOptions): Promise<ResolveImageResponse> {
  const { image, registryAuth, signal } = options;
  const api = new EngineApi(options.socketPath);
  try {
    if (options.comparison !== undefined) return await compareImages(api, options, options.comparison);
    const headed = options.onlyDigest === true ? await findDigest(api, options) : undefined;
    if (headed !== undefined) return headed;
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

/** How to reach the image's repository, without the engine in between. */
async function locate(api: EngineApi, { image, registryAuth, signal: cancelled }: ImageResolutionOptions) {
  const signal = AbortSignal.any([cancelled, timeoutSignal(DEADLINE_MS)]);
  const { path, tag, digest } = mustExist(parseImageReference(image), 'the image reference');
  const registry = registryOf(image);
  const repository = registry === 'docker.io' && !path.includes('/') ? `library/${path}` : path;
  const endpoints = endpointsOf(registry, await api.info(signal));
  return { endpoints, request: { repository, registryAuth, signal }, tag, digest };
}

/** Undefined if the registry names no digest in its answer to HEAD, which the specification once allowed. */
async function findDigest(api: EngineApi, options: ImageResolutionOptions): Promise<ResolveImageResponse | undefined> {
  const { endpoints, request, tag } = await locate(api, options);
  try {
    const digest = await headTag(endpoints, request, tag);
    return digest === undefined ? undefined : { digest, platforms: [] };
  } catch (error) {
    if (error instanceof RateLimit) return { digest: '', platforms: [], retryAfterMs: error.retryAfterMs };
    throw error;
  }
}

async function compareImages(
  api: EngineApi,
  options: ImageResolutionOptions,
  comparison: ImageComparison,
): Promise<ResolveImageResponse> {
  const { endpoints, request, digest } = await locate(api, options);
  const [one, other] = await readManifests(endpoints, { ...request, digests: [comparison.digest, digest] });
  const isSame = one !== undefined && other !== undefined && isSameImage(one, other, comparison.platforms);
  return { digest, platforms: [], isSame };
}
