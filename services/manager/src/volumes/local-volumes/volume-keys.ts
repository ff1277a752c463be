import { PROJECT_PATH_LABEL } from '@skep/objects';
import { servicesMounting } from '@skep/scheduling';
import type { StoreView } from '@skep/store';
import { contentOf } from '../../state/revision-content.ts';
import { revisionsOf } from '../../state/stack-revisions.ts';

interface RecordedFile {
  readonly volumes?: Readonly<Record<string, { readonly name?: string } | null>>;
}

/** What the stack's file calls the volume: its path, such as ./db, or its key under `volumes`. */
export function volumeKeyOf(view: StoreView, stack: string, name: string): string {
  const [mount] = servicesMounting(view, name).map((use) => use.mount);
  const path = mount?.project?.path ?? view.get('pin', name)?.definition?.labels[PROJECT_PATH_LABEL];
  if (path !== undefined) return path;
  for (const revision of revisionsOf(view, stack)) {
    const file = contentOf(revision)?.file;
    if (!file) continue;
    const found = Object.entries((JSON.parse(file) as RecordedFile).volumes ?? {}).find(
      ([, one]) => one?.name === name,
    );
    if (found !== undefined) return found[0];
    break;
  }
  return name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}
