// A service's spec as the keys and values of its file, to be read by people.
import type {
  Affinity,
  BackupSchedule,
  Dependency,
  DeviceMapping,
  DeviceRequest,
  FileReference,
  GenericResource,
  Mount,
  NetworkAttachmentConfig,
  PlacementPreference,
  Route,
  ServiceSpec,
  Ulimit,
  VolumeBackupPolicy,
} from '@skep/contracts';
import {
  API_SOCKET_LABEL,
  CONTAINER_NAME_LABEL,
  formatCompactBytes,
  formatDuration,
  isDefaultPolicy,
  mapRouteSecrets,
  REACH_STARTING_LABEL,
  routeNameOf,
  stackOfSpec,
  UNCHANGED_RESPONSES,
  UPGRADE_LABELS,
} from '@skep/objects';
import { STATIC_ORIGINS } from '../document-path.ts';
import { formatAffinity } from '../values/affinity.ts';
import { formatDevice, formatDeviceRequest } from '../values/device.ts';
import { formatNodeDown } from '../values/node-down.ts';
import { formatRoute } from '../values/route.ts';
import { formatSecurity } from '../values/security-text.ts';
import { formatCpus } from '../values/size.ts';
import { writeCommand, writeFile, writeMount, writePort, writeShellCommand, writeText } from './value-texts.ts';

/** A key with its value, or with one item of its list. */
export interface Entry {
  readonly key: string;
  readonly text: string;
  /** A zero or false, which a spec also has for a key that the file leaves out. */
  readonly isZero?: boolean;
}

interface Place {
  readonly key: string;
  readonly spec: ServiceSpec;
  /** A name without the stack's prefix. */
  readonly short: (name: string) => string;
}

type Writer = (value: never, place: Place) => readonly Entry[];

export const FORCED_UPDATE = 'forced update';

/** The file's key for each spec path: STATIC_ORIGINS, plus fields that have no errors, or have them at another key. */
const KEYS: ReadonlyMap<string, string> = new Map([
  ...Object.entries(STATIC_ORIGINS).map(([path, key]) => [path, key.join('.')] as const),
  ...Object.entries({
    task: '',
    'task.container': '',
    'task.container.openStdin': 'stdin_open',
    'task.container.imageId': 'image',
    'task.container.devices.mappings': 'devices',
    'task.container.devices.requests': 'gpus',
    'task.container.files': 'secrets',
    'task.forceUpdate': FORCED_UPDATE,
    'task.logDriver': 'logging',
    'task.logDriver.name': 'logging.driver',
    'task.placement': 'deploy.placement',
    'task.placement.platforms': 'image',
    'task.resources': 'deploy.resources',
    mode: 'deploy',
    'mode.kind': 'deploy.mode',
    disruption: 'deploy.disruption',
    'autoscale.query.query': 'deploy.autoscale.query',
    'dependsOn.services': 'depends_on',
    routes: 'x-routes',
    'routes.items': 'x-routes',
    backups: 'x-backup',
    'backups.items': 'x-backup',
    'endpoint.mode': 'deploy.endpoint_mode',
  }),
]);

/** Keys for which zero or false is not the same as leaving them out. */
const MEANINGFUL_ZEROS = /^(init|mem_?swap|deploy\.replicas|stop_grace_period)|\.parallelism$/;

const LABEL_KEYS: ReadonlyMap<string, string> = new Map([
  [`labels.${API_SOCKET_LABEL}`, 'api_socket'],
  [`deploy.labels.${REACH_STARTING_LABEL}`, 'x-reach-starting'],
  [`deploy.labels.${CONTAINER_NAME_LABEL}`, 'container_name'],
  [`deploy.labels.${UPGRADE_LABELS.isIncluded}`, 'x-upgrade'],
  [`deploy.labels.${UPGRADE_LABELS.cron}`, 'x-upgrade.schedule'],
  [`deploy.labels.${UPGRADE_LABELS.timeZone}`, 'x-upgrade.time_zone'],
  [`deploy.labels.${UPGRADE_LABELS.restoresOnFailure}`, 'x-upgrade.restore_on_failure'],
  [`deploy.labels.${UPGRADE_LABELS.onFailure}`, 'x-release.on_failure'],
]);

const one =
  <T>(write: (value: T, place: Place) => string) =>
  (value: T, place: Place): readonly Entry[] =>
    [{ key: place.key, text: write(value, place) }].filter(({ text }) => text !== '');

const each =
  <T>(write: (item: T, place: Place) => string) =>
  (items: readonly T[], place: Place): readonly Entry[] =>
    items.map((item) => ({ key: place.key, text: write(item, place) }));

const named = (pairs: Readonly<Record<string, string>>, { key }: Pick<Place, 'key'>): readonly Entry[] =>
  Object.entries(pairs).map(([name, text]) => {
    const own = `${key}.${name}`;
    return { key: LABEL_KEYS.get(own) ?? own, text: writeText(text) };
  });

const files = each((file: FileReference, { short }) => writeFile(file, short));
const namespace = one((isShared: boolean) => (isShared ? 'host' : ''));
const silent = (): readonly Entry[] => [];

/** Formatters for the fields whose type alone does not say how to show them. */
const WRITERS: Readonly<Record<string, Writer>> = {
  'annotations.labels': named,
  'task.container.labels': named,
  'task.container.sysctls': named,
  'task.logDriver.options': named,
  'task.container.env': environmentEntries,
  'task.container.command': one(writeCommand),
  'task.container.args': one(writeCommand),
  'task.container.health.test': one(writeShellCommand),
  'task.container.mounts': each((mount: Mount, { short }) => writeMount(mount, short)),
  'task.container.files.secrets': files,
  'task.container.files.configs': files,
  'task.container.ulimits': (limits: readonly Ulimit[], { key }) =>
    limits.map(({ name, soft, hard }) => ({ key: `${key}.${name}`, text: `soft ${soft}, hard ${hard}` })),
  'task.container.devices.mappings': each<DeviceMapping>(formatDevice),
  'task.container.devices.requests': each<DeviceRequest>(formatDeviceRequest),
  'task.container.isolation.hostPid': namespace,
  'task.container.isolation.hostIpc': namespace,
  'task.container.security': one(formatSecurity),
  'task.resources.reservations.generic': ({ items }: { readonly items: readonly GenericResource[] }, { key }) =>
    items.map(({ kind, count }) => ({ key, text: `${kind}=${count}` })),
  'task.placement.preferences': each(({ spreadDescriptor }: PlacementPreference) => `spread=${spreadDescriptor}`),
  'task.placement.affinities': each<Affinity>(formatAffinity),
  'task.networks': each(({ target, aliases }: NetworkAttachmentConfig, { short }) =>
    aliases.length === 0 ? short(target) : `${short(target)} (aliases: ${aliases.join(', ')})`,
  ),
  'endpoint.ports': each(writePort),
  'dependsOn.services': each(({ service, condition, restart }: Dependency, { short }) =>
    condition === undefined ? short(service) : `${short(service)} (${condition}${restart ? ', restart' : ''})`,
  ),
  onNodeDown: one((_: unknown, { spec }) => formatNodeDown(spec)),
  'routes.items': routeEntries,
  'backups.items': backupEntries,
  // No key of the file sets these.
  'task.container.imageId': silent,
  'task.placement.platforms': silent,
  'task.forceUpdate': silent,
};

export function entriesOf(spec: ServiceSpec): readonly Entry[] {
  const prefix = `${stackOfSpec(spec) ?? ''}_`;
  const short = (name: string): string =>
    prefix !== '_' && name.startsWith(prefix) ? name.slice(prefix.length) : name;
  const walk = (path: string, value: unknown): readonly Entry[] => {
    if (value === undefined || value === '') return [];
    const key = keyOf(path);
    if (Object.hasOwn(WRITERS, path)) return WRITERS[path]?.(value as never, { key, spec, short }) ?? [];
    if (Array.isArray(value)) return value.map((item) => ({ key, text: writeText(String(item)) }));
    if (typeof value === 'object' && value !== null) {
      return Object.entries(value).flatMap(([name, child]) => walk(path === '' ? name : `${path}.${name}`, child));
    }
    return [{ key, text: writeScalar(path, value as string), isZero: !value && !MEANINGFUL_ZEROS.test(key) }];
  };
  return walk('', spec);
}

/** The key of the field at a path such as task.container.health.intervalMs. A list's items have the key of the list. */
export function keyOf(path: string): string {
  const field = path.replace(/\[.*/s, '');
  const known = KEYS.get(field);
  if (known !== undefined) return known;
  const map = Object.keys(WRITERS).find((one) => WRITERS[one] === named && path.startsWith(`${one}.`));
  if (map !== undefined) return `${keyOf(map)}${path.slice(map.length)}`;
  const dot = field.lastIndexOf('.');
  const own = field
    .slice(dot + 1)
    .replace(/(Ms|Bytes)$/, '')
    .replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  const parent = dot < 0 ? '' : keyOf(field.slice(0, dot));
  return parent === '' ? own : `${parent}.${own}`;
}

/** A number has the unit that ends its field's name. */
function writeScalar(path: string, value: string | number | boolean): string {
  if (typeof value !== 'number' || value < 0) return String(value);
  if (path.endsWith('Ms')) return formatDuration(value);
  if (path.endsWith('Bytes')) return formatCompactBytes(value);
  return path.endsWith('nanoCpus') ? formatCpus(value) : String(value);
}

function environmentEntries(variables: readonly string[]): readonly Entry[] {
  return variables.map((variable) => {
    const [name, ...value] = variable.split('=');
    return { key: `environment.${name}`, text: writeText(value.join('=')) };
  });
}

/** Each header is an item of its own, so that a change of one does not repeat the others. */
function routeEntries(routes: readonly Route[], { key, short }: Place): readonly Entry[] {
  return routes.flatMap(({ responses: { compress, headers } = UNCHANGED_RESPONSES, ...route }) => {
    const named = mapRouteSecrets(route, ({ name, source }) => ({ name: short(name || source), source }));
    const ofHeaders = headers.map(({ name, value }) =>
      value === undefined ? `remove-header ${name}` : `set-header ${name}: ${value}`,
    );
    const own = formatRoute({ ...named, responses: { compress, headers: [] } });
    return [own, ...ofHeaders.map((text) => `${routeNameOf(route)} ${text}`)].map((text) => ({ key, text }));
  });
}

function backupEntries(policies: readonly VolumeBackupPolicy[], { short }: Place): readonly Entry[] {
  const stack = policies.find((policy) => policy.stack !== undefined)?.stack;
  const ofVolumes = policies.flatMap((policy) => {
    const key = `volumes.${short(policy.volume)}.x-backup`;
    const exclusion = policy.excluded === true ? [{ key, text: 'false' }] : [];
    return isDefaultPolicy(policy)
      ? exclusion
      : [...exclusion, ...policyEntries(key, policy, policy.verification?.schedule)];
  });
  return [...(stack ? policyEntries('x-backup', stack, stack.verifySchedule) : []), ...ofVolumes];
}

function policyEntries(
  key: string,
  policy: Partial<VolumeBackupPolicy> & Pick<VolumeBackupPolicy, 'retention'>,
  verify: BackupSchedule | undefined,
): readonly Entry[] {
  const keep = Object.entries(policy.retention).filter(([, count]) => count > 0);
  return Object.entries({
    schedule: policy.schedule?.cron ?? '',
    time_zone: (policy.schedule ?? verify)?.timeZone ?? '',
    method: policy.method ?? '',
    database: policy.database ?? '',
    dump: writeShellCommand(policy.dumpCommand ?? []),
    restore: writeShellCommand(policy.restoreCommand ?? []),
    keep: keep.map(([period, count]) => `${period} ${count}`).join(', '),
    verify: verify?.cron ?? '',
    check: writeShellCommand(policy.verification?.checkCommand ?? []),
  }).flatMap(([name, text]) => (text === '' ? [] : [{ key: `${key}.${name}`, text }]));
}
