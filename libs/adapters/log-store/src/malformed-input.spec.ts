import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogStoreError } from '@skep/ports';
import { checkParser, inChunks, malformedBytes, malformedJson } from '@skep/testing/malformed';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readDataKeys, writeDataKeys } from './data-key-file.ts';
import { readLogDirectory } from './directory-reader.ts';
import { KeyRing } from './key-ring.ts';
import { decodeItems, encodeItems } from './log-item.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { readSealedJson, writeSealedJson } from './sealed-json.ts';
import { SegmentedLogStore } from './segmented-log-store.ts';
import { readSnapshotData } from './snapshot-file.ts';

const root = mkdtempSync(join(tmpdir(), 'skep-malformed-'));
const directory = join(root, 'log');
const fileSystem = new NodeFileSystem();
const dataKey = new Uint8Array(32).fill(7);
const keys = KeyRing.of(dataKey);
const entries = [1, 2, 3].map((index) => ({ index, term: 1, kind: 'normal', data: Buffer.from(`entry ${index}`) }));
const hardState = { term: 1, vote: 'a1', commit: 1 };

beforeAll(async () => {
  const store = new SegmentedLogStore({ directory, dataKey, preallocationBytes: 64 });
  await store.recover();
  for (const entry of entries) await store.append({ entries: [entry], hardState, mustSync: true });
  await store.saveSnapshot({ index: 1, term: 1, confState: { voters: ['a1'], learners: [] } }, inChunks('the state'));
  await store.close();
  await writeDataKeys(fileSystem, root, [dataKey]);
  await writeSealedJson(fileSystem, join(root, 'member.json'), keys.current, { raftId: 'a1' });
});
afterAll(() => rmSync(root, { recursive: true }));

async function checkFile(file, read) {
  const intact = readFileSync(file);
  const inputs = /\.(json|key)$/.test(file) ? malformedJson(JSON.parse(String(intact))) : malformedBytes(intact);
  await read();
  const damageAndRead = (input) => {
    // Truncating a file would make ext4 flush it.
    rmSync(file);
    writeFileSync(file, input);
    return read();
  };
  await checkParser(inputs, damageAndRead, LogStoreError).finally(() => writeFileSync(file, intact));
}

it.each(['.segment', '.snapshot', 'format.json'])('refuses a damaged %s, or reads only what was written', (ending) =>
  checkFile(
    join(
      directory,
      readdirSync(directory).find((name) => name.endsWith(ending)),
    ),
    async () => {
      const { replay, snapshot } = await readLogDirectory(fileSystem, directory, keys);
      for (const { index, data } of replay.entries) expect(String(Buffer.from(data))).toBe(`entry ${index}`);
      const pieces = await Array.fromAsync(readSnapshotData(fileSystem, snapshot.path, keys));
      expect(String(Buffer.concat(pieces))).toBe('the state');
    },
  ),
);

it('refuses a damaged data.key, or reads keys of the right length', () =>
  checkFile(join(root, 'data.key'), async () => {
    for (const key of await readDataKeys(fileSystem, root)) expect(key).toHaveLength(32);
  }));

it('refuses a damaged member.json, or reads what was written', () =>
  checkFile(join(root, 'member.json'), async () => {
    const { value } = await readSealedJson(fileSystem, join(root, 'member.json'), keys);
    // Another object counts as a plain file, whose fields the caller checks.
    expect([{ raftId: 'a1' }, {}, { x: null }]).toContainEqual(value);
  }));

it("refuses a record's items, or reads ones that it can write again", () => {
  const items = [...entries.map((entry) => ({ kind: 'entry', entry })), { kind: 'hard-state', hardState }];
  return checkParser(malformedBytes(encodeItems(items)), (bytes) => {
    const read = decodeItems(bytes);
    if (read !== undefined) expect(decodeItems(encodeItems(read))).toHaveLength(read.length);
  });
});
