import { DockerError } from '@skep/docker-api/error';
import { timeoutSignal } from '@skep/ports';
import type { HelperEngine } from './helper-engine.ts';
import { Interruption, OperationFailure } from './helper-errors.ts';
import { ensureHelperImage } from './helper-image.ts';
import { bindsOf, type HelperSpec, helperNameOf, toContainerBody } from './helper-spec.ts';

/** Creations that may fail because the image was pruned, or an earlier helper has the name. */
const CREATE_RETRIES_MAX = 3;
const CREATE_DEADLINE_MS = 30_000;
const REMOVAL_DEADLINE_MS = 30_000;
const MISSING_PATH = /bind source path does not exist: (.+)$/;

/** Creates a helper's container, and returns its ID. `confirm` rejects unless the caller may replace another's. */
export async function createHelper(
  engine: HelperEngine,
  spec: HelperSpec,
  { signal, confirm }: { readonly signal: AbortSignal; readonly confirm: () => Promise<void> },
): Promise<string> {
  await Promise.all((spec.volumes ?? []).map(({ name }) => mustHaveVolume(engine, name, signal)));
  const name = helperNameOf(spec);
  let binds = bindsOf(spec);
  for (let retries = 0; retries <= CREATE_RETRIES_MAX; ) {
    const json = toContainerBody(spec, spec.image ?? (await ensureHelperImage(engine, signal)), binds);
    try {
      // The engine finishes a creation that is cancelled, and nobody would know the container to remove.
      const within = timeoutSignal(CREATE_DEADLINE_MS);
      const request = { method: 'POST', path: '/containers/create', query: { name }, json, signal: within };
      return (await engine.json<{ Id: string }>(request)).Id;
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      const missing = MISSING_PATH.exec(error.message)?.[1];
      const kept = binds.filter(({ source, optional }) => source !== missing || optional !== true);
      if (kept.length < binds.length) {
        binds = kept;
        continue;
      }
      if (missing !== undefined) throw new OperationFailure(`Node ${engine.name} has no path ${missing}. Create it.`);
      if (error.status !== 404 && error.status !== 409) throw error;
      retries += 1;
      const earlier = await engine.find<{ Id: string }>({ path: `/containers/${name}/json`, signal });
      await confirm();
      if (earlier !== undefined) await removeHelper(engine, earlier.Id);
    }
  }
  throw new Interruption(`node ${engine.name} could not create the container ${name}`);
}

/** Kills a helper, and resolves when it is gone. */
export async function removeHelper(engine: HelperEngine, id: string): Promise<void> {
  const signal = timeoutSignal(REMOVAL_DEADLINE_MS);
  try {
    await engine.find({ method: 'DELETE', path: `/containers/${id}`, query: { force: '1', v: '1' }, signal });
  } catch (error) {
    // The engine is already removing it.
    if (!(error instanceof DockerError) || error.status !== 409) throw error;
    await engine.find({ method: 'POST', path: `/containers/${id}/wait`, query: { condition: 'removed' }, signal });
  }
}

/** The engine would create a missing volume, and the helper would take it for the data. */
async function mustHaveVolume(engine: HelperEngine, name: string, signal: AbortSignal): Promise<void> {
  if ((await engine.find({ path: `/volumes/${encodeURIComponent(name)}`, signal })) !== undefined) return;
  throw new OperationFailure(
    `The volume "${name}" no longer exists on node ${engine.name}. Run "swarmctl volume ls" to see what is left.`,
  );
}
