// @module-tag openssl
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkParser, malformedText } from '@skep/testing/malformed';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { StateError, writeFileAtomic } from './atomic-file.ts';
import { StateDirectory } from './state-directory.ts';
import { formatUnlockKey } from './unlock-key.ts';

/** Once the steps are used up, every call that could change the disk fails, as if the process had died. */
const crash = vi.hoisted(() => {
  // Test files share their modules, and an earlier one may have loaded these with the real file system.
  vi.resetModules();
  return { stepsLeft: Infinity };
});
const race = vi.hoisted(() => ({}));
vi.mock('node:fs/promises', async (original) => {
  const real = await original();
  const counted =
    (call) =>
    async (...parameters) => {
      crash.stepsLeft -= 1;
      if (crash.stepsLeft < 0) throw new Error('crashed');
      return call(...parameters);
    };
  const rename = async (from, to) => {
    await race.beforeRename?.(to);
    await real.rename(from, to);
  };
  return { ...real, open: counted(real.open), rename: counted(rename), rm: counted(real.rm) };
});

afterAll(() => void vi.resetModules());

const parent = mkdtempSync(path.join(tmpdir(), 'skep-lock-'));
afterAll(() => rmSync(parent, { recursive: true, force: true }));

const [OLD, NEW] = [1, 2].map((byte) => formatUnlockKey(new Uint8Array(32).fill(byte)));
const DATA_KEY = 'a plain data key';
const DATA_KEY_FILES = ['raft/data.key', 'raft.set-aside-1/data.key'];
const settings = {
  nodeId: 'n1',
  clusterId: 'c1',
  role: 'manager',
  managerAddresses: [],
  advertiseAddress: '',
  listenAddress: '',
};
let manager, renewed, worker;
beforeAll(() => {
  [manager, renewed, worker] = ['manager', 'manager', 'worker'].map((role) => {
    const [key, certificate] = [path.join(parent, 'key'), path.join(parent, 'crt')];
    const args = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj'.split(' ');
    execFileSync('openssl', [...args, `/OU=swarm-${role}`, '-keyout', key, '-out', certificate], { stdio: 'ignore' });
    const certificatePem = readFileSync(certificate, 'utf8');
    return { rootCertificatePem: certificatePem, certificatePem, privateKeyPem: readFileSync(key, 'utf8') };
  });
});

async function createManager(unlockKey) {
  const state = await StateDirectory.open(mkdtempSync(path.join(parent, 'state-')));
  await state.saveIdentity({ settings, certificates: manager });
  writeFileSync(path.join(state.raftPath, 'data.key'), DATA_KEY);
  cpSync(state.raftPath, `${state.raftPath}.set-aside-1`, { recursive: true });
  writeFileSync(path.join(state.path, 'certificates/.node.key.0123abcd'), manager.privateKeyPem);
  await follow(state, unlockKey);
  return state;
}

function follow(state, unlockKey) {
  return state.lock.follow(unlockKey, async () => {
    await writeFileAtomic(path.join(state.raftPath, 'data.key'), await state.lock.seal(Buffer.from(DATA_KEY)), 0o600);
  });
}

function contentsOf({ path: directory }) {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(path.join(entry.parentPath, entry.name), 'utf8'))
    .join('\n');
}

async function expectOpen(state) {
  expect((await state.loadIdentity()).certificates).toEqual(manager);
  for (const name of DATA_KEY_FILES) {
    expect(String(await state.lock.open(readFileSync(path.join(state.path, name)), name))).toBe(DATA_KEY);
  }
}

describe('a crash at any step', () => {
  it.each([
    ['locking', undefined, NEW],
    ['rotating the key', OLD, NEW],
    ['removing the lock', OLD, undefined],
  ])('of %s leaves a manager that opens and finishes', async (_name, from, to) => {
    let steps = 0;
    for (let hasCrashed = true; hasCrashed; steps += 1) {
      const state = await createManager(from);
      crash.stepsLeft = steps;
      await follow(state, to).catch((error) => expect(error.message).toBe('crashed'));
      hasCrashed = crash.stepsLeft < 0;
      crash.stepsLeft = Infinity;

      const restarted = await StateDirectory.open(state.path);
      if (await restarted.lock.isLocked()) await restarted.lock.unlock(NEW).catch(() => restarted.lock.unlock(from));
      await expectOpen(restarted);
      await follow(restarted, to);

      const finished = await StateDirectory.open(state.path);
      expect(await finished.lock.isLocked()).toBe(to !== undefined);
      if (to !== undefined) {
        expect(contentsOf(state)).not.toMatch(/PRIVATE KEY|plain data key|"unlocking"|"locking"/);
        await finished.lock.unlock(to);
      }
      await expectOpen(finished);
    }
    expect(steps).toBeGreaterThan(3);
  });
});

describe('a locked directory', () => {
  const restart = async () => StateDirectory.open((await createManager(NEW)).path);

  it('opens with its key alone, whatever whitespace surrounds it', async () => {
    const state = await restart();
    const before = contentsOf(state);
    for (const key of [OLD, '', NEW.slice(0, -1), `${NEW}A`]) {
      await expect(state.lock.unlock(key)).rejects.toMatchObject({ code: 'wrong-key' });
    }
    await expect(state.loadIdentity()).rejects.toMatchObject({ code: 'locked' });
    await expect(follow(state, undefined)).rejects.toMatchObject({ code: 'locked' });
    await state.lock.unlock(` \t${NEW}\r\n`);
    await expectOpen(state);
    expect(contentsOf(state)).toBe(before);
  });

  it('encrypts the keys that a process without the unlock key saves', async () => {
    const state = await restart();
    await state.saveCertificates(renewed);
    rmSync(path.join(state.raftPath, 'data.key'));
    await state.ensureDataKey();
    expect(contentsOf(state)).not.toContain('PRIVATE KEY');
    expect(readFileSync(path.join(state.raftPath, 'data.key'), 'utf8')).toContain('LOCKED KEY');
    state.borrowKeyFrom(async () => renewed.privateKeyPem);
    expect((await state.loadIdentity()).certificates).toEqual(renewed);
  });

  it('needs no key after a demotion, and can be locked again', async () => {
    const state = await restart();
    await state.saveCertificates(worker);
    await state.removeLog();
    expect(await state.lock.isLocked()).toBe(false);
    expect((await state.loadIdentity()).certificates).toEqual(worker);
    expect(await follow(state, OLD)).toBe('locked');
  });

  it('has no lock after leaving', async () => {
    const state = await restart();
    await state.leaveCluster();
    expect(existsSync(path.join(state.path, 'lock.json'))).toBe(false);
  });
});

it.each(['node.crt', 'node.key'])('refuses a damaged %s, or loads an identity', async (name) => {
  const state = await createManager(NEW);
  const file = path.join(state.path, 'certificates', name);
  const load = async (text) => {
    writeFileSync(file, text);
    expect((await state.loadIdentity()).certificates.privateKeyPem).toBe(manager.privateKeyPem);
  };
  await checkParser(malformedText(readFileSync(file, 'utf8')), load, StateError);
});

it.each([
  ['locked', undefined, NEW],
  ['unlocked', OLD, undefined],
])('saves a key although the directory is %s during the write', async (_name, from, to) => {
  const state = await createManager(from);
  race.beforeRename = async (file) => {
    if (!file.endsWith('node.key')) return;
    race.beforeRename = undefined;
    await follow(state, to);
  };
  await state.saveCertificates(renewed);
  expect((await state.loadIdentity()).certificates).toEqual(renewed);
  expect(contentsOf(state).includes('PRIVATE KEY')).toBe(to === undefined);
});
