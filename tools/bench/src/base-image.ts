import { createCipheriv, createHash } from 'node:crypto';
import { createWriteStream, statSync, writeFileSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { buildTestImage, mustRunCommand, writeTar } from '@skep/testing';

export const BASE_IMAGE = 'base:1';

/** How the generated files are divided among layers. */
const LAYER_SHARES = [0.5, 0.3, 0.15, 0.05];
const FILE_BYTES_MIN = 1_024;
const FILE_BYTES_MAX = 512 * 1_024;
const FILES_PER_DIRECTORY = 50;
const TAR_END_BYTES = 1_024;
const TAR_TIMEOUT_MS = 10 * 60_000;

const WORD_BYTES_MAX = 8;
/** With the skew, this sets how well the files compress: gzip leaves about 40%. */
const WORD_COUNT = 640;
const WORD_SKEW = 3;

export interface BaseImage {
  /** Of an archive for `docker load`. */
  readonly path: string;
  /** The size of the layers after gzip, as a share of their size before. */
  readonly compressedShare: number;
}

/** Writes busybox and generated files as an image. Its layers are compressed, like a pulled image's. */
export async function writeBaseImage(directory: string, megabytes: number): Promise<BaseImage> {
  const generated = LAYER_SHARES.map((share, index) => generateTar(`base-${index}`, megabytes * share * 1e6));
  const layers: string[] = [];
  const diffIds: string[] = [];
  let plainBytes = 0;
  for (const parts of [[(await buildTestImage()).archive], ...generated]) {
    const name = `${layers.length}.tar.gz`;
    const hash = createHash('sha256');
    function* hashed(): Generator<Uint8Array> {
      for (const part of parts) {
        hash.update(part);
        plainBytes += part.length;
        yield part;
      }
    }
    await pipeline(hashed, createGzip(), createWriteStream(`${directory}/${name}`));
    layers.push(name);
    diffIds.push(`sha256:${hash.digest('hex')}`);
  }
  const config = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    config: { Env: ['PATH=/bin'] },
    rootfs: { type: 'layers', diff_ids: diffIds },
    history: layers.map((name) => ({ created: new Date(0), created_by: `ADD ${name} /` })),
  };
  writeFileSync(`${directory}/config.json`, JSON.stringify(config));
  const manifest = [{ Config: 'config.json', RepoTags: [BASE_IMAGE], Layers: layers }];
  writeFileSync(`${directory}/manifest.json`, JSON.stringify(manifest));
  const path = `${directory}/base.tar`;
  const tar = ['tar', '--remove-files', '-cf', path, 'manifest.json', 'config.json', ...layers];
  await mustRunCommand(tar, { cwd: directory, timeoutMs: TAR_TIMEOUT_MS });
  return { path, compressedShare: statSync(path).size / plainBytes };
}

/** The parts of a tar archive with `bytes` of files below /opt/NAME, about 12 for each MB. The name is the seed. */
export function* generateTar(name: string, bytes: number): Generator<Uint8Array> {
  const random = randomBytesOf(name);
  const words = drawWords(random);
  for (let index = 0, leftBytes = Math.round(bytes); leftBytes > 0; index += 1) {
    const size = FILE_BYTES_MIN * (FILE_BYTES_MAX / FILE_BYTES_MIN) ** (random(2).readUInt16LE() / 2 ** 16);
    const content = joinWords(words, random, Math.min(Math.round(size), leftBytes));
    leftBytes -= content.length;
    const path = `opt/${name}/${Math.floor(index / FILES_PER_DIRECTORY)}/${index}`;
    yield writeTar([{ kind: 'file', path, content }]).subarray(0, -TAR_END_BYTES);
  }
  yield new Uint8Array(TAR_END_BYTES);
}

type RandomBytes = (count: number) => Buffer;

/** A cipher's key stream is reproducible, and fast enough for gigabytes. */
function randomBytesOf(seed: string): RandomBytes {
  const cipher = createCipheriv('aes-256-ctr', createHash('sha256').update(seed).digest(), Buffer.alloc(16));
  return (count) => cipher.update(Buffer.alloc(count));
}

/** A word for each 16-bit number. A few words are common and most are rare, as in programs and text. */
function drawWords(random: RandomBytes): Buffer[] {
  const vocabulary = Array.from({ length: WORD_COUNT }, (_, index) => random(2 + (index % (WORD_BYTES_MAX - 1))));
  const rankOf = (index: number): number => Math.floor((index / 2 ** 16) ** WORD_SKEW * WORD_COUNT);
  return Array.from({ length: 2 ** 16 }, (_, index) => vocabulary[rankOf(index)] as Buffer);
}

function joinWords(words: readonly Buffer[], random: RandomBytes, bytes: number): Buffer {
  const content = Buffer.alloc(bytes + WORD_BYTES_MAX);
  // A choice takes two bytes, and no word is shorter.
  const choices = random(bytes + 1);
  for (let at = 0, choice = 0; at < bytes; choice += 2) {
    const word = words[choices.readUInt16LE(choice)] as Buffer;
    for (let index = 0; index < word.length; index += 1) content[at++] = word[index] as number;
  }
  return content.subarray(0, bytes);
}
