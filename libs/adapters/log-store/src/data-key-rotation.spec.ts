import { SeededRandom } from '@skep/base';
import type { Entry, SnapshotMeta } from '@skep/raft';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DATA_KEY_FILE, readDataKeys, writeDataKeys } from './data-key-file.ts';
import { listSealedFiles } from './sealed-files.ts';
import { keyCheckOf } from './sealing.ts';
import { SegmentedLogStore } from './segmented-log-store.ts';
import { SimulatedDisk } from './testing/simulated-disk.ts';

const RAFT = '/raft';
const LOG = '/raft/log';

function key(number: number): Uint8Array {
  return new Uint8Array(32).fill(number);
}

async function* stream(text: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(text);
}

/** A manager's disk as far as keys are concerned: one entry after the other, rotations and snapshots in between. */
class Machine {
  readonly disk: SimulatedDisk;
  store: SegmentedLogStore | undefined;
  written = 0;
  snapshotAt = 0;

  constructor(seed: number) {
    this.disk = new SimulatedDisk(new SeededRandom(seed));
  }

  async begin(): Promise<void> {
    const file = await this.disk.create(`${RAFT}/${DATA_KEY_FILE}`);
    await file.write(0, key(1));
    await file.syncData();
    await this.disk.syncDirectory();
    await this.start();
  }

  async start(): Promise<number> {
    const keys = await readDataKeys(this.disk, RAFT);
    if (keys === undefined) throw new Error('the key file is gone');
    const [dataKey, ...earlierDataKeys] = keys;
    this.store = new SegmentedLogStore({
      directory: LOG,
      dataKey,
      earlierDataKeys,
      saveDataKeys: (dataKeys) => writeDataKeys(this.disk, RAFT, dataKeys),
      fileSystem: this.disk,
      segmentBytes: 2048,
    });
    const { entries, snapshot } = await this.store.recover();
    for await (const part of snapshot?.read() ?? []) expect(part.length).toBeGreaterThan(0);
    return entries.at(-1)?.index ?? snapshot?.meta.index ?? 0;
  }

  async append(): Promise<void> {
    const index = this.written + 1;
    const entry: Entry = { index, term: 1, kind: 'normal', data: new Uint8Array(300) };
    await this.store?.append({ entries: [entry], hardState: { term: 1, vote: '', commit: index }, mustSync: true });
    this.written = index;
  }

  async snapshot(): Promise<void> {
    if (this.written === this.snapshotAt) await this.append();
    const meta: SnapshotMeta = { index: this.written, term: 1, confState: { voters: ['a'], learners: [] } };
    await this.store?.saveSnapshot(meta, stream(`state at ${meta.index}`));
    this.snapshotAt = meta.index;
    await this.store?.compact(meta.index);
  }

  async keyNumbers(): Promise<readonly (number | undefined)[]> {
    return ((await readDataKeys(this.disk, RAFT)) ?? []).map(([first]) => first);
  }
}

describe('a rotation of the data key', () => {
  it('seals what follows with the new key and forgets the old one with its last file', async () => {
    const machine = new Machine(1);
    await machine.begin();
    await machine.snapshot();
    await machine.append();
    await machine.store?.rotateDataKey(key(2));
    expect(await machine.keyNumbers()).toEqual([2, 1]);
    expect(await machine.store?.filesOfEarlierKeys()).toEqual([
      'log-0000000000000001.segment',
      'snapshot-0000000000000001-0000000000000001.snapshot',
    ]);
    // The snapshot before this one is kept, and needs its key.
    await machine.snapshot();
    expect(await machine.keyNumbers()).toEqual([2, 1]);
    expect(await machine.store?.filesOfEarlierKeys()).toEqual(['snapshot-0000000000000001-0000000000000001.snapshot']);
    await machine.snapshot();
    expect(await machine.store?.filesOfEarlierKeys()).toEqual([]);
    expect(await machine.keyNumbers()).toEqual([2]);
    const files = await listSealedFiles(machine.disk, LOG);
    expect(files.map(({ keyCheck }) => keyCheck)).toEqual(files.map(() => keyCheckOf(key(2))));
    await machine.store?.close();
    expect(await machine.start()).toBe(machine.written);
  });

  it('may be asked for while a snapshot is taken that makes an earlier key superfluous', async () => {
    const machine = new Machine(1);
    await machine.begin();
    await machine.snapshot();
    await machine.store?.rotateDataKey(key(2));
    await machine.snapshot();
    expect(await machine.keyNumbers()).toEqual([2, 1]);
    await machine.append();
    await Promise.all([machine.snapshot(), machine.store?.rotateDataKey(key(3))]);
    expect(await machine.keyNumbers()).toEqual([3, 2]);
    await machine.store?.close();
    expect(await machine.start()).toBe(machine.written);
  });

  it('stops the log store when the keys can not be kept', async () => {
    const machine = new Machine(1);
    await machine.begin();
    machine.disk.inject({ operation: 'write', code: 'ENOSPC', after: 0 });
    await expect(machine.store?.rotateDataKey(key(2))).rejects.toMatchObject({ code: 'failed' });
    await expect(machine.append()).rejects.toMatchObject({ code: 'failed' });
    await machine.store?.close();
    machine.disk.restart();
    await machine.start();
    expect(await machine.keyNumbers()).toEqual([1]);
  });

  it('leaves a directory that can be read, wherever the power fails', async () => {
    const step = fc.constantFrom('append', 'rotate', 'snapshot');
    const property = fc.asyncProperty(
      fc.integer(),
      fc.array(step, { minLength: 1, maxLength: 8 }),
      fc.nat(60),
      async (seed, steps, operations) => {
        const machine = new Machine(seed);
        await machine.begin();
        machine.disk.crashAfter(operations);
        let nextKey = 2;
        try {
          for (const one of steps) {
            if (one === 'append') await machine.append();
            else if (one === 'snapshot') await machine.snapshot();
            else await machine.store?.rotateDataKey(key(nextKey++));
          }
        } catch (error) {
          if (!machine.disk.crashed) throw error;
        }
        await machine.store?.abandon();
        machine.disk.restart();
        expect(await machine.start()).toBeGreaterThanOrEqual(machine.written);
      },
    );
    await fc.assert(property, { numRuns: Number(process.env['SKEP_PROPERTY_RUNS'] ?? 300) });
  });
});

describe('the file of the data keys', () => {
  async function read(text: string): Promise<unknown> {
    const disk = new SimulatedDisk(new SeededRandom(1));
    await (await disk.create(`${RAFT}/${DATA_KEY_FILE}`)).write(0, Buffer.from(text));
    return readDataKeys(disk, RAFT);
  }

  it.each([
    ['half a key', 'x'.repeat(16), 'corrupt'],
    ['no keys', '{"format":"skep-data-keys","version":1,"sealedWith":"nothing","keys":[]}', 'corrupt'],
    ['a short key', '{"format":"skep-data-keys","version":1,"sealedWith":"nothing","keys":["00"]}', 'corrupt'],
    ['something else', 'null', 'corrupt'],
    [
      'a later version',
      '{"format":"skep-data-keys","version":2,"sealedWith":"nothing","keys":[]}',
      'unsupported-version',
    ],
    [
      'keys under an unlock key',
      '{"format":"skep-data-keys","version":1,"sealedWith":"unlock-key","keys":[]}',
      'unsupported-version',
    ],
  ])('with %s is refused by name', async (_what, text, code) => {
    await expect(read(text)).rejects.toMatchObject({
      code,
      message: expect.stringContaining('/raft/data.key') as unknown,
    });
  });
});
