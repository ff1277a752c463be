import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { readFrames } from '@skep/docker-api/stream-frames';
import { checkParser, inChunks, malformedBytes, malformedJson, malformedText } from '@skep/testing/malformed';
import { afterAll, expect, it } from 'vitest';
import { cheapenKeys } from '../testing/cheap-keys.ts';
import { tarOf } from '../testing/tar-archive.ts';
import { readBackup, writeBackup } from './backup/backup-file.ts';
import { readTar } from './tar/tar-reader.ts';
import { CliError } from './cli/cli-error.ts';
import { decodeBundle, encodeBundle } from './context/bundle.ts';
import { parseTemplate } from './output/formatting/template.ts';
import { readRegistryAuth } from './registry/docker-config.ts';

// The real cost would take minutes.
afterAll(cheapenKeys());

const directory = mkdtempSync(`${tmpdir()}/skep-malformed-`);
afterAll(() => rmSync(directory, { recursive: true }));

it('refuses a damaged backup, or reads what was written', async () => {
  const file = `${directory}/backup`;
  const data = Buffer.from('the state');
  const end = { kind: 'end', sizeBytes: data.length, digest: createHash('sha256').update(data).digest() };
  const messages = [{ kind: 'header', clusterId: 'c1' }, { kind: 'data', data }, end];
  await writeBackup(file, 'secret', Readable.from(messages));
  const intact = readFileSync(file);
  const read = async (bytes) => {
    writeFileSync(file, bytes);
    expect(await Array.fromAsync(readBackup(file, 'secret'))).toEqual(messages);
  };
  await read(intact);
  await checkParser(malformedBytes(intact), read, CliError);
  const withOtherCost = malformedBytes(intact.subarray(12, 24)).map((cost) => {
    const bytes = Buffer.from(intact).fill(0, 12, 24);
    cost.copy(bytes, 12, 0, 12);
    bytes.writeUInt32LE(crc32(bytes.subarray(0, 60)), 60);
    return bytes;
  });
  await checkParser(withOtherCost, read, CliError);
});

it('takes no more from any exec stream than it holds', () =>
  checkParser(malformedBytes('\u0001\0\0\0\0\0\0\u0002ab\u0002\0\0\0\0\0\0\u0001c'), async (bytes) => {
    const frames = await Array.fromAsync(readFrames(inChunks(bytes)));
    expect(Buffer.concat(frames.map(({ data }) => data)).length).toBeLessThanOrEqual(bytes.length);
  }));

it('reads or refuses any --format template', () =>
  checkParser(
    malformedText('{{.ID}}\t{{json .Spec}} {{index .Labels "a"}}'),
    (text) => parseTemplate(text, '--format'),
    CliError,
  ));

it("reads or refuses any of Docker's config.json", () =>
  checkParser(
    malformedJson({ auths: { 'a.test': { auth: 'YTpi', username: 'a' } } }),
    (text) => {
      writeFileSync(`${directory}/config.json`, text);
      return readRegistryAuth('a.test', { DOCKER_CONFIG: directory });
    },
    CliError,
  ));

it('refuses any bundle without a valid key', () => {
  const pems = { rootCertificatePem: 'root', certificatePem: 'certificate', privateKeyPem: 'key' };
  const bundle = encodeBundle({ user: 'a', clusterId: 'c', managerAddresses: ['m:2377'], ...pems }, 'm:2376');
  return checkParser(malformedBytes(bundle), (bytes) => expect(() => decodeBundle('file', bytes)).toThrow(CliError));
});

it('refuses a damaged archive, or reads it', async () => {
  const archive = tarOf({ name: `data/${'long'.repeat(30)}`, text: 'contents' }, { name: 'data/link', link: 'x' });
  await checkParser(malformedBytes(archive), (bytes) => Array.fromAsync(readTar(inChunks(bytes, 300))), CliError);
});
