// Copies between the server's folders and their volumes, with the server's own rsync. No data leaves that node.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { shellQuote } from '@skep/base';
import {
  ALL_XATTRS,
  ATTRIBUTE_OPTIONS,
  exclusionOf,
  type HelperSpec,
  MEASURE_ROOM,
  NEW_MARK,
  PARTIAL_CODES,
  READ_CAPABILITIES,
  runHelper,
  WRITE_CAPABILITIES,
} from '@skep/helper-containers';
import { FILL_RECORD_NAME } from '@skep/objects';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { get, type NodeEngine } from '../engines.ts';
import type { FolderCopy } from './record.ts';

const LISTED_MAX = 10_000;
const KEPT_SUFFIX = '.before-undo';

/** Prints the room beside the engine's volumes, the source's kind and size, and the size of its copy so far. */
const MEASURE = `${MEASURE_ROOM}
size() { du -sk "$@" 2>/dev/null | cut -f 1; }
[ -d /old ] && kind=folder || kind=file
measure /volumes; echo $room $kind $(size /old "$@") $(size "/volumes/$volume")`;

/**
 * Each pass first drops the copies of the files that have changed since the last one began, because a write need not
 * change a file's size or time. So a pass can be repeated from any point, and reads no file twice.
 */
const PASS = `
rm -f /volume/${FILL_RECORD_NAME}
since=$(cat "$mark" 2>/dev/null || true); now=${NEW_MARK}; sync -f /old
if [ -d /old ]; then
  mkdir -p "$new"; cd /old
  find . -ignore_readdir_race -type f -newerct "@\${since:-0}" -print0 |
    (cd "$new"; xargs -0r rm -f 2>/dev/null || true)
  echo $now >"$mark"; set -- "$@" --delete /old/ "$new/"
else
  mkdir -p "$(dirname "$new")"; rm -f "$new"; set -- "$@" /old "$new"
fi
rsync "$@"`;
const LIVE_PASS = `${PASS} || code=$?; sync -f /volume; exit \${code:-0}`;

/** Prints the time. A file whose digest is `$sent` is deleted: the deploy sends it, so it does not count as written. */
const FINAL_PASS = `${PASS}
[ -z "$sent" ] || [ "$(sha256sum <"$new")" != "$sent  -" ] || rm "$new"
rm -f "$mark"; sync -f /volume; date +%s%3N`;

/**
 * Copies the volume back to the old folder, which somebody may have used meanwhile, as for a dump or a "git pull".
 * Files that changed only there stay. So does all of a changed subfolder, because a move keeps the times of its files.
 * If a file changed on both sides, the old folder's version gets a second name, which is printed. A single file is a
 * mount point here, so it is overwritten in place.
 */
const COPY_BACK = `
is_new() { [ -n "$(find "$1" -maxdepth 0 -newermt "@$since")" ]; }
keep() {
  if [ -f "$1" ] && ! cmp -s "$1" "$2" && { is_new "$1" || ! is_new "$2"; }; then
    cp -a "$1" "$3${KEPT_SUFFIX}"; echo "\${1#/old}${KEPT_SUFFIX}"
  fi
}
if [ -d /old ]; then
  cd /old
  find . -mindepth 1 -newerct "@$since" -prune -print0 | xargs -0r sh -c 'find "$@" ! -type d -print0' sh |
    cut -zc 2- | sort -z >/tmp/old
  find "$new" ! -type d -newerct "@$since" -printf '/%P\\0' | sort -z >/tmp/new
  comm -z12 /tmp/old /tmp/new | tr '\\0' '\\n' | while IFS= read -r one; do keep "/old$one" "$new$one" "/old$one"; done
  comm -z23 /tmp/old /tmp/new | sed -z '/[[*?]/s/[[*?\\\\]/\\\\&/g' >/tmp/spared
  rsync "$@" --from0 --exclude-from=/tmp/spared --exclude='*${KEPT_SUFFIX}' --delete-before "$new/" /old/ >/dev/null
elif [ -f "$new" ] && ! cmp -s "$new" /old; then keep /old "$new" "/beside/$name"; cat "$new" >/old; fi
sync -f /old`;

/** A folder counts as changed when it gains or loses an entry. */
const LIST_CHANGES = `
find "$new" -mindepth $depth -name '${FILL_RECORD_NAME}*' -prune -o -newermt "@$since" -printf '%P\\0' |
  head -zn ${LISTED_MAX}`;

export interface Measurement {
  readonly isFile: boolean;
  readonly sizeBytes: number;
  /** What is left to copy, and what the disk of the volumes has to spare. */
  readonly neededBytes: number;
  readonly roomBytes: number;
}

/** Rejects also if the node lacks rsync. */
export async function measureCopy(engine: NodeEngine, copy: FolderCopy): Promise<Measurement> {
  const { DockerRootDir } = await get<{ DockerRootDir: string }>(engine, '/info');
  const spared = copy.spared.map((path) => shellQuote(`--exclude=/old/${path}`));
  const stdout = await run(engine, copy, `set -- ${spared.join(' ')}\n${MEASURE}`, {
    role: 'measure',
    volumes: [],
    binds: [
      { source: copy.source, target: '/old' },
      { source: `${DockerRootDir}/volumes`, target: '/volumes' },
    ],
  });
  const [room, kind, sizeKiB, copiedKiB = 0] = stdout.trim().split(' ');
  const sizeBytes = 1024 * Number(sizeKiB);
  const neededBytes = Math.max(0, sizeBytes - 1024 * Number(copiedKiB));
  return { isFile: kind === 'file', sizeBytes, neededBytes, roomBytes: Number(room) };
}

/** A pass of the copy while Compose's containers still run. */
export async function copyLive(engine: NodeEngine, copy: FolderCopy): Promise<void> {
  await run(engine, copy, LIVE_PASS, { writes: 'volume', tolerated: PARTIAL_CODES });
}

/** The final pass, once the containers have stopped. Resolves with the node's time at its end. */
export async function copyRest(engine: NodeEngine, copy: FolderCopy, sentDigest = ''): Promise<number> {
  return Number(await run(engine, copy, FINAL_PASS, { writes: 'volume', environment: { sent: sentDigest } }));
}

/** Copies the volume back to the old folder. `copiedAtMs` is from `copyRest`. Resolves with the files set aside. */
export async function copyBack(engine: NodeEngine, copy: FolderCopy, copiedAtMs: number): Promise<readonly string[]> {
  const { dir, base: name } = posix.parse(copy.source);
  const places = [
    { source: copy.source, target: '/old' },
    ...(copy.isFile ? [{ source: dir, target: '/beside' }] : []),
  ];
  const binds = places.map((one) => ({ ...one, writable: true }));
  const environment = { name, since: secondsOf(copiedAtMs) };
  const stdout = await run(engine, copy, COPY_BACK, { writes: 'old', binds, environment });
  return (stdout.match(/.+/g) ?? []).map((one) => copy.source + one);
}

/** Adds a millisecond, because `timeMs` was rounded down. */
function secondsOf(timeMs: number): string {
  return String((timeMs + 1) / 1000);
}

/** The paths within the copy that have changed in the volume since then. */
export async function listChanges(engine: NodeEngine, copy: FolderCopy, sinceMs: number): Promise<readonly string[]> {
  const environment = { since: secondsOf(sinceMs), depth: copy.isFile ? '0' : '1' };
  const stdout = await run(engine, copy, LIST_CHANGES, { role: 'changes', binds: [], environment });
  return stdout.split('\0').slice(0, -1);
}

type RunOptions = Partial<HelperSpec> & { readonly writes?: 'old' | 'volume'; readonly tolerated?: readonly number[] };

/** A script has the source at /old, its copy at $new, and rsync's options as arguments. */
async function run(engine: NodeEngine, copy: FolderCopy, script: string, options: RunOptions): Promise<string> {
  const { writes, tolerated = [], environment, ...given } = options;
  const { source, volume, subpath, spared } = copy;
  // With the same ID, a helper ends one that an interrupted import has left running.
  const id = createHash('sha256').update(`${volume}/${subpath}`).digest('hex').slice(0, 16);
  const exclusions = [`--exclude=/${FILL_RECORD_NAME}*`, ...spared.map(exclusionOf)];
  const spec = {
    ...{ operationId: id, role: 'import', programs: ['rsync'], hostUsers: true, isUrgent: script !== LIVE_PASS },
    command: ['sh', '-ec', script, 'import', ...ATTRIBUTE_OPTIONS, ...exclusions],
    environment: {
      volume,
      new: posix.join('/volume', subpath),
      mark: `/volume/${FILL_RECORD_NAME}.${id}`,
      ...environment,
    },
    binds: [{ source, target: '/old' }],
    volumes: [{ name: volume, target: '/volume', readOnly: writes !== 'volume' }],
    capabilities: writes ? [...WRITE_CAPABILITIES, ALL_XATTRS] : READ_CAPABILITIES,
    ...given,
  };
  const { exitCode, stdout, stderr } = await runHelper(engine, spec, { signal: new AbortController().signal });
  if (exitCode === 0 || tolerated.includes(exitCode)) return stdout;
  const problem = `Cannot copy between ${source} and the volume ${volume} on node ${engine.name}`;
  throw new CliError('failed', escapeLine(`${problem}: ${stderr.split('\n', 1)[0]}. Check that node's disks.`));
}
