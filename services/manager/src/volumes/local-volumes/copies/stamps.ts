// A copy's stamp is a file in the engine's directory of the volume, beside `_data`. It is deleted with the volume.
import { posix } from 'node:path';
import { type CopyStamp, formatStamp, parseStamp } from '@skep/objects';
import { type HelperExit, type HelperSpec, WRITE_CAPABILITIES } from '@skep/helper-containers';
import { OperationFailure } from '../operation-errors.ts';
import type { NodeVolume } from '../volume-node.ts';

const STAMP_FILE = 'skep-copy.json';

/**
 * Arguments: the names. Prints a line for each, which is empty without a stamp. A host folder is deleted without its
 * stamp, so one that was created after the stamp has none.
 */
const READ_SCRIPT = `
exec 2>/dev/null
for name; do
  file=/volumes/$name/${STAMP_FILE} folder=/folders/$name
  [ -d "$folder" ] && [ "$(stat -c %W "$folder")" -gt "$(stat -c %Y "$file")" ] || head -c 1000 "$file" | tr -d '\\n'
  echo
done`;
/** Arguments: pairs of a name and its stamp. */
const WRITE_SCRIPT = `
set -e
while [ $# -gt 0 ]; do
  file=/volumes/$1/${STAMP_FILE}
  printf '%s\\n' "$2" >"$file.new"
  sync "$file.new"
  mv "$file.new" "$file"
  sync "/volumes/$1"
  shift 2
done`;

/** Runs a helper on the volumes' node. */
export type RunOnNode = (spec: Omit<HelperSpec, 'operationId'>) => Promise<HelperExit & { readonly stdout: string }>;

/** The engine's directory of volumes. Undefined for a plugin's volume, which has no place for a stamp. */
export function directoryOfVolumes({ name, mountpoint }: NodeVolume): string | undefined {
  return mountpoint.endsWith(`/${name}/_data`) ? posix.dirname(posix.dirname(mountpoint)) : undefined;
}

/** The stamps of those of one node's volumes that have one, by name. */
export async function readStamps(
  run: RunOnNode,
  volumes: readonly NodeVolume[],
): Promise<ReadonlyMap<string, CopyStamp>> {
  const local = volumes.filter((one) => directoryOfVolumes(one) !== undefined);
  const names = local.map(({ name }) => name);
  const lines = (await runScript(run, local, READ_SCRIPT, names)).split('\n');
  return new Map(
    names.flatMap((name, index) => {
      const stamp = parseStamp(lines[index] ?? '');
      return stamp === undefined ? [] : [[name, stamp] as const];
    }),
  );
}

export async function writeStamps(
  run: RunOnNode,
  stamps: readonly { readonly volume: NodeVolume; readonly stamp: CopyStamp }[],
): Promise<void> {
  const pairs = stamps.flatMap(({ volume, stamp }) => [volume.name, formatStamp(stamp)]);
  await runScript(
    run,
    stamps.map(({ volume }) => volume),
    WRITE_SCRIPT,
    pairs,
  );
}

async function runScript(
  run: RunOnNode,
  volumes: readonly NodeVolume[],
  script: string,
  parameters: readonly string[],
): Promise<string> {
  const source = volumes[0] && directoryOfVolumes(volumes[0]);
  if (source === undefined) return '';
  const writable = script === WRITE_SCRIPT;
  const folders = volumes.flatMap(({ name, hostPath }) =>
    writable || hostPath === undefined ? [] : { source: hostPath, target: `/folders/${name}`, optional: true },
  );
  const { exitCode, stdout, stderr } = await run({
    role: writable ? 'write-stamps' : 'read-stamps',
    command: ['sh', '-c', script, 'stamps', ...parameters],
    binds: [{ source, target: '/volumes', writable }, ...folders],
    capabilities: WRITE_CAPABILITIES,
    hostUsers: true,
  });
  if (exitCode === 0) return stdout;
  throw new OperationFailure(`The stamps in ${source} cannot be used: ${stderr}. Check the node's disk.`);
}
