import { createHash } from 'node:crypto';
import path from 'node:path';
import { messageOf } from '@skep/base';
import { FILE_BYTES_MAX, formatBytes } from '@skep/objects';
import type { DocumentPath } from '../document-path.ts';
import { codeOf } from '../load/project-files.ts';
import type { FileReferenceDocument } from '../service-document.ts';
import type { MountDocument, NormalResource, NormalService } from './stack-document.ts';
import type { Report } from './stack-report.ts';
import { hasRelativeSource } from './host-mounts.ts';

/** Each file is a config in the managers' memory, and a mount of its container. These limits are for one stack. */
const SENT_FILES_MAX = 100;
const SENT_BYTES_MAX = 4 * 1024 * 1024;
/** With a dash and the hash, a name stays within the 64 characters of a config's. */
const NAME_STEM_LENGTH_MAX = 48;
const HASH_LENGTH = 8;

const OTHER_WAYS = 'Put it in the image or in a volume';

/** What is at a path. */
export type FileEntry =
  | { readonly kind: 'file'; readonly bytes: number; readonly mode: number }
  | { readonly kind: 'directory'; readonly names: readonly string[] }
  | { readonly kind: 'link' | 'special' };

/** Looks at an absolute path, or throws. Only the source of a mount is followed if it is a link, as by the engine. */
export type InspectPath = (path: string, options: { readonly followsLink: boolean }) => FileEntry;

/** A config that stands for a file. */
interface SentConfig {
  readonly resource: NormalResource;
  readonly report: Report;
}

/** One mount that is being replaced. */
interface Sending {
  readonly inspect: InspectPath;
  readonly report: Report;
  readonly at: DocumentPath;
  /** The service's mounts and configs. They hide what a folder has at their paths. */
  readonly covered: ReadonlySet<string>;
}

/** Replaces the bind mounts with a relative source by configs, for --send-files. */
export class SentFiles {
  /** By key in the model. Services that mount the same file share its config. */
  readonly configs = new Map<string, SentConfig>();
  private readonly stack: string;
  private readonly directory: string;
  private readonly inspect: InspectPath | undefined;
  private bytes = 0;
  private isOverLimit = false;

  constructor(stack: string, directory: string, inspect: InspectPath | undefined) {
    this.stack = stack;
    this.directory = directory;
    this.inspect = inspect;
  }

  apply(service: NormalService, report: Report, isChosen: (target: string) => boolean): NormalService {
    const { volumes: mounts = [], ...rest } = service;
    const configs = [...(service.configs ?? [])];
    const covered = new Set([...mounts, ...configs].map(({ target = '' }) => path.posix.resolve('/', target)));
    const volumes = report.flatMap(['volumes'], mounts, (mount, at) => {
      if (mount.type !== 'bind' || !hasRelativeSource(report.node(at)) || !isChosen(mount.target)) return [mount];
      const references = this.replace(mount, at, covered, report);
      for (const reference of references ?? []) report.move(at, ['configs', configs.push(reference) - 1]);
      return references === undefined ? [mount] : [];
    });
    if (volumes.length === mounts.length) return service;
    return { ...rest, ...(volumes.length > 0 && { volumes }), configs };
  }

  /** Undefined if the mount stays. */
  private replace(
    { source = '', target, read_only: isReadOnly }: MountDocument,
    at: DocumentPath,
    covered: ReadonlySet<string>,
    report: Report,
  ): readonly FileReferenceDocument[] | undefined {
    const { inspect } = this;
    if (inspect === undefined) return undefined;
    if (isReadOnly === true) return this.send(source, target, true, { inspect, report, at, covered });
    report.problem(
      at,
      `cannot send ${source}: the mount is writable. Make it read-only (":ro"), use a named volume for data, ` +
        'or give the absolute path that it has on the nodes.',
    );
    return undefined;
  }

  private send(file: string, target: string, isSource: boolean, sending: Sending): readonly FileReferenceDocument[] {
    const { inspect, report, at, covered } = sending;
    const refuse = (reason: string): readonly never[] => {
      report.problem(at, `cannot send ${file}: ${reason}.`);
      return [];
    };
    if (this.isOverLimit || (!isSource && covered.has(target))) return [];
    let entry: FileEntry;
    try {
      entry = inspect(file, { followsLink: isSource });
    } catch (error) {
      return refuse(`${codeOf(error) === 'ENOENT' ? 'it does not exist' : messageOf(error)}. Check the path`);
    }
    if (entry.kind === 'directory') {
      if (entry.names.length === 0) return refuse('the folder is empty. Remove it, or mount a tmpfs in its place');
      return entry.names
        .toSorted()
        .flatMap((name) => this.send(path.join(file, name), path.posix.join(target, name), false, sending));
    }
    if (entry.kind === 'link') return refuse('it is a symbolic link in a folder. Replace it with a copy');
    if (entry.kind !== 'file') return refuse('it is not a regular file. Mount it by its absolute path on the nodes');
    if (entry.bytes === 0) return refuse('a config cannot be empty. Remove the file, or add a line break to it');
    if (entry.bytes > FILE_BYTES_MAX.config) {
      return refuse(`it exceeds the ${formatBytes(FILE_BYTES_MAX.config)} of a config. ${OTHER_WAYS}`);
    }
    const source = this.define(file, entry.bytes, report);
    if (this.configs.size > SENT_FILES_MAX || this.bytes > SENT_BYTES_MAX) {
      this.isOverLimit = true;
      return refuse(`a stack can send ${SENT_FILES_MAX} files and ${formatBytes(SENT_BYTES_MAX)}. ${OTHER_WAYS}`);
    }
    if ((entry.mode & 0o044) === 0) {
      report.warn(at, `sends the private file ${file} as a config, which others can read. Use a secret instead.`);
    }
    return [{ source, target, mode: (entry.mode & 0o111) === 0 ? '0444' : '0555' }];
  }

  /** Returns the config's key. */
  private define(file: string, bytes: number, report: Report): string {
    const { key, name } = sentConfigOf(this.stack, this.directory, file);
    if (this.configs.has(key)) return key;
    this.configs.set(key, { resource: { name, file }, report });
    this.bytes += bytes;
    return key;
  }
}

/** It depends only on the path within the project, so every checkout has the same. */
export function sentConfigOf(
  stack: string,
  directory: string,
  file: string,
): { readonly key: string; readonly name: string } {
  const hash = createHash('sha256').update(`${stack}/${path.relative(directory, file)}`);
  const suffix = `-${hash.digest('hex').slice(0, HASH_LENGTH)}`;
  const stem = path.basename(file).replace(/[^\w.-]/g, '_');
  return {
    key: stem.slice(0, NAME_STEM_LENGTH_MAX) + suffix,
    name: `${stack}_${stem}`.slice(0, NAME_STEM_LENGTH_MAX) + suffix,
  };
}
