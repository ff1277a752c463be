// The limit on what a stack sends, and the refusal that names what to leave out.
import path from 'node:path';
import { formatBytes, PROJECT_BYTES_MAX, PROJECT_FILES_MAX } from '@skep/objects';

/** Counting goes on this far past the limit, so that a large folder which comes late is the one that is named. */
const COUNTED_MAX = 5 * PROJECT_FILES_MAX;
/** The refusal names an entry instead of its folder if the entry has this share of the folder's total. */
const DOMINANT_SHARE = 0.9;

const REMEDIES = {
  file: 'Put it in the image, or mount the absolute path that it has on the nodes',
  writable: 'Add it to .gitignore and take it out of Git. Put code in the image, and bring data with "swarmctl cp"',
  readOnly: 'A read-only mount also sends what Git ignores. Put it in the image, and mount only the paths beside it',
};

interface Counted {
  /** The mount's source. */
  readonly top: string;
  /** Empty for the source itself. */
  readonly name: string;
  readonly isFolder: boolean;
  readonly bytes: number;
  readonly isWritable: boolean;
}

export class SizeLimit {
  private readonly project: string;
  private readonly counted = new Map<string, Counted>();

  constructor(project: string) {
    this.project = project;
  }

  /** Counts an entry. Throws if the count is far past the limit. */
  add(entry: Counted): void {
    this.counted.set(path.join(entry.top, entry.name), entry);
    if (this.counted.size > COUNTED_MAX) this.check();
  }

  /** Throws if the limit is passed, and then counts from zero, so that the next mount is not blamed too. */
  check(): void {
    const all = [...this.counted.values()];
    const folders = all.filter(({ isFolder }) => isFolder).length;
    const isTooLarge = all.reduce((sum, { bytes }) => sum + bytes, 0) > PROJECT_BYTES_MAX;
    if (!isTooLarge && Math.max(folders, all.length - folders) <= PROJECT_FILES_MAX) return;
    this.counted.clear();
    const weigh = (some: readonly Counted[]): number =>
      some.reduce((sum, { bytes }) => sum + (isTooLarge ? bytes : 1), 0);
    const { part, entries } = largestPart(all, weigh, 1);
    const { top, isWritable } = entries[0] as Counted;
    const shown = `./${path.relative(this.project, path.join(top, part)).replaceAll(path.sep, '/')}`;
    const size = isTooLarge ? formatBytes(weigh(entries)) : `${entries.length.toLocaleString('en')} entries`;
    const remedy = part === '' ? REMEDIES.file : REMEDIES[isWritable ? 'writable' : 'readOnly'];
    throw new Error(
      `a stack can send ${PROJECT_FILES_MAX.toLocaleString('en')} files and ${formatBytes(PROJECT_BYTES_MAX)}, ` +
        `and ${shown} has ${all.length > COUNTED_MAX ? 'at least ' : ''}${size}. ${remedy}`,
    );
  }
}

/** The heaviest path with `depth` names below its mount, or one inside it that has nearly all of its weight. */
function largestPart(
  all: readonly Counted[],
  weigh: (some: readonly Counted[]) => number,
  depth: number,
): { readonly part: string; readonly entries: readonly Counted[] } {
  const partOf = ({ name }: Counted): string => name.split('/', depth).join('/');
  const groups = [...Map.groupBy(all, (one) => `${one.top}\0${partOf(one)}`).values()];
  const entries = groups.reduce((most, group) => (weigh(group) > weigh(most) ? group : most));
  const own = { part: partOf(entries[0] as Counted), entries };
  if (entries.length === 1) return own;
  const inner = largestPart(entries, weigh, depth + 1);
  return weigh(inner.entries) >= DOMINANT_SHARE * weigh(entries) ? inner : own;
}
