import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { aTask } from '@skep/testing';
import { checkParser, malformedJson, malformedText } from '@skep/testing/malformed';
import { afterAll, expect, it } from 'vitest';
import { ContactFile } from './tasks/fencing/contact-file.ts';
import { ImageRecord } from './images/image-record.ts';
import { KeyStore } from './network/encryption/key-store.ts';
import { StateFile } from './network/model/state-file.ts';
import { AssignmentFile } from './tasks/assignment-file.ts';

const directory = mkdtempSync(`${tmpdir()}/skep-malformed-`);
const file = `${directory}/0-1.key`;
afterAll(() => rmSync(directory, { recursive: true }));

async function loadImages() {
  const record = new ImageRecord(file);
  await record.load();
  return [...record.all.map(({ reference }) => reference), ...record.poolImages.map(({ name }) => name)];
}

it.each([
  ['tasks', { tasks: [aTask()] }, async () => (await new AssignmentFile(file).load()).map(({ id }) => id)],
  ['images', { images: [{ reference: 'a', id: 'b' }], poolImages: [{ name: 'a', imageId: 'b' }] }, loadImages],
  ['last contact', { bootId: 'a', sinceBootMs: 1 }, async () => [(await new ContactFile(file).load())?.bootId ?? '']],
  [
    'network state',
    { state: { peers: [], networks: [], ports: [] }, tasks: [{}], containers: [{}] },
    async () => (await new StateFile(file).load())?.tasks.map((task) => Object.keys(task).join()) ?? [],
  ],
])('starts with any file of %s', async (_name, fields, loadTexts) => {
  const load = (text) => {
    writeFileSync(file, text);
    return loadTexts();
  };
  const sample = { format: 1, ...fields };
  expect(await load(JSON.stringify(sample))).not.toEqual([]);
  await checkParser(malformedJson(sample), async (text) => {
    for (const loaded of await load(text)) expect(loaded).toBeTypeOf('string');
  });
});

it('reads or skips any WireGuard key file', () =>
  checkParser(malformedText(Buffer.alloc(32, 5).toString('base64')), async (text) => {
    writeFileSync(file, text);
    for (const { publicKey } of await new KeyStore(directory).load()) expect(publicKey).toHaveLength(44);
  }));
