import { describe, expect, it } from 'vitest';
import { tarOf } from '../../testing/tar-archive.ts';
import { readTar } from './tar-reader.ts';

describe.each([1, 700, 100_000])('an archive in chunks of %i bytes', (size) => {
  async function read(archive, isWanted = (_name) => true) {
    async function* chunks() {
      for (let at = 0; at < archive.length; at += size) yield archive.subarray(at, at + size);
    }
    const found = [];
    for await (const { kind, name, linkTarget, contents } of readTar(chunks())) {
      const text = isWanted(name) ? Buffer.concat(await Array.fromAsync(contents)).toString() : '';
      found.push(`${kind} ${name} ${linkTarget}${text}`.trim());
    }
    return found;
  }

  it('may have no entries, like that of an empty directory', async () => {
    expect(await read(tarOf())).toEqual([]);
  });

  it('gives each entry its own contents, whether or not those before it were read', async () => {
    const archive = tarOf(
      { name: 'skipped', text: 'x'.repeat(1_500) },
      { name: 'unknown', type: 'Z', text: 'z' },
      { name: 'empty' },
      { name: 'a', text: 'rows' },
    );
    const wanted = ['file skipped', 'special unknown', 'file empty', 'file a rows'];
    expect(await read(archive, (name) => name !== 'skipped')).toEqual(wanted);
  });

  it('keeps the bytes of names that are not UTF-8', async () => {
    const pax = (records) => ({ name: 'pax', type: 'x', text: records });
    const archive = tarOf(
      ...[pax('13 path=caf#\n'), { name: 'caf', text: 'rows' }],
      ...[pax('17 linkpath=caf#\n13 path=caf%\n'), { name: 'caf', link: 'caf' }],
    );
    const inLatin1 = Buffer.from(archive.toString('latin1').replaceAll('#', 'é').replaceAll('%', 'è'), 'latin1');
    expect(await read(inLatin1)).toEqual(['file café rows', 'symlink cafè café']);
  });

  const whole = tarOf({ name: 'a', text: 'rows' }, { name: 'b' });
  it.each([
    ['is empty', Buffer.alloc(0)],
    ['ends between two entries', whole.subarray(0, 1_024)],
    ['has a wrong checksum', Buffer.from(whole).fill('c', 1_024, 1_025)],
    ['has an invalid PAX record', tarOf({ name: 'pax', type: 'x', text: '99 path=a\n' }, { name: 'a' })],
  ])('is refused if it %s', async (_name, archive) => {
    await expect(read(archive)).rejects.toThrow('arrived damaged');
  });
});
