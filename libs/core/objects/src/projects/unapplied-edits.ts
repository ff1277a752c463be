// What users are told of edits that a volume does not get. `folder` is its root as the Compose file would write it.
import { nameSome, shellQuote } from '@skep/base';
import { ancestorsOf } from './file-merge.ts';

const NAMED_MAX = 5;

export function describeConflicts(conflicts: readonly string[], folder: string): string {
  return (
    `The project's version of ${namePaths(conflicts, folder)} is not applied, because a container has changed it ` +
    `too. To replace the container's version, deploy with "${overwriteFlagsFor(conflicts, folder)}"` +
    `${conflicts.length > NAMED_MAX ? ', which also deletes the sent files there that the project lacks' : ''}.`
  );
}

export function describeDatabases(databases: readonly string[], folder: string): string {
  return (
    `The database ${namePaths(databases, folder)} is not applied, because its volume is in use. ` +
    `To replace the cluster's data with it, deploy with "${overwriteFlagsFor(databases.slice(0, NAMED_MAX), folder)}".`
  );
}

export function namePaths(paths: readonly string[], folder: string): string {
  return nameSome(
    paths.map((path) => `${folder}/${path}`),
    NAMED_MAX,
  );
}

/** Names a few paths one by one, and many by the innermost folder that has them all. */
export function overwriteFlagsFor(paths: readonly string[], folder: string): string {
  const common = ancestorsOf(paths[0] ?? '').findLast((one) => paths.every((path) => path.startsWith(`${one}/`)));
  return (paths.length > NAMED_MAX ? [common] : paths)
    .map((path) => (path === undefined ? folder : `${folder}/${path}`))
    .map((path) => `--overwrite ${/^[\w./-]+$/.test(path) ? path : shellQuote(path)}`)
    .join(' ');
}
