// The engine marks a container that it has sent a stop signal, for the restart policy "unless-stopped". No API shows
// that mark, and the engine keeps only its last 256 events.
import { readFile } from 'node:fs/promises';
import type { InfoJson } from '../api/engine-json.ts';
import { readBelowEngineRoot } from '../images/image-directory.ts';

/** Undefined if the container's state file cannot be read, or has no such mark. */
export async function readStopMark(info: InfoJson, containerId: string): Promise<boolean | undefined> {
  const readBelow = async (root: string): Promise<unknown> => {
    const text = await readFile(`${root}/containers/${containerId}/config.v2.json`, 'utf8');
    return (JSON.parse(text) as { readonly HasBeenManuallyStopped?: unknown }).HasBeenManuallyStopped;
  };
  const mark = await readBelowEngineRoot(info, readBelow).catch(() => undefined);
  return typeof mark === 'boolean' ? mark : undefined;
}
