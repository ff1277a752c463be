import type { HelperSpec } from '@skep/helper-containers';

/** A text for each volume, by name. */
export interface VolumeTexts {
  has(name: string): boolean;
  get(name: string): string | undefined;
  set(name: string, text: string | undefined): unknown;
}

/** A node's directory of volumes. */
export interface FakeDisk {
  /** Each holds one text. Undefined stands for a volume whose data directory was renamed. */
  readonly volumes: VolumeTexts;
  readonly stamps: VolumeTexts;
  /** The volumes that were written after the last swap. */
  readonly written: Pick<ReadonlySet<string>, 'has'>;
  readonly roomBytes: number;
}

type Rename = readonly [from: string, to: string];

const RENAMES: Readonly<Record<string, typeof swap>> = { install: swap, uninstall: unswap, rescue };

/**
 * Does what a helper's script does, and returns its output. It awaits `step` wherever it could be interrupted. The real
 * scripts that rename have their own test.
 */
export async function runScript(
  disk: FakeDisk,
  { role, command, volumes = [], binds = [] }: Pick<HelperSpec, 'binds' | 'role' | 'command' | 'volumes'>,
  step: () => Promise<void>,
): Promise<string> {
  await step();
  const names = command.slice(role.endsWith('stamps') ? 4 : 5);
  const renames = RENAMES[role];
  const lines: unknown[] = [];
  // The last part of a path says what it is.
  if (role === 'kinds') lines.push(...binds.map(({ source }) => source.split('/').at(-1)));
  if (role === 'room') lines.push(disk.roomBytes);
  if (role === 'measure') lines.push(...volumes.map(() => 1));
  if (role === 'find-changes') lines.push(...names.filter((name) => disk.written.has(name)));
  if (role === 'read-stamps') lines.push(...names.map((name) => disk.stamps.get(name) ?? ''));
  while (role === 'write-stamps' && names.length > 0) disk.stamps.set(names.shift() ?? '', names.shift() ?? '');
  while (renames !== undefined && names.length > 0) {
    const [real = '', staging = '', aside = ''] = names.splice(0, 3);
    for (const [from, to] of renames(disk.volumes, real, staging, aside)) {
      await step();
      if (disk.volumes.get(to) || !disk.volumes.has(to)) throw new Error(`cannot rename ${from} to ${to}`);
      disk.volumes.set(to, disk.volumes.get(from));
      disk.volumes.set(from, undefined);
    }
    if (role === 'uninstall' && disk.volumes.has(real)) disk.volumes.set(real, disk.volumes.get(real) ?? '');
    if (disk.volumes.get(aside)) lines.push(aside);
  }
  await step();
  return lines.join('\n');
}

function* swap(volumes: VolumeTexts, real: string, staging: string, aside: string): Iterable<Rename> {
  if (!volumes.has(staging)) throw new Error(`the volume ${staging} was removed`);
  if (volumes.get(staging) === undefined) return;
  if (volumes.get(real)) yield [real, aside];
  yield [staging, real];
}

function* unswap(volumes: VolumeTexts, real: string, staging: string, aside: string): Iterable<Rename> {
  if (volumes.has(staging) && volumes.get(staging) === undefined) yield [real, staging];
  if (volumes.get(aside)) yield [aside, real];
}

function* rescue(volumes: VolumeTexts, real: string, staging: string, rescued: string): Iterable<Rename> {
  if (volumes.get(staging) !== undefined) return;
  if (volumes.get(real) !== undefined) yield [real, rescued];
  volumes.set(staging, '');
}
