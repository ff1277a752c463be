import type { ContainerSpec } from '@skep/contracts';
import { anonymousVolumeWarning, listedImageName } from '@skep/objects';
import { timeoutSignal } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { imagePath } from '../../../engines/pool/engine-images.ts';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';

/** A write waits for this, and a task's node gives the same warning later, so few engines are asked, and briefly. */
const ENGINES_MAX = 8;
const DEADLINE_MS = 500;

interface ImageJson {
  readonly Config?: { readonly Volumes?: Readonly<Record<string, unknown>> | null } | null;
}

/** Warns if an engine already has the image, and the image declares a volume that the service does not mount. */
export async function findImageVolumeWarnings(
  view: StoreView,
  pool: EnginePool,
  { image, mounts }: ContainerSpec,
): Promise<readonly string[]> {
  // A target with placeholders is known only on the task's node.
  if (mounts.some(({ target }) => target.includes('{{'))) return [];
  const path = imagePath(view.get('image', listedImageName(image) ?? '')?.imageId || image, '/json');
  const signal = timeoutSignal(DEADLINE_MS);
  const engines = pool.engines().slice(0, ENGINES_MAX);
  // The service has been written, so no failure here may fail the call.
  const found = await Promise.any(engines.map((engine) => engine.json<ImageJson | undefined>({ path, signal }))).catch(
    () => undefined,
  );
  const warning = anonymousVolumeWarning(mounts, Object.keys(found?.Config?.Volumes ?? {}));
  return warning === '' ? [] : [warning];
}
