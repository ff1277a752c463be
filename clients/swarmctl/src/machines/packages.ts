import { createHash } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { messageOf } from '@skep/base';
import { filesOfTar } from '../tar/tar-files.ts';
import { CliError } from '../cli/cli-error.ts';

const AR_MAGIC = '!<arch>\n';
const AR_HEADER_BYTES = 60;
const CONTROL_BYTES_MAX = 16 << 20;
const BUILD_HINT = 'Build the packages with "npm run package".';

/** What tells builds of Skep apart, and orders them. */
export interface Build {
  readonly version: string;
  readonly featureLevel: number;
  /** SHA-256 of the package's list of checksums. Two builds of one version differ in it. */
  readonly digest: string;
}

/** A .deb of Skep on this machine. */
export interface DebianPackage extends Build {
  readonly file: string;
  readonly architecture: string;
  readonly sizeBytes: number;
  readonly sha256: string;
}

/** The packages in a file or a directory. */
export class Packages {
  /** The version and the feature level that they share. */
  readonly release: Omit<Build, 'digest'>;
  readonly #source: string;
  readonly #all: readonly DebianPackage[];

  /** All machines get one release, also if a directory has kept older ones. */
  private constructor(source: string, newest: DebianPackage, all: readonly DebianPackage[]) {
    this.release = newest;
    this.#source = source;
    this.#all = all.filter((one) => findDowngrade(newest, one) === undefined);
  }

  /** Throws CliError `usage` unless there is at least one, and all are whole. */
  static async read(source: string): Promise<Packages> {
    const all: DebianPackage[] = [];
    try {
      const names = (await stat(source)).isDirectory() ? await readdir(source) : undefined;
      const files = names?.filter((name) => /^skep_.*\.deb$/.test(name)).map((name) => path.join(source, name));
      for (const file of files ?? [source]) all.push(parsePackage(file, await readFile(file)));
    } catch (cause) {
      throw new CliError('usage', `Cannot use --package ${source}: ${messageOf(cause)}. ${BUILD_HINT}`, { cause });
    }
    const [newest] = all.toSorted((a, b) => compareVersions(b.version, a.version) || b.featureLevel - a.featureLevel);
    if (newest === undefined) throw new CliError('usage', `There is no skep_*.deb in ${source}. ${BUILD_HINT}`);
    return new Packages(source, newest, all);
  }

  /** Throws CliError if there is none for the architecture of the machine `name`. */
  choose(architecture: string, name: string): DebianPackage {
    const chosen = this.#all.find((one) => one.architecture === architecture);
    if (chosen !== undefined) return chosen;
    const present = this.#all.map((one) => `${one.version} for ${one.architecture}`).join(' and ');
    const remedy = ['amd64', 'arm64'].includes(architecture)
      ? `Build the missing package with "npm run package -- deb-${architecture}".`
      : 'Skep runs on amd64 and arm64.';
    throw new CliError(
      'failed',
      `${name} is an ${architecture} machine, but ${this.#source} has ${present}. ${remedy}`,
    );
  }
}

export function parsePackage(file: string, bytes: Buffer): DebianPackage {
  const members = membersOfAr(bytes);
  if (![...(members?.keys() ?? [])].some((name) => name.startsWith('data.tar'))) {
    throw new Error(`${file} is not a complete package of Skep`);
  }
  const packed = members?.get('control.tar.gz');
  if (packed === undefined) throw new Error(`${file} is not compressed with gzip, as Skep's packages are`);
  const files = filesOfTar(gunzipSync(packed, { maxOutputLength: CONTROL_BYTES_MAX }));
  const field = (name: string): string =>
    new RegExp(`^${name}: *(\\S+)`, 'm').exec(files.get('./control') ?? '')?.[1] ?? '';
  if (field('Package') !== 'skep') throw new Error(`${file} is not a package of Skep`);
  return {
    file,
    version: field('Version'),
    featureLevel: Number(field('Skep-Feature-Level')) || 0,
    digest: sha256(files.get('./md5sums') ?? ''),
    architecture: field('Architecture'),
    sizeBytes: bytes.length,
    sha256: sha256(bytes),
  };
}

/** Undefined unless the bytes are a whole ar archive. */
function membersOfAr(bytes: Buffer): ReadonlyMap<string, Buffer> | undefined {
  if (bytes.toString('latin1', 0, AR_MAGIC.length) !== AR_MAGIC) return undefined;
  const members = new Map<string, Buffer>();
  for (let at = AR_MAGIC.length; at < bytes.length; ) {
    const [, name, size] =
      /^([^ /]+).*?(\d[\d ]{9})`\n$/.exec(bytes.toString('latin1', at, at + AR_HEADER_BYTES)) ?? [];
    const end = at + AR_HEADER_BYTES + Number(size);
    if (name === undefined || !(end <= bytes.length)) return undefined;
    members.set(name, bytes.subarray(at + AR_HEADER_BYTES, end));
    at = end + (end % 2);
  }
  return members;
}

function sha256(data: string | Buffer): string {
  return createHash('sha256').update(data).digest('hex');
}

/** In Debian's order, in which a tilde marks a pre-release. */
export function compareVersions(a: string, b: string): number {
  const weightOf = (letter: string): number =>
    letter === '~' ? -1 : letter.charCodeAt(0) + (/[a-z]/i.test(letter) ? 0 : 256);
  const keyOf = (version: string): number[] =>
    [...version.matchAll(/(\D*)(\d*)/g)].flatMap(([, text = '', digits]) => [
      ...text.split('').map(weightOf),
      0,
      Number(digits),
    ]);
  const [left, right] = [keyOf(a), keyOf(b)];
  const differences = (left.length > right.length ? left : right).map((_, at) => (left[at] ?? 0) - (right[at] ?? 0));
  return Math.sign(differences.find((difference) => difference !== 0) ?? 0);
}

/** Why `wanted` is older than `present`. Undefined if it is not. */
export function findDowngrade(present: Omit<Build, 'digest'>, wanted: Build): string | undefined {
  if (compareVersions(wanted.version, present.version) < 0) {
    return `has Skep ${present.version}, and the package has the older ${wanted.version}`;
  }
  if (wanted.featureLevel >= present.featureLevel) return undefined;
  return `supports feature level ${present.featureLevel}, and the package is an older build that does not`;
}
