// Shell scripts that copy a project's files into a volume. They run with the volume as their working directory.
import { shellQuote } from '@skep/base';
import { ancestorsOf, type FileEdit, FILL_RECORD_NAME, parentOf } from '@skep/objects';
import type { FileOwner } from '@skep/ports';
import { RECORD_BYTES_MAX } from './fill-record.ts';

const RECORD = FILL_RECORD_NAME;
export const STAGE = `${RECORD}.new`;

/** Prints a line with the root's mode and what it holds, and then the record. */
export const SURVEY_SCRIPT = `
if [ -z "$(find . -mindepth 1 -print -quit)" ]; then holds=nothing
elif [ -z "$(find . -path './${RECORD}*' -prune -o ! -type d ! -empty -print -quit)" ]; then holds=empty
else holds=written; fi
echo "$(stat -c %a .) $holds"
[ ! -f ${RECORD} ] || head -c ${RECORD_BYTES_MAX} ${RECORD}`;

/** Prints the kind of each path, with a NUL after it. */
export function kindsScript(paths: readonly string[]): string {
  return `for path in ${words(paths)}; do
  if [ -L "$path" ]; then printf 'link %s' "$(readlink "$path")"; elif [ -d "$path" ]; then printf folder
  elif [ -f "$path" ]; then printf file; elif [ -e "$path" ]; then printf other; else printf none; fi
  printf '\\0'
done`;
}

/** Prints the paths of the first entries in a folder that are no folders, each with a NUL after it. */
export function listScript(folder: string, countMax: number): string {
  return `find ${words([folder])} ! -type d -print0 | head -zn ${countMax}`;
}

/** Prints a line for each file. */
export function digestsScript(paths: readonly string[]): string {
  return each('sha256sum', paths);
}

/** Copies the new files into the volume, so that a full disk fails before anything is replaced. Owners are kept. */
export function stageScript(edits: readonly FileEdit[], tree: string, owner: FileOwner): string {
  const placed = placedBy(edits);
  const modes = Map.groupBy(
    placed.flatMap(({ after }) => (after?.kind === 'file' ? after : [])),
    // Data files and empty files become writable for all, because their program may drop root before it writes them.
    ({ mode, isData, size }) => (mode === 0o644 && (isData ?? size === 0) ? 0o666 : mode),
  );
  const chmods = [...modes].map(([mode, files]) => each(`chmod ${mode.toString(8)}`, pathsOf(files)));
  return `rm -rf ${STAGE}; mkdir -m 700 ${STAGE}; stage=$PWD/${STAGE}
(cd ${shellQuote(tree)}; ${each('cp -P --parents -t "$stage"', pathsOf(placed))})
(cd ${STAGE}; ${chmods.join('\n')})
chown -hR ${idsOf(owner)} ${STAGE}
for path in ${words(pathsOf(placed))}; do
  [ ! -f "$path" ] || [ -O "$path" ] || chown -h --reference="$path" "${STAGE}/$path"
done
sync -f .`;
}

export const UNSTAGE_SCRIPT = `rm -rf ${STAGE}`;

/** The files in `inPlace` keep their inodes, because running containers may have them as mounts of their own. */
export function commitScript(edits: readonly FileEdit[], inPlace: readonly string[], owner: FileOwner): string {
  const placed = pathsOf(placedBy(edits));
  const added = pathsOf(edits.filter(({ after }) => after?.kind === 'folder'));
  const removed = edits.filter(({ after }) => after === undefined);
  const files = pathsOf(removed.filter(({ before }) => before?.kind !== 'folder'));
  const emptied = new Set(files.flatMap(ancestorsOf));
  // SQLite would apply the journal of the former database to the new one.
  const journals = edits
    .filter(({ isData }) => isData)
    .flatMap(({ path }) => ['wal', 'shm', 'journal'].map((end) => `${path}-${end}`));
  const renamed = placed.filter((path) => !inPlace.includes(path));
  const staged = (path: string): string => `${STAGE}/${path}`;
  return [
    each('rm -f', [...files, ...added, ...journals]),
    `${each(
      'rmdir',
      pathsOf(removed)
        .filter((path) => emptied.has(path))
        .reverse(),
    )} 2>/dev/null || true`,
    `for path in ${words(renamed)}; do [ ! -d "$path" ] || rm -rf "$path"; done`,
    foldersScript([...added, ...placed.map(parentOf)], owner),
    ...[...Map.groupBy(renamed, parentOf)].map(([folder, paths]) =>
      each(`mv -f -t ${words([folder])}`, paths.map(staged)),
    ),
    ...inPlace.map((path) => `cp -f --preserve=mode,ownership ${words([staged(path), path])}`),
    UNSTAGE_SCRIPT,
    'sync -f .',
  ].join('\n');
}

export function recordScript(text: string): string {
  return `rm -rf ${RECORD}.next; printf %s ${shellQuote(text)} >${RECORD}.next; chmod 644 ${RECORD}.next
sync ${RECORD}.next; mv -fT ${RECORD}.next ${RECORD}; sync .`;
}

/** Makes the volume's root writable for all, because many images switch to another user after they start. */
export function openScript(owner: FileOwner): string {
  return `chown ${idsOf(owner)} .; chmod 777 .`;
}

/**
 * Changes a folder's owner if it is still empty and root's, as the engine created it. A failure is ignored, since
 * network file systems may refuse.
 */
export function claimScript(folder: string, owner: FileOwner): string {
  return `find ${words([folder])} -maxdepth 0 -type d -empty -uid 0 -perm 755 -exec chown ${idsOf(owner)} {} + || true`;
}

/** Changes the owner of those paths that still belong to the former owner. */
export function handOverScript(paths: readonly string[], former: FileOwner, owner: FileOwner): string {
  return `${each(`chown -h --from=${former.uid} ${idsOf(owner)}`, paths)} 2>/dev/null || true`;
}

/** Creates a subpath that is missing. */
export function subpathScript(path: string, isFile: boolean, owner: FileOwner): string {
  if (!isFile) return foldersScript([path], owner);
  const file = words([path]);
  return `${foldersScript([parentOf(path)], owner)}
[ -e ${file} ] || { touch ${file}; chmod 666 ${file}; chown ${idsOf(owner)} ${file}; }`;
}

/**
 * Runs in the engine's directory of the volume. Gives a file a second name beside `_data`, where no container can
 * replace it with a symbolic link before the engine mounts it.
 */
export function linkScript(path: string, name: string): string {
  const file = words([path.slice(path.lastIndexOf('/') + 1)]);
  return `top=$PWD link=$PWD/${name}; cd -P ${words([`_data/${parentOf(path)}`])}
refuse() { rm -f "$link.new"; echo ${shellQuote(`${path} is not a regular file of the volume`)} >&2; exit 1; }
case $PWD/ in "$top"/_data/*) ;; *) refuse ;; esac
if [ -L ${file} ] || [ ! ${file} -ef "$link" ]; then
  rm -f "$link.new"; ln -P -T ${file} "$link.new" || refuse
  [ -f "$link.new" ] && [ ! -L "$link.new" ] || refuse
  [ ! -d "$link" ] || rmdir "$link"
  mv -fT "$link.new" "$link"
fi`;
}

function foldersScript(paths: readonly string[], owner: FileOwner): string {
  const all = [...new Set(paths.flatMap((path) => [...ancestorsOf(path), path]))];
  return `for path in ${words(all)}; do [ -e "$path" ] || printf '%s\\0' "$path"; done |
  xargs -0r sh -c 'mkdir -m 777 "$@" && chown -h ${idsOf(owner)} "$@"' sh`;
}

function placedBy(edits: readonly FileEdit[]): readonly FileEdit[] {
  return edits.filter(({ after }) => after !== undefined && after.kind !== 'folder');
}

function pathsOf(edits: readonly { readonly path: string }[]): string[] {
  return edits.map(({ path }) => path);
}

/** A script that runs the command on the paths. printf is built in, so the list may exceed a command line's limit. */
function each(command: string, paths: readonly string[]): string {
  return paths.length === 0 ? ':' : `printf '%s\\0' ${words(paths)} | xargs -0 ${command}`;
}

function words(paths: readonly string[]): string {
  return paths.map((path) => shellQuote(`./${path}`)).join(' ');
}

function idsOf({ uid, gid }: FileOwner): string {
  return `${uid}:${gid}`;
}
