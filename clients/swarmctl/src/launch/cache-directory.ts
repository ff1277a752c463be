import { existsSync, lstatSync, mkdirSync, realpathSync } from 'node:fs';
import path from 'node:path';

const ROOT_UID = 0;
const WRITABLE_BY_OTHERS = 0o022;
/** Others can add entries to such a directory, like /tmp, but cannot rename or remove ours. */
const STICKY = 0o1000;

/**
 * Creates and returns `skep` in the user's cache directory. The cache holds code, so this returns undefined if another
 * user could change or replace the directory, as when sudo keeps the caller's HOME. It also returns undefined if the
 * cache is turned off, the directory cannot be created, or the system has no user IDs.
 */
export function privateCacheDirectory(
  environment: Readonly<Record<string, string | undefined>>,
  uid: number | undefined,
): string | undefined {
  const { HOME = '', XDG_CACHE_HOME = '', NODE_DISABLE_COMPILE_CACHE = '' } = environment;
  const base = path.isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : path.join(HOME, '.cache');
  if (uid === undefined || NODE_DISABLE_COMPILE_CACHE !== '' || !path.isAbsolute(base)) return undefined;
  try {
    const directory = ensureProtected(path.join(ensureProtected(base, uid), 'skep'), uid);
    const { uid: owner, mode } = lstatSync(directory);
    return owner === uid && (mode & WRITABLE_BY_OTHERS) === 0 ? directory : undefined;
  } catch {
    // swarmctl works the same without a cache.
    return undefined;
  }
}

/** Creates a directory if it is missing, but not its parent. Returns its real path. */
function ensureProtected(directory: string, uid: number): string {
  if (!existsSync(directory)) {
    mkdirSync(path.join(mustBeProtected(path.dirname(directory), uid), path.basename(directory)), { mode: 0o700 });
  }
  return mustBeProtected(directory, uid);
}

/** Returns the real path. Throws if anybody but `uid` and root could replace any part of it. */
function mustBeProtected(directory: string, uid: number): string {
  const real = realpathSync.native(directory);
  for (let at = real; ; at = path.dirname(at)) {
    const { uid: owner, mode } = lstatSync(at);
    const isOpen = (mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0;
    if (isOpen || (owner !== uid && owner !== ROOT_UID)) throw new Error(`Another user can change ${at}.`);
    if (at === path.dirname(at)) return real;
  }
}
