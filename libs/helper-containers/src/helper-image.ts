import { DockerError } from '@skep/docker-api/error';
import type { HelperEngine } from './helper-engine.ts';

const REPOSITORY = 'skep-volume-helper';
const TAG = 'empty';
/** A tar archive without entries, and the digest of the layer that it makes. */
const EMPTY_TAR = new Uint8Array(1024);
const EMPTY_LAYER = 'sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef';

interface ImageJson {
  readonly Id: string;
  readonly RootFS?: { readonly Layers?: readonly string[] };
  readonly Config?: { readonly Env?: readonly string[] | null; readonly Volumes?: object | null } | null;
}

/** The ID of an image without files, which is imported if the engine does not have it. */
export async function ensureHelperImage(engine: HelperEngine, signal: AbortSignal): Promise<string> {
  const inspect = (): Promise<ImageJson | undefined> =>
    engine.find<ImageJson>({ path: `/images/${REPOSITORY}:${TAG}/json`, signal });
  const existing = await inspect();
  if (isEmpty(existing)) return existing.Id;
  const query = { fromSrc: '-', repo: REPOSITORY, tag: TAG };
  const headers = { 'content-type': 'application/x-tar' };
  const reply = await engine.json<{ error?: string } | undefined>({
    method: 'POST',
    path: '/images/create',
    query,
    headers,
    body: EMPTY_TAR,
    signal,
  });
  const imported = await inspect();
  if (isEmpty(imported)) return imported.Id;
  throw new DockerError(500, `node ${engine.name} could not import an empty image: ${reply?.error ?? 'it vanished'}`);
}

/** Anyone who can tag an image could otherwise have its contents run with a helper's privileges. */
function isEmpty(image: ImageJson | undefined): image is ImageJson {
  if (image === undefined || !(image.RootFS?.Layers ?? []).every((layer) => layer === EMPTY_LAYER)) return false;
  const hasVariables = (image.Config?.Env ?? []).some((entry) => !entry.startsWith('PATH='));
  return !hasVariables && Object.keys(image.Config?.Volumes ?? {}).length === 0;
}
