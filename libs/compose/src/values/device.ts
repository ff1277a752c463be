import { parseCsvFields } from './csv.ts';
import { type Parsed, problem, value } from './parsed.ts';
import type { DeviceConfig, DeviceMapping, DeviceRequest } from '@skep/contracts';

/** Docker's name for what devices of the Container Device Interface are asked of. */
const CDI_DRIVER = 'cdi';

export const NO_DEVICES: DeviceConfig = { mappings: [], requests: [], cgroupRules: [] };

/** A device as --device names it: a file of the node, or one of the Container Device Interface. */
export type NamedDevice =
  | { readonly kind: 'mapping'; readonly mapping: DeviceMapping }
  | { readonly kind: 'cdi'; readonly id: string };

/** /dev/fuse[:/dev/inside][:rwm], or vendor.com/class=name. */
export function parseDevice(text: string): Parsed<NamedDevice> {
  if (/^[\w.-]+\/[\w.-]+=[\w.:-]+$/.test(text)) return value({ kind: 'cdi', id: text });
  const parts = text.split(':');
  const last = parts.at(-1) ?? '';
  const permissions = parts.length > 1 && /^[rwm]{1,3}$/.test(last) ? last : '';
  const [source = '', target = '', ...rest] = permissions === '' ? parts : parts.slice(0, -1);
  if (!source.startsWith('/') || rest.length > 0 || !/^(\/|$)/.test(target)) {
    return problem('DEVICE[:PATH][:rwm], or VENDOR/CLASS=NAME');
  }
  return value({ kind: 'mapping', mapping: { source, target, permissions } });
}

/** "all", a number, or fields such as device=0,1,capabilities=gpu,driver=nvidia. A list may go on after commas. */
export function parseGpus(text: string): Parsed<DeviceRequest> {
  const expected = 'all, a number, or count=N|device=ID[,ID…] with driver=, capabilities=, options=';
  const fields = /^(all|\d+)$/.test(text) ? [['count', text] as const] : readFields(text);
  if (fields === undefined) return problem(expected);
  const request = { driver: '', count: 0, deviceIds: [] as string[], capabilities: [] as string[], options: {} };
  for (const [key, given] of fields) {
    if (key === 'count' && /^(all|\d+)$/.test(given)) request.count = given === 'all' ? -1 : Number(given);
    else if (key === 'device' && given !== '') request.deviceIds.push(given);
    else if (key === 'driver') request.driver = given;
    else if (key === 'capabilities') request.capabilities.push(given);
    else if (key === 'options') request.options = { ...request.options, ...readOption(given) };
    else return problem(expected);
  }
  if (request.capabilities.length === 0) request.capabilities.push('gpu');
  if (request.count === 0 && request.deviceIds.length === 0) request.count = 1;
  return value(request);
}

/** Adds devices, replacing equal ones, and removes devices by name. */
export function changeDevices(
  before: DeviceConfig,
  add: readonly NamedDevice[],
  removed: readonly string[],
): DeviceConfig {
  const added = add.flatMap((device) => (device.kind === 'mapping' ? [device.mapping] : []));
  const ids = add.flatMap((device) => (device.kind === 'cdi' ? [device.id] : []));
  const inside = (mapping: DeviceMapping): string => mapping.target || mapping.source;
  const gone = new Set([...removed, ...added.map(inside)]);
  const mappings = before.mappings.filter((mapping) => !gone.has(inside(mapping)) && !gone.has(mapping.source));
  const others = before.requests.filter((request) => request.driver !== CDI_DRIVER);
  const known = before.requests.filter((request) => request.driver === CDI_DRIVER).flatMap((each) => each.deviceIds);
  const deviceIds = [...new Set([...known, ...ids])].filter((id) => !removed.includes(id));
  const cdi: DeviceRequest = { driver: CDI_DRIVER, count: 0, deviceIds, capabilities: [], options: {} };
  return {
    ...before,
    mappings: [...mappings, ...added],
    // Always in this order: another one would make every task out of date.
    requests: deviceIds.length === 0 ? others : [cdi, ...others],
  };
}

/** Replaces the GPU request; undefined removes it. */
export function changeGpus(before: DeviceConfig, gpus: DeviceRequest | undefined): DeviceConfig {
  const others = before.requests.filter((request) => request.driver === CDI_DRIVER);
  return { ...before, requests: gpus === undefined ? others : [...others, gpus] };
}

/** Undefined for a configuration that asks for nothing. */
export function devicesOrNone(devices: DeviceConfig): DeviceConfig | undefined {
  const { mappings, requests, cgroupRules } = devices;
  return mappings.length + requests.length + cgroupRules.length === 0 ? undefined : devices;
}

export function formatDevice({ source, target, permissions }: DeviceMapping): string {
  return [source, target, permissions].filter((part) => part !== '').join(':');
}

export function formatDeviceRequest(request: DeviceRequest): string {
  const { driver, count, deviceIds, capabilities } = request;
  const which = deviceIds.length > 0 ? deviceIds.join(' ') : count === -1 ? 'all' : String(count);
  return [driver, which, capabilities.join(' ')].filter((part) => part !== '').join(' ');
}

function readFields(text: string): readonly (readonly [string, string])[] | undefined {
  const fields: [string, string][] = [];
  const record = parseCsvFields(text);
  if (record.kind === 'problem') return undefined;
  for (const part of record.value.flatMap((field) => field.split(','))) {
    const found = /^(count|device|driver|capabilities|options)=(.*)$/.exec(part);
    const last = fields.at(-1);
    if (found !== null) fields.push([found[1] ?? '', found[2] ?? '']);
    else if (last === undefined) return undefined;
    else fields.push([last[0], part]);
  }
  return fields;
}

function readOption(text: string): Record<string, string> {
  const equals = text.indexOf('=');
  return equals < 0 ? { [text]: '' } : { [text.slice(0, equals)]: text.slice(equals + 1) };
}
