import { parseFileReference } from '@skep/compose/values';
import type { ContainerFiles, FileReference } from '@skep/contracts';
import { containerPath, type FileKind } from '@skep/objects';
import type { FlagReader } from './flag-reader.ts';
import { changeList } from './list-change.ts';

/** Applies the secret and config flags. A new file replaces an existing one at the same path. */
export function changeFiles(before: ContainerFiles | undefined, flags: FlagReader): ContainerFiles | undefined {
  const change = (kind: FileKind): readonly FileReference[] => {
    const gone = new Set(flags.removed(kind));
    return changeList(
      before?.[`${kind}s`] ?? [],
      {
        add: flags.parseAdded(kind, parseFileReference),
        remove: ({ source, name }) => gone.has(source) || gone.has(name),
      },
      (reference) => containerPath(kind, reference),
    );
  };
  const files = { secrets: change('secret'), configs: change('config') };
  return files.secrets.length + files.configs.length === 0 ? undefined : files;
}
