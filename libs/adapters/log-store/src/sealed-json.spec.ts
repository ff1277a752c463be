import { SeededRandom } from '@skep/base';
import { beforeEach, describe, expect, it } from 'vitest';
import { readWholeFile, replaceFile } from './file-system.ts';
import { KeyRing } from './key-ring.ts';
import { readSealedJson, writeSealedJson } from './sealed-json.ts';
import { SimulatedDisk } from './testing/simulated-disk.ts';

const PATH = '/raft/member.json';
const VALUE = { address: '10.0.0.1:2377' };
const OLD = new Uint8Array(32).fill(1);
const NEW = new Uint8Array(32).fill(2);

let disk: SimulatedDisk;
beforeEach(async () => {
  disk = new SimulatedDisk(new SeededRandom(1));
  await writeSealedJson(disk, PATH, KeyRing.of(OLD).current, VALUE);
});

async function text(): Promise<string> {
  return Buffer.from(await readWholeFile(disk, PATH)).toString();
}

describe('a sealed value', () => {
  it('can be read with its key alone, and says whether that is the current one', async () => {
    expect(await text()).not.toContain('10.0.0.1');
    expect(await readSealedJson(disk, PATH, KeyRing.of(OLD))).toEqual({ value: VALUE, isSealedWithCurrent: true });
    const rotated = KeyRing.of(NEW, [OLD]);
    expect(await readSealedJson(disk, PATH, rotated)).toEqual({ value: VALUE, isSealedWithCurrent: false });
    await expect(readSealedJson(disk, PATH, KeyRing.of(NEW))).rejects.toMatchObject({
      code: 'corrupt',
      message: '/raft/member.json is encrypted with a different data key',
    });
  });

  it('is written in other bytes each time', async () => {
    const first = await text();
    await writeSealedJson(disk, PATH, KeyRing.of(OLD).current, VALUE);
    expect(await text()).not.toBe(first);
  });

  it('is read where an older program has left it plain, and absent where there is none', async () => {
    await replaceFile(disk, PATH, JSON.stringify(VALUE));
    expect(await readSealedJson(disk, PATH, KeyRing.of(OLD))).toEqual({ value: VALUE, isSealedWithCurrent: false });
    expect(await readSealedJson(disk, '/raft/other.json', KeyRing.of(OLD))).toBeUndefined();
  });

  it('does not open under the name of another file', async () => {
    await replaceFile(disk, '/raft/other.json', await text());
    await expect(readSealedJson(disk, '/raft/other.json', KeyRing.of(OLD))).rejects.toMatchObject({ code: 'corrupt' });
  });

  it.each([
    ['a changed seal', (whole: string) => whole.replace('"sealed":"', '"sealed":"AAAA'), 'corrupt'],
    ['a short salt', (whole: string) => whole.replace(/"salt":"../, '"salt":"'), 'corrupt'],
    ['half of it', (whole: string) => whole.slice(0, 90), 'corrupt'],
    ['nothing in it', () => 'null', 'corrupt'],
    ['a later version', (whole: string) => whole.replace('"version":1', '"version":2'), 'unsupported-version'],
  ])('with %s is refused by name', async (_what, spoil, code) => {
    await replaceFile(disk, PATH, spoil(await text()));
    await expect(readSealedJson(disk, PATH, KeyRing.of(OLD))).rejects.toMatchObject({
      code,
      message: expect.stringContaining(PATH) as unknown,
    });
  });
});
