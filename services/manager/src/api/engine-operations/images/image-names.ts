// Records for the whole cluster the image names that one engine has set or removed. Each record is written even if the
// client has gone, because the engine's part cannot be undone.
import type { BuildOrigin, ImageNameScope } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { claimantsOf, describeClaim, hasWorker, isUntrustedName, listedImageName } from '@skep/objects';
import { RpcError } from '@skep/ports';
import { shortId } from '../../../engines/images/image-copier.ts';
import { CLAIM_MS } from '../../../engines/images/stale-name-sweeper.ts';
import { inspectImage, inspectPlatforms, tagImage } from '../../../engines/pool/engine-images.ts';
import type { ImageScan } from '../../../engines/images/image-catalog.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { asManager } from '../as-manager.ts';
import { type OperationCall, withDeadline } from '../operation-call.ts';
import { locateImage } from './image-locator.ts';

const RECORD_DEADLINE_MS = 30_000;

/** Names that an engine has just given to an image. */
export interface NewNames {
  readonly names: readonly string[];
  /** Default: what each name means on the engine, which a task that starts there may reset at any moment. */
  readonly imageId?: string | undefined;
  readonly inRegistry?: boolean;
  readonly buildOrigin?: BuildOrigin | undefined;
}

/** Throws DockerError or RpcError. */
export async function recordNames(call: OperationCall, engine: NodeEngine, given: NewNames): Promise<void> {
  const { Images } = call.cluster.api;
  const { names, inRegistry = false, buildOrigin } = given;
  const scope = scopeOf(call);
  for (const name of names) {
    await withDeadline(call, RECORD_DEADLINE_MS, async (signal) => {
      const imageId = given.imageId ?? (await inspectImage(engine, name, signal))?.Id;
      if (imageId === undefined) return;
      const platforms = { items: await inspectPlatforms(engine, imageId, signal) };
      const request = { name, imageId, inRegistry, platforms, scope, ...(buildOrigin && { buildOrigin }) };
      await Images.setImageName(request, asManager(call, signal));
    });
  }
}

/**
 * Comes before an engine is asked to set names. The engine can do so after the client has gone, when nobody reads its
 * report, and a name without a record counts for all stacks. So a limited user first claims each name. Throws RpcError.
 */
export async function claimNames(call: OperationCall, references: readonly string[]): Promise<void> {
  const scope = scopeOf(call);
  if (!scope.byLimitedUser) return;
  const claim = async (): Promise<void> => {
    for (const name of new Set(references)) {
      const request = { name, imageId: '', inRegistry: false, scope };
      await withDeadline(call, RECORD_DEADLINE_MS, (signal) =>
        call.cluster.api.Images.setImageName(request, asManager(call, signal)),
      ).catch((error: unknown) => {
        // An engine refuses an invalid name itself.
        if (!(error instanceof RpcError) || error.code !== 'invalid-argument') throw error;
      });
    }
  };
  const renew = async (): Promise<void> => {
    for (;;) {
      await call.process.clock.sleep(CLAIM_MS / 4, call.signal);
      if (call.signal.aborted) return;
      // A failure is ignored: the next renewal still comes before the claim expires.
      await claim().catch(() => undefined);
    }
  };
  await claim();
  void renew();
}

/** Throws DockerError if a user of other stacks has put an image under a name that a build or a container uses. */
export async function refuseForeignImage(call: OperationCall, reference: string): Promise<void> {
  const record = await call.cluster.images.catalog.recordOf(reference, call.signal);
  if (record?.owners?.byLimitedUser !== true || record.inRegistry) return;
  const { images } = record.owners;
  const stacks = stacksOf(call);
  if (stacks.length === 0 && !isUntrustedName(record)) return;
  const claimants = claimantsOf(record);
  if (claimants?.some((stack) => stacks.includes(stack)) === true) return;
  if (claimants !== undefined) throw new DockerError(409, describeClaim(record.id));
  if (images.some((one) => stacks.includes(one.stack) && one.imageId === record.imageId)) return;
  throw new DockerError(
    409,
    `The image ${record.id} was last set by a user of another stack. Pull, build or push it again. ` +
      `To accept that user's image, run "docker tag ${shortId(record.imageId)} ${record.id}".`,
  );
}

function scopeOf(call: OperationCall): ImageNameScope {
  return { stacks: stacksOf(call), byLimitedUser: call.principal.stacks.length > 0 };
}

/** The stacks for which the call sets names. Empty: for all. */
function stacksOf({ stack, principal }: OperationCall): readonly string[] {
  return stack === undefined ? principal.stacks : [stack];
}

/** Records that a name was removed from every node that answered the scan, and which nodes may still have it. */
export async function forgetName(call: OperationCall, name: string, { silent }: ImageScan): Promise<void> {
  const { Images } = call.cluster.api;
  const staleNodeIds = silent.filter(({ node }) => hasWorker(node)).map(({ node }) => node.id);
  await withDeadline(call, RECORD_DEADLINE_MS, (signal) =>
    Images.removeImageName({ name, staleNodeIds, scope: scopeOf(call) }, asManager(call, signal)),
  );
}

/** `docker tag`. */
export async function addName(
  call: OperationCall,
  reference: string,
  name: string,
  buildOrigin?: BuildOrigin,
): Promise<void> {
  const { images, pool } = call.cluster;
  const { image, engine } = locateImage(call, await images.catalog.lookUp(reference, call.signal), reference);
  await tagImage(engine, image.id, name, call.signal);
  // The name keeps a worker's image collector from deleting any of the copies.
  await pool.askAll(async (other, signal) => {
    const isHolder = other !== engine && image.copies.some(({ nodeId }) => nodeId === other.nodeId);
    if (isHolder) await tagImage(other, image.id, name, signal);
  }, call.signal);
  if (name === listedImageName(reference)) return;
  await recordNames(call, engine, { names: [name], imageId: image.id, buildOrigin });
}
