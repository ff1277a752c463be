import { parseCsvFields } from './csv.ts';
import { type Parsed, problem, value } from './parsed.ts';
import { parseBytes } from './size.ts';
import type { Mount, MountPropagation, MountType, VolumeOptions } from '@skep/contracts';
import { VOLUME_PIN_LABEL } from '@skep/objects';

const MOUNT_TYPES: readonly MountType[] = ['bind', 'volume', 'tmpfs', 'cluster'];
export const MOUNT_PROPAGATIONS: readonly MountPropagation[] = [
  'rprivate',
  'private',
  'rshared',
  'shared',
  'rslave',
  'slave',
];

const EXPECTED =
  'type=bind|volume|tmpfs|cluster,source=SOURCE,target=PATH[,readonly] and type-specific options: bind-propagation, ' +
  'bind-recursive, bind-create-src, volume-driver, volume-opt, volume-label, volume-nocopy, volume-subpath, ' +
  'volume-existing, volume-pin, ' +
  'tmpfs-size, tmpfs-mode, tmpfs-opt';

const TMPFS_EXPECTED = '/TARGET[:OPTIONS], with options such as size=64m, mode=1770 or exec';

type Writable<T> = { -readonly [K in keyof T]: T[K] };

/** Default volume options. */
export const PLAIN_VOLUME: VolumeOptions = { noCopy: false, labels: {}, driver: '', driverOptions: {}, subpath: '' };

/** A mount in Docker's long form. The type is volume when none is named. */
export function parseMount(text: string): Parsed<Mount> {
  const mount: Writable<Mount> = { type: 'volume', source: '', target: '', readOnly: false, tmpfsSizeBytes: 0 };
  const fields = parseCsvFields(text);
  if (fields.kind === 'problem') return fields;
  for (const field of fields.value) {
    const [key = '', ...rest] = field.split('=');
    const expected = setField(mount, key.trim().toLowerCase(), rest.length === 0 ? undefined : rest.join('='));
    if (expected !== undefined) return problem(expected);
  }
  return mount.target === '' ? problem(`${EXPECTED}, with a target`) : value(mount);
}

/** A mount in Compose's short form: [SOURCE:]TARGET[:OPTIONS]. A source with a slash is a path on the node. */
export function parseShortMount(text: string): Parsed<Mount> {
  const parts = text.split(':');
  const last = parts.at(-1) ?? '';
  const hasOptions = parts.length > 1 && !last.startsWith('/');
  const paths = hasOptions ? parts.slice(0, -1) : parts;
  const [source, target] = paths.length === 1 ? ['', paths[0]] : paths;
  const expected = '[SOURCE:]/TARGET[:ro|rw|nocopy|PROPAGATION]';
  if (paths.length > 2 || source === undefined || !target?.startsWith('/')) return problem(expected);
  if (/^[.~]/.test(source)) return problem('an absolute path on the node, or a volume name, before the colon');
  const type = source.startsWith('/') ? 'bind' : 'volume';
  const mount: Writable<Mount> = { type, source, target, readOnly: false, tmpfsSizeBytes: 0 };
  for (const option of hasOptions ? last.split(',') : []) {
    const propagation = MOUNT_PROPAGATIONS.find((known) => known === option);
    if (option === 'ro') mount.readOnly = true;
    else if (option === 'nocopy') mount.volume = { ...PLAIN_VOLUME, noCopy: true };
    else if (propagation !== undefined) mount.propagation = propagation;
    else if (option !== 'rw') return problem(expected);
  }
  return value(mount);
}

/** A tmpfs in Compose's short form: TARGET[:OPTIONS], with options as mount(8) has them. */
export function parseTmpfs(text: string): Parsed<Mount> {
  const [target = '', ...rest] = text.split(':');
  const mount: Writable<Mount> = { type: 'tmpfs', source: '', target, readOnly: false, tmpfsSizeBytes: 0 };
  for (const option of rest.join(':').split(',')) {
    const [, key, given] = /^(size|mode)=(.*)$/.exec(option) ?? [];
    if (option === '' || option === 'rw') continue;
    if (option === 'ro') mount.readOnly = true;
    else if (setField(mount, `tmpfs-${key ?? 'opt'}`, given ?? option) !== undefined) return problem(TMPFS_EXPECTED);
  }
  return target.startsWith('/') ? value(mount) : problem(TMPFS_EXPECTED);
}

/** Permission bits as people write them: 1770, 0770. */
export function parseFileMode(text: string): Parsed<number> {
  return /^[0-7]{3,5}$/.test(text) ? value(Number.parseInt(text, 8)) : problem('permission bits such as 1770');
}

/** Puts one field in its place; what is wanted instead when it has none. */
function setField(mount: Writable<Mount>, key: string, given: string | undefined): string | undefined {
  if (key.startsWith('volume-')) return setVolumeField(mount, key, given);
  if (key.startsWith('bind-')) return setBindField(mount, key, given);
  switch (key) {
    case 'type':
      return set(choose(given, MOUNT_TYPES), (type) => (mount.type = type));
    case 'source':
    case 'src':
      return set(filled(given), (source) => (mount.source = source));
    case 'target':
    case 'destination':
    case 'dst':
      return set(filled(given), (target) => (mount.target = target));
    case 'readonly':
    case 'ro':
      return set(truth(given), (readOnly) => (mount.readOnly = readOnly));
    case 'tmpfs-size':
      return set(parseBytes(given ?? ''), (size) => (mount.tmpfsSizeBytes = size));
    case 'tmpfs-mode':
      return set(parseFileMode(given ?? ''), (mode) => (mount.tmpfsMode = mode));
    case 'tmpfs-opt':
      return set(filled(given), (option) => {
        mount.tmpfsOptions = mount.tmpfsOptions === undefined ? option : `${mount.tmpfsOptions},${option}`;
      });
    default:
      return EXPECTED;
  }
}

function setBindField(mount: Writable<Mount>, key: string, given: string | undefined): string | undefined {
  switch (key) {
    case 'bind-propagation':
      return set(choose(given, MOUNT_PROPAGATIONS), (propagation) => (mount.propagation = propagation));
    case 'bind-recursive':
      return set(choose(given, ['enabled', 'disabled']), (how) => (mount.nonRecursive = how === 'disabled'));
    case 'bind-nonrecursive':
      return set(truth(given), (nonRecursive) => (mount.nonRecursive = nonRecursive));
    case 'bind-create-src':
      return set(truth(given), (createSource) => (mount.createSource = createSource));
    default:
      return EXPECTED;
  }
}

function setVolumeField(mount: Writable<Mount>, key: string, given: string | undefined): string | undefined {
  const volume = mount.volume ?? PLAIN_VOLUME;
  const change = (changes: Partial<VolumeOptions>): void => {
    mount.volume = { ...volume, ...changes };
  };
  switch (key) {
    case 'volume-nocopy':
      return set(truth(given), (noCopy) => change({ noCopy }));
    case 'volume-existing':
      return set(truth(given), (existing) => (mount.existingVolume = existing));
    case 'volume-pin':
      return set(truth(given), (pin) => change({ labels: { ...volume.labels, [VOLUME_PIN_LABEL]: String(pin) } }));
    case 'volume-driver':
      return set(filled(given), (driver) => change({ driver }));
    case 'volume-subpath':
      return set(filled(given), (subpath) => change({ subpath }));
    case 'volume-label':
      return set(filled(given), (label) => change({ labels: { ...volume.labels, ...pair(label) } }));
    case 'volume-opt':
      return set(filled(given), (opt) => change({ driverOptions: { ...volume.driverOptions, ...pair(opt) } }));
    default:
      return EXPECTED;
  }
}

function set<T>(parsed: Parsed<T>, put: (accepted: T) => void): string | undefined {
  if (parsed.kind === 'problem') return parsed.expected;
  put(parsed.value);
  return undefined;
}

function choose<T extends string>(given: string | undefined, choices: readonly T[]): Parsed<T> {
  const found = choices.find((known) => known === given?.toLowerCase());
  return found === undefined ? problem(`one of ${choices.join(', ')}`) : value(found);
}

function filled(given: string | undefined): Parsed<string> {
  return given ? value(given) : problem(EXPECTED);
}

function truth(given: string | undefined): Parsed<boolean> {
  if (given === undefined) return value(true);
  return /^(true|false|1|0)$/.test(given) ? value(given === 'true' || given === '1') : problem(EXPECTED);
}

function pair(text: string): Record<string, string> {
  const equals = text.indexOf('=');
  return equals < 0 ? { [text]: '' } : { [text.slice(0, equals)]: text.slice(equals + 1) };
}
