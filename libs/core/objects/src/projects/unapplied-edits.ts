// What users are told of edits that a volume does not get.
import { nameSome, shellQuote } from '@skep/base';
import { ancestorsOf, type Unapplied } from './file-merge.ts';

const NAMED_MAX = 5;

/** A sentence or two for each kind. `folder` is the volume's root as the Compose file would write it. */
export function describeUnapplied({ conflicts, databases }: Unapplied, folder: string): readonly string[] {
  const named = (paths: readonly string[]): string =>
    nameSome(
      paths.map((path) => `${folder}/${path}`),
      NAMED_MAX,
    );
  return [
    conflicts.length > 0 &&
      `The project's version of ${named(conflicts)} is not applied, because a container has changed it too. ` +
        `To replace the container's version, deploy with "${overwriteFlagsFor(conflicts, folder)}"` +
        `${conflicts.length > NAMED_MAX ? ', which also deletes the sent files there that the project lacks' : ''}.`,
    databases.length > 0 &&
      `The database ${named(databases)} is not applied, because its volume is in use. ` +
        `To replace the cluster's data with it, deploy with ` +
        `"${overwriteFlagsFor(databases.slice(0, NAMED_MAX), folder)}".`,
  ].filter((text) => text !== false);
}

/** Names a few paths one by one, and many by the innermost folder that has them all. */
export function overwriteFlagsFor(paths: readonly string[], folder: string): string {
  const common = ancestorsOf(paths[0] ?? '').findLast((one) => paths.every((path) => path.startsWith(`${one}/`)));
  return (paths.length > NAMED_MAX ? [common] : paths)
    .map((path) => (path === undefined ? folder : `${folder}/${path}`))
    .map((path) => `--overwrite ${/^[\w./-]+$/.test(path) ? path : shellQuote(path)}`)
    .join(' ');
}
