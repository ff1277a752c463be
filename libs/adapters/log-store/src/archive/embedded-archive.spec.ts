import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';
import { archiveContract, SimRandom } from '@skep/testing';
import { checkParser, malformedBytes } from '@skep/testing/malformed';
import { afterAll, describe, expect, it } from 'vitest';
import { KeyRing } from '../key-ring.ts';
import { NodeFileSystem } from '../node-file-system.ts';
import { SimulatedDisk } from '../testing/simulated-disk.ts';
import { EmbeddedArchive } from './embedded-archive.ts';

const root = mkdtempSync(join(tmpdir(), 'skep-archive-'));
afterAll(() => rmSync(root, { recursive: true }));

const { signal } = new AbortController();
const EVENTS = { kind: 'events' };
const [OLD_KEY, NEW_KEY] = [1, 2].map((byte) => new Uint8Array(32).fill(byte));
const newDirectory = () => mkdtempSync(join(root, 'case-'));
const entry = (major) => ({ position: [major, 0], atMs: Date.now(), data: Buffer.from(`entry ${major}`) });
const append = (archive, major) => archive.append([{ stream: EVENTS, entries: [entry(major)] }], signal);
const texts = async (archive) => (await archive.read(EVENTS, { limit: 100 }, signal)).map(({ data }) => String(data));

function open(options) {
  return new EmbeddedArchive({
    fileSystem: new NodeFileSystem(),
    dataKeys: async () => KeyRing.of(OLD_KEY),
    clock: { wallTimeMs: () => Date.now() },
    logger: { warn: () => undefined },
    ageMsMax: 3_600_000,
    sizeBytesMax: 1024 * 1024,
    ...options,
  });
}

describe('the embedded archive', () => {
  it.each(archiveContract)('$title', ({ run }) => {
    const directory = newDirectory();
    return run({ open: async (limits) => open({ directory, ...limits }) });
  });

  it('deletes expired files without a new entry', async () => {
    const directory = newDirectory();
    let aheadMs = 0;
    const archive = open({ directory, clock: { wallTimeMs: () => Date.now() + aheadMs } });
    await append(archive, 1);
    aheadMs = 7_200_000;
    await archive.append([], signal);
    expect(readdirSync(directory)).toEqual(['keys.json']);
  });

  it('cannot be read with the old data key, or the old key file, after a rotation', async () => {
    const directory = newDirectory();
    let keys = KeyRing.of(OLD_KEY);
    const archive = open({ directory, dataKeys: async () => keys });
    await append(archive, 1);
    const oldKeyFile = readFileSync(join(directory, 'keys.json'));
    keys = keys.renewed(NEW_KEY);
    await archive.rotateKey();
    await append(archive, 2);
    expect(await texts(archive)).toEqual(['entry 1', 'entry 2']);
    expect(await texts(open({ directory, dataKeys: async () => KeyRing.of(NEW_KEY) }))).toHaveLength(2);
    writeFileSync(join(directory, 'keys.json'), oldKeyFile);
    expect(await texts(open({ directory }))).toEqual([]);
  });

  it('keeps what it acknowledged through a power cut at any step, also of a key rotation', async () => {
    for (let steps = 1; ; steps += 1) {
      const fileSystem = new SimulatedDisk(new SimRandom(steps));
      const options = { fileSystem, directory: '/archive' };
      const archive = open(options);
      let acknowledged = 0;
      fileSystem.crashAfter(steps);
      const hasCrashed = await (async () => {
        for (; acknowledged < 4; acknowledged += 1) {
          if (acknowledged === 2) await archive.rotateKey();
          await append(archive, acknowledged + 1);
        }
      })().then(
        () => false,
        () => true,
      );
      if (!hasCrashed) break;
      fileSystem.restart();
      const restarted = open(options);
      expect((await texts(restarted)).length).toBeGreaterThanOrEqual(acknowledged);
      for (const major of [1, 2, 3, 4]) await append(restarted, major);
      expect(await texts(open(options))).toEqual(['entry 1', 'entry 2', 'entry 3', 'entry 4']);
    }
  });

  it.each(['events-000000000001.archive', 'keys.json'])(
    'reads only what was written from a damaged %s',
    async (name) => {
      const fileSystem = new SimulatedDisk(new SimRandom(1));
      const options = { fileSystem, directory: '/archive' };
      const archive = open(options);
      for (const major of [1, 2, 3]) await append(archive, major);
      const intact = new Map();
      for (const path of fileSystem.paths()) {
        fileSystem.damage(path, (bytes) => intact.set(path, Buffer.from(bytes)).get(path));
      }
      const read = async (damaged) => {
        for (const [path, bytes] of intact) {
          await fileSystem.remove(path);
          await (await fileSystem.create(path)).write(0, path.endsWith(name) ? damaged : bytes);
        }
        const found = await texts(open(options));
        expect(found).toEqual(['entry 1', 'entry 2', 'entry 3'].slice(0, found.length));
      };
      await checkParser(malformedBytes(intact.get(`/archive/${name}`)), read, LogStoreError);
    },
  );

  it('refuses a newer format, and leaves its files alone', async () => {
    const directory = newDirectory();
    await append(open({ directory }), 1);
    const path = join(directory, 'events-000000000001.archive');
    const newer = readFileSync(path).fill(2, 8, 9);
    writeFileSync(path, newer);
    await expect(texts(open({ directory }))).rejects.toThrow(/has version 2, and this program reads version 1/);
    expect(readFileSync(path)).toEqual(newer);
  });
});
