import type { StackRevision } from '@skep/contracts';
import { PROJECT_PATH_LABEL } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { contentOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

interface RecordedFile {
  readonly volumes?: Readonly<Record<string, { readonly name?: string } | null>>;
}

/** By stack, the keys of its volumes by their names. The store's list is replaced when a revision changes. */
const KEYS = new WeakMap<readonly StackRevision[], Map<string, ReadonlyMap<string | undefined, string>>>();

/** What the stack's file calls the volume: its path, such as ./db, or its key under `volumes`. */
export function volumeKeyOf(view: StoreView, stack: string, name: string): string {
  // Other stacks, and mounts of folders inside it, may share the pin of a host path.
  const project = servicesMounting(view, name)
    .map(({ mount }) => mount)
    .find(({ source, project: one }) => one?.stack === stack && (one.pin?.path ?? source) === source)?.project;
  return (
    project?.path ??
    view.get('pin', name)?.definition?.labels[PROJECT_PATH_LABEL] ??
    keysOf(view, stack).get(name) ??
    (name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name)
  );
}

function keysOf(view: StoreView, stack: string): ReadonlyMap<string | undefined, string> {
  const revisions = view.list('revision');
  const known = KEYS.get(revisions) ?? new Map<string, ReadonlyMap<string | undefined, string>>();
  const keys = known.get(stack) ?? readKeys(view, stack);
  KEYS.set(revisions, known.set(stack, keys));
  return keys;
}

/** From the newest revision that has a file. Of two keys for one volume, the first counts. */
function readKeys(view: StoreView, stack: string): ReadonlyMap<string | undefined, string> {
  for (const revision of revisionsOf(view, stack)) {
    const file = contentOf(revision)?.file;
    if (!file) continue;
    const volumes = Object.entries((JSON.parse(file) as RecordedFile).volumes ?? {});
    return new Map(volumes.map(([key, one]) => [one?.name, key] as const).reverse());
  }
  return new Map();
}
