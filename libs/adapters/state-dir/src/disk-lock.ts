import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { readJson, StateError, syncDirectory, writeFileAtomic, writeJson } from './atomic-file.ts';
import { createKeyPair, decrypt, encrypt, fromEnvelope, isEnvelope, toEnvelope } from './key-envelope.ts';
import { parseUnlockKey } from './unlock-key.ts';

const SECRET_MODE = 0o600;
const PHASES = ['locking', 'locked', 'unlocking'] as const;

export const LOCKED_MESSAGE =
  'This manager is locked. Run "swarmctl cluster unlock" on its machine, and enter the unlock key.';

/** lock.json. Keys are in base64. */
interface LockFile {
  readonly format: 1;
  /** Except when `locked`, some key files may be encrypted and others not. */
  readonly phase: (typeof PHASES)[number];
  readonly publicKey: string;
  /** Encrypted with the unlock key, except when `unlocking`. */
  readonly privateKey: string;
}

/** What `DiskLock.follow` has done. */
export type LockChange = 'locked' | 'key-changed' | 'unlocked' | 'none';

/**
 * Autolock for one state directory. The node's key and the data keys are encrypted for a key pair of this machine,
 * whose private half is encrypted with the unlock key. Any process can therefore write a key, only one that was given
 * the unlock key can read it, and a new unlock key changes one file. Every key file says whether it is encrypted.
 */
export class DiskLock {
  private readonly directory: string;
  private readonly file: string;
  private opened: { readonly publicKey: string; readonly privateKey: Buffer } | undefined;

  constructor(directory: string) {
    this.directory = directory;
    this.file = path.join(directory, 'lock.json');
  }

  /** Whether this process needs the unlock key. */
  async isLocked(): Promise<boolean> {
    const lock = await this.load();
    return lock !== undefined && this.privateKeyOf(lock) === undefined;
  }

  /** Lets this process read the keys. Writes nothing. Rejects with StateError `wrong-key`. */
  async unlock(unlockKey: string): Promise<void> {
    const secret = mustParse(unlockKey);
    const lock = await this.load();
    if (lock === undefined || lock.phase === 'unlocking') return;
    const privateKey = decrypt(secret, Buffer.from(lock.privateKey, 'base64'));
    if (privateKey === undefined) {
      throw new StateError(
        'wrong-key',
        'This is not the unlock key of this manager. If the key changed while the manager was down or locked, ' +
          'enter the previous key.',
      );
    }
    this.opened = { publicKey: lock.publicKey, privateKey };
  }

  /** What to write to a key file now. */
  async seal(plain: Uint8Array): Promise<Uint8Array> {
    const lock = await this.load();
    if (lock === undefined || lock.phase === 'unlocking') return plain;
    try {
      return toEnvelope(Buffer.from(lock.publicKey, 'base64'), plain);
    } catch (cause) {
      throw new StateError('corrupt', `${this.file} has an invalid public key. Restore it from a backup.`, { cause });
    }
  }

  /** The key in the bytes of `file`. Rejects with StateError `locked` or `corrupt`. */
  async open(bytes: Uint8Array, file: string): Promise<Uint8Array> {
    if (!isEnvelope(bytes)) return bytes;
    const lock = await this.load();
    const privateKey = lock && this.privateKeyOf(lock);
    if (lock !== undefined && privateKey === undefined) throw new StateError('locked', LOCKED_MESSAGE);
    const plain = privateKey && fromEnvelope(privateKey, bytes);
    if (plain !== undefined) return plain;
    throw new StateError('corrupt', `${file} cannot be decrypted with ${this.file}. Restore both from one backup.`);
  }

  /** Whether the directory is fully locked with this key, or has no lock when there is no key. */
  async matches(unlockKey: string | undefined): Promise<boolean> {
    const lock = await this.load();
    if (lock === undefined || unlockKey === undefined) return lock === undefined && unlockKey === undefined;
    return lock.phase === 'locked' && opens(unlockKey, lock);
  }

  /**
   * Locks the directory with this key, or removes the lock when there is none. Continues an interrupted change.
   * `rotateDataKey` must rewrite raft/data.key through `seal`: that file belongs to the running log store.
   */
  async follow(unlockKey: string | undefined, rotateDataKey: () => Promise<unknown>): Promise<LockChange> {
    if (await this.matches(unlockKey)) return 'none';
    const before = await this.load();
    const { publicKey, privateKey } = this.keepKeyPair(before);
    const save = async (phase: LockFile['phase']): Promise<void> => {
      const stored = unlockKey === undefined ? privateKey : encrypt(mustParse(unlockKey), privateKey);
      const lock: LockFile = { format: 1, phase, publicKey, privateKey: stored.toString('base64') };
      await writeJson(this.file, lock, SECRET_MODE);
    };
    if (unlockKey !== undefined && before?.phase === 'locked') {
      await save('locked');
      await removeUnfinished(this.file);
      return 'key-changed';
    }
    await save(unlockKey === undefined ? 'unlocking' : 'locking');
    await this.rewriteKeyFiles();
    await rotateDataKey();
    await (unlockKey === undefined ? this.remove() : save('locked'));
    return unlockKey === undefined ? 'unlocked' : 'locked';
  }

  /** Whatever is still encrypted can never be read again. */
  async remove(): Promise<void> {
    await rm(this.file, { force: true });
    await removeUnfinished(this.file);
    await syncDirectory(this.directory);
  }

  /** Brings a key file into the form that `seal` gives now. Does nothing if it is missing. */
  async rewrite(file: string): Promise<void> {
    const bytes = await readBytes(file);
    if (bytes === undefined || isEnvelope(bytes) === isEnvelope(await this.seal(new Uint8Array()))) return;
    // The other process of the machine may renew the node's key meanwhile.
    const isUnchanged = async (): Promise<boolean> => (await readBytes(file))?.equals(bytes) === true;
    const plain = await this.open(bytes, file);
    await writeKeyFile(file, () => this.seal(plain), isUnchanged);
  }

  private async rewriteKeyFiles(): Promise<void> {
    const nodeKey = path.join(this.directory, 'certificates', 'node.key');
    await this.rewrite(nodeKey);
    for (const file of [this.file, nodeKey]) await removeUnfinished(file);
    for (const entry of await readdir(this.directory, { withFileTypes: true })) {
      if (!entry.isDirectory() || !/^raft(\.|$)/.test(entry.name)) continue;
      const dataKey = path.join(this.directory, entry.name, 'data.key');
      await removeUnfinished(dataKey);
      if (entry.name === 'raft') continue;
      await rm(`${dataKey}.unfinished`, { force: true });
      await this.rewrite(dataKey).catch((error: unknown) => {
        // A copy from before a demotion belongs to a lock that is gone.
        if (!(error instanceof StateError && error.code === 'corrupt')) throw error;
      });
    }
  }

  private keepKeyPair(lock: LockFile | undefined): NonNullable<DiskLock['opened']> {
    if (lock === undefined) {
      const { publicKey, privateKey } = createKeyPair();
      this.opened = { publicKey: publicKey.toString('base64'), privateKey };
    } else {
      const privateKey = this.privateKeyOf(lock);
      if (privateKey === undefined) throw new StateError('locked', LOCKED_MESSAGE);
      this.opened = { publicKey: lock.publicKey, privateKey };
    }
    return this.opened;
  }

  private privateKeyOf(lock: LockFile): Buffer | undefined {
    if (lock.phase === 'unlocking') return Buffer.from(lock.privateKey, 'base64');
    return this.opened?.publicKey === lock.publicKey ? this.opened.privateKey : undefined;
  }

  private async load(): Promise<LockFile | undefined> {
    try {
      return await readJson(this.file, isLockFile);
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      // The usual advice, to remove the file, would destroy the keys.
      const remedy = 'Restore it from a backup, or remove the directory and join again.';
      throw new StateError('corrupt', `${this.file} is damaged. ${remedy}`, { cause: error });
    }
  }
}

function mustParse(unlockKey: string): Uint8Array {
  const secret = parseUnlockKey(unlockKey);
  if (secret !== undefined) return secret;
  throw new StateError(
    'wrong-key',
    'This is not an unlock key. Enter the whole key: SWMKEY-1- and 43 more characters.',
  );
}

function opens(unlockKey: string, lock: LockFile): boolean {
  return decrypt(mustParse(unlockKey), Buffer.from(lock.privateKey, 'base64')) !== undefined;
}

/**
 * Replaces a key file. Locking or unlocking the directory removes temporary files, including that of a write in
 * progress. The write is then repeated, in the form that `encode` gives by then.
 */
export async function writeKeyFile(
  file: string,
  encode: () => Promise<Uint8Array>,
  mayReplace?: () => Promise<boolean>,
): Promise<void> {
  try {
    await writeFileAtomic(file, await encode(), SECRET_MODE, mayReplace);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    await writeFileAtomic(file, await encode(), SECRET_MODE, mayReplace);
  }
}

/** Removes the temporary files that interrupted writes of `file` have left, which may hold a plain key. */
async function removeUnfinished(file: string): Promise<void> {
  const { dir, base } = path.parse(file);
  const names = (await readdir(dir)).filter((name) => /^\.?(.+)\.[\da-f]{8}$/.exec(name)?.[1] === base);
  for (const name of names) await rm(path.join(dir, name), { force: true });
  if (names.length > 0) await syncDirectory(dir);
}

async function readBytes(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

function isLockFile(value: unknown): value is LockFile {
  if (typeof value !== 'object' || value === null) return false;
  const { format, phase, publicKey, privateKey } = value as Record<string, unknown>;
  const hasKeys = typeof publicKey === 'string' && typeof privateKey === 'string';
  return format === 1 && PHASES.some((known) => known === phase) && hasKeys;
}
