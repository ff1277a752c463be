import type { Principal } from '@skep/access';
import type { ListLocalVolumesRequest, ListLocalVolumesResponse, LocalVolume } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { timeoutSignal } from '@skep/ports';
import type { StoreView } from '@skep/store';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import { volumeUsage } from '../../../engines/pool/engine-volumes.ts';
import { computeLocalVolumes, type ListedVolume } from './volume-listing.ts';

/** An engine walks all of its volumes' directories to measure one. */
const SIZE_DEADLINE_MS = 4_000;
/** Keeps the answer within the size of one message. */
const COPIES_MAX = 10_000;

interface VolumeList {
  readonly Volumes: readonly ListedVolume[] | null;
}

export async function listLocalVolumes(
  { view, pool, caller }: { readonly view: StoreView; readonly pool: EnginePool; readonly caller: Principal },
  { names, withSizes }: ListLocalVolumesRequest,
  signal: AbortSignal,
): Promise<ListLocalVolumesResponse> {
  const { answers, silent } = await pool.askAll(
    (engine, within) => engine.json<VolumeList>({ path: '/volumes', signal: within }),
    signal,
  );
  const engines = new Map(answers.map(({ engine, value }) => [engine.nodeId, value.Volumes ?? []]));
  const wanted = new Set(names);
  const all = computeLocalVolumes(view, engines, caller, wanted).filter(
    ({ name }) => wanted.size === 0 || wanted.has(name),
  );
  let count = 0;
  const volumes = all.filter(({ copies }, at) => (count += Math.max(1, copies.length)) <= COPIES_MAX || at === 0);
  const warnings = silent.map(({ warning }) => `${warning}, so its volumes are shown as it last reported them.`);
  if (volumes.length < all.length) {
    warnings.push(`${all.length - volumes.length} more local volumes are not shown. Inspect them by name.`);
  }
  return { volumes: withSizes ? await measured(volumes, pool, signal) : volumes, warnings };
}

async function measured(
  volumes: readonly LocalVolume[],
  pool: EnginePool,
  signal: AbortSignal,
): Promise<readonly LocalVolume[]> {
  const nodeIds = new Set(
    volumes.flatMap(({ copies }) => copies.filter((one) => one.confirmed).map((one) => one.nodeId)),
  );
  const { answers } = await pool.askAll(
    async (engine, within) => {
      // An old engine refuses a second measurement while one is running.
      return nodeIds.has(engine.nodeId) ? volumeUsage(engine, within).catch(unmeasured) : undefined;
    },
    AbortSignal.any([signal, timeoutSignal(SIZE_DEADLINE_MS)]),
  );
  const usage = new Map(answers.map(({ engine, value }) => [engine.nodeId, value]));
  return volumes.map((volume) => ({
    ...volume,
    copies: volume.copies.map((copy) => {
      const sizeBytes = usage.get(copy.nodeId)?.get(copy.name)?.Size ?? -1;
      return sizeBytes < 0 ? copy : { ...copy, sizeBytes };
    }),
  }));
}

function unmeasured(error: unknown): undefined {
  if (error instanceof DockerError) return undefined;
  throw error;
}
