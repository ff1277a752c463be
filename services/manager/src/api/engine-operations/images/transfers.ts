// Chooses and prepares the engine for a pull, push or save. The client's own request then goes to that engine.
import { DockerError, repositoryOf } from '@skep/docker-api';
import { listedImageName } from '@skep/objects';
import { completeOperation } from '../../../engines/pool/engine-images.ts';
import { withArchitectureOf } from '../../../engines/images/image-copier.ts';
import type { EngineRequest, NodeEngine } from '../../../engines/pool/node-engine.ts';
import { askLiveEngines } from '../ask-engines.ts';
import type { OperationCall } from '../operation-call.ts';
import { ensureImage, locateImage, noSuchImage, scanImages } from './image-locator.ts';
import { recordNames } from './image-names.ts';

/** The one that has the name already downloads only what has changed. */
export async function engineToPull({ cluster, signal }: OperationCall, name: string | undefined): Promise<NodeEngine> {
  const { images, pool } = cluster;
  const known = name === undefined ? undefined : (await images.catalog.lookUp(name, signal)).inventory.find(name);
  const own = await pool.anyEngine(signal);
  return withArchitectureOf(own, known?.copies.map(({ nodeId }) => pool.engine(nodeId)) ?? [])[0] ?? own;
}

/**
 * Repeats the pull of a digest on the other engines: a digest cannot be copied between them, and only this request has
 * the credentials. Returns a warning for each node that does not have it afterwards.
 */
export async function pullElsewhere(
  call: OperationCall,
  done: NodeEngine,
  pull: Omit<EngineRequest, 'signal'>,
): Promise<readonly string[]> {
  const { silent } = await askLiveEngines(call, async (engine, signal) => {
    try {
      if (engine !== done) await completeOperation(engine, { ...pull, signal });
    } catch (cause) {
      // One node's refusal, as for a platform that the image lacks, does not undo the pull.
      throw cause instanceof DockerError ? new DockerError(500, cause.message, { cause }) : cause;
    }
  });
  return silent.map(({ warning }) => warning);
}

/** Without a tag, all tags of the repository are pushed. `onSuccess` records that a registry now has them. */
export async function preparePush(
  call: OperationCall,
  reference: string,
  tag: string,
): Promise<{ readonly engine: NodeEngine; readonly onSuccess: () => Promise<void> }> {
  const scan = await scanImages(call);
  const listed = listedImageName(reference) ?? reference;
  const asked = tag ? [`${repositoryOf(listed)}:${tag}`] : (scan.inventory.tagsOfRepository(reference) ?? [listed]);
  const located = asked
    .filter((name) => scan.inventory.nameIn(name) !== undefined)
    .map((name) => ({ name, ...locateImage(call, scan, name) }));
  // Without the image, the engine words the refusal.
  const engine = located[0]?.engine ?? (await call.cluster.pool.anyEngine(call.signal));
  for (const { name } of located) await ensureImage(call, engine, name);
  const onSuccess = async (): Promise<void> => {
    for (const { name, image } of located) {
      // The name may have been rebuilt during the push.
      const imageId = (await call.cluster.images.catalog.recordOf(name, call.signal))?.imageId ?? image.id;
      if (imageId === image.id) await recordNames(call, engine, { names: [name], imageId, inRegistry: true });
    }
  };
  return { engine, onSuccess };
}

/** One engine writes the archive, so that shared layers are in it once. It first gets the images that it lacks. */
export async function prepareSave(
  call: OperationCall,
  given: readonly string[],
): Promise<{ readonly engine: NodeEngine; readonly references: readonly string[] }> {
  const scan = await scanImages(call);
  const references = [...new Set(given)].flatMap((reference) => {
    const tags = scan.inventory.tagsOfRepository(reference) ?? [];
    return tags.length > 0 ? tags : [reference];
  });
  const located = references.map((reference) => locateImage(call, scan, reference));
  const copiesByNode = Map.groupBy(
    located.flatMap(({ image }) => image.copies),
    ({ nodeId }) => nodeId,
  );
  const sizeOn = ({ nodeId }: NodeEngine): number =>
    (copiesByNode.get(nodeId) ?? []).reduce((sum, { summary }) => sum + (summary.Size ?? 0), 0);
  const [best] = [...new Set(located.map(({ engine }) => engine))].sort((a, b) => sizeOn(b) - sizeOn(a));
  const engine = best ?? (await call.cluster.pool.anyEngine(call.signal));
  for (const reference of references) {
    if (!(await ensureImage(call, engine, reference))) throw noSuchImage(reference);
  }
  return { engine, references };
}
