import type { StackBuild } from '@skep/compose';
import { type ContextListing, type Folder, listFolder } from './build-context.ts';
import { refusalOf, servedNameOf } from './build-named-contexts.ts';
import { type Redaction, withoutSecrets } from './build-redaction.ts';

/** Finds a context by the name that BuildKit asks for. An additional one need not exist until then. */
export function folderLookup(
  build: StackBuild,
  main: ContextListing | undefined,
  redaction: Redaction,
): (servedName: string) => Promise<Folder> {
  const list = async (servedName: string): Promise<Folder> => {
    if (servedName === 'context' && main !== undefined) return main;
    for (const context of build.additionalContexts) {
      if (context.kind === 'unusable' && servedNameOf(context.name) === servedName) throw refusalOf(context);
      if (context.kind !== 'folder' || servedNameOf(context.source) !== servedName) continue;
      return listFolder(context.source).catch((cause: Error) => {
        const problem = `the additional context "${context.name}" cannot be read: ${cause.message}`;
        throw new Error(`${problem}. Correct its path.`, { cause });
      });
    }
    throw new Error(`the build has no context "${servedName}"`);
  };
  // Cached, because BuildKit asks for each context twice, and searching it for secrets reads all its files.
  const folders = new Map<string, Promise<Folder>>();
  return (servedName) => {
    const folder = folders.get(servedName) ?? list(servedName).then((one) => withoutSecrets(one, redaction));
    folders.set(servedName, folder);
    return folder;
  };
}
