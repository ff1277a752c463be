import { type Environment, capabilityName, parseHost, resolveEnv } from './values/container-value.ts';
import type { DocumentPath, DocumentTrace } from './document-path.ts';
import { toContainerFiles } from './document-to-files.ts';
import { toNodeAccess } from './document-to-node-access.ts';
import { parseDuration } from './values/duration.ts';
import { parsePair } from './values/pair.ts';
import { PLAIN_VOLUME, parseFileMode, parseShortMount, parseTmpfs } from './values/mount.ts';
import { present } from './values/parsed.ts';
import type { Pairs, ServiceDocument, VolumeDocument } from './service-document.ts';
import { parseShellWords } from './values/shell-words.ts';
import { parseBytes } from './values/size.ts';
import { emptyContainerSpec, withApiSocket } from '@skep/objects';
import type { ContainerSpec, DnsConfig, HealthConfig, Mount, Ulimit, VolumeOptions } from '@skep/contracts';

const CONTAINER = 'task.container';

/** The container that a document describes. What is wrong goes into the trace. */
export function toContainerSpec(
  document: ServiceDocument,
  trace: DocumentTrace,
  environment: Environment,
): ContainerSpec {
  const stopGracePeriodMs = toDurationMs(document.stop_grace_period, ['stop_grace_period'], trace);
  const health = toHealth(document, trace);
  const dns = toDns(document);
  return {
    ...emptyContainerSpec(document.image),
    command: toEntrypoint(document, trace),
    args: toWords(document.command, ['command'], trace),
    env: toEnv(document.environment, trace, environment),
    labels: withApiSocket(toMap(document.labels, ['labels'], trace), document.api_socket),
    hostname: document.hostname ?? '',
    dir: document.working_dir ?? '',
    user: document.user ?? '',
    groups: document.group_add ?? [],
    tty: document.tty ?? false,
    openStdin: document.stdin_open ?? false,
    readOnly: document.read_only ?? false,
    ...present('init', document.init),
    stopSignal: document.stop_signal ?? '',
    ...present('stopGracePeriodMs', stopGracePeriodMs),
    ...present('health', health),
    mounts: toMounts(document, trace),
    ...present('files', toContainerFiles(document, trace)),
    hosts: toHosts(document.extra_hosts, trace),
    ...present('dns', dns),
    capabilityAdd: (document.cap_add ?? []).map(capabilityName),
    capabilityDrop: (document.cap_drop ?? []).map(capabilityName),
    sysctls: toMap(document.sysctls, ['sysctls'], trace),
    ulimits: toUlimits(document, trace),
    oomScoreAdj: document.oom_score_adj ?? 0,
    ...toNodeAccess(document, trace),
  };
}

/** A duration where there is one. */
export function toDurationMs(given: string | undefined, path: DocumentPath, trace: DocumentTrace): number | undefined {
  return given === undefined ? undefined : trace.accept(path, given, parseDuration(given.trim()), 0);
}

/** Labels and the like, from a mapping or a list of NAME=VALUE. */
export function toMap(
  pairs: Pairs | undefined,
  path: DocumentPath,
  trace: DocumentTrace,
): Readonly<Record<string, string>> {
  if (pairs === undefined) return {};
  if (!isList(pairs)) return Object.fromEntries(Object.entries(pairs).map(([name, text]) => [name, text ?? '']));
  return Object.fromEntries(
    pairs.map((line, index) => trace.accept([...path, index], line, parsePair(line), ['', ''] as const)),
  );
}

function isList(pairs: Pairs): pairs is readonly string[] {
  return Array.isArray(pairs);
}

/** A line is taken apart as a shell would; a list is taken as it is. */
function toWords(
  given: string | readonly string[] | undefined,
  path: DocumentPath,
  trace: DocumentTrace,
): readonly string[] {
  if (given === undefined) return [];
  return typeof given === 'string' ? trace.accept(path, given, parseShellWords(given), []) : given;
}

/** An empty entrypoint clears the image's. The engine takes one empty word for that. */
function toEntrypoint({ entrypoint }: ServiceDocument, trace: DocumentTrace): readonly string[] {
  const words = toWords(entrypoint, ['entrypoint'], trace);
  return entrypoint !== undefined && words.length === 0 ? [''] : words;
}

function toEnv(pairs: Pairs | undefined, trace: DocumentTrace, environment: Environment): readonly string[] {
  if (pairs === undefined) return [];
  const lines = isList(pairs)
    ? pairs.map((line, index) => ({ line, path: ['environment', index] }))
    : // A name without a value is inherited, as in a list.
      Object.entries(pairs).map(([name, text]) => ({
        line: text === null ? name : `${name}=${text}`,
        path: ['environment', name],
      }));
  return lines.map(({ line, path }, index) => {
    trace.setOrigin(`${CONTAINER}.env[${index}]`, path);
    const name = line.split('=', 1)[0] ?? '';
    return trace.accept(path, name, resolveEnv(line, environment), 'NAME=');
  });
}

function toHosts(pairs: Pairs | undefined, trace: DocumentTrace): readonly string[] {
  if (pairs === undefined) return [];
  const lines = isList(pairs)
    ? pairs.map((line, index) => ({ line, path: ['extra_hosts', index] }))
    : Object.entries(pairs).map(([name, text]) => ({ line: `${name}:${text ?? ''}`, path: ['extra_hosts', name] }));
  return lines.map(({ line, path }, index) => {
    trace.setOrigin(`${CONTAINER}.hosts[${index}]`, path);
    return trace.accept(path, line, parseHost(line), '127.0.0.1 localhost');
  });
}

function toHealth({ healthcheck }: ServiceDocument, trace: DocumentTrace): HealthConfig | undefined {
  if (healthcheck === undefined) return undefined;
  const durationMs = (key: 'interval' | 'timeout' | 'start_period' | 'start_interval'): number =>
    toDurationMs(healthcheck[key], ['healthcheck', key], trace) ?? 0;
  const { test = [] } = healthcheck;
  const given = typeof test === 'string' ? ['CMD-SHELL', test] : test;
  return {
    test: healthcheck.disable === true ? ['NONE'] : given,
    intervalMs: durationMs('interval'),
    timeoutMs: durationMs('timeout'),
    startPeriodMs: durationMs('start_period'),
    startIntervalMs: durationMs('start_interval'),
    retries: healthcheck.retries ?? 0,
  };
}

function toMounts({ volumes = [], tmpfs = [] }: ServiceDocument, trace: DocumentTrace): readonly Mount[] {
  const given = typeof tmpfs === 'string' ? [tmpfs] : tmpfs;
  return [
    ...volumes.map((volume, index) => toMount(volume, index, trace)),
    ...given.map((text, index) => {
      const path = typeof tmpfs === 'string' ? ['tmpfs'] : ['tmpfs', index];
      trace.setOrigin(`${CONTAINER}.mounts[${volumes.length + index}]`, path);
      return trace.accept(path, text, parseTmpfs(text), fallbackMount(volumes.length + index));
    }),
  ];
}

/** A target of its own, so that one bad mount is not also reported as being mounted twice. */
function fallbackMount(index: number): Mount {
  return { type: 'volume', source: '', target: `/${index}`, readOnly: false, tmpfsSizeBytes: 0 };
}

function toMount(volume: VolumeDocument | string, index: number, trace: DocumentTrace): Mount {
  const path = ['volumes', index];
  const specPath = `${CONTAINER}.mounts[${index}]`;
  trace.setOrigin(specPath, path);
  if (typeof volume === 'string') {
    return trace.accept(path, volume, parseShortMount(volume), fallbackMount(index));
  }
  for (const key of ['source', 'target'] as const) {
    if (volume[key] !== undefined) trace.setOrigin(`${specPath}.${key}`, [...path, key]);
  }
  const size = volume.tmpfs?.size ?? 0;
  const mode = volume.tmpfs?.mode;
  const tmpfsMode =
    mode === undefined ? undefined : trace.accept([...path, 'tmpfs', 'mode'], mode, parseFileMode(String(mode)), 0);
  const { bind } = volume;
  return {
    ...present('tmpfsMode', tmpfsMode),
    ...present('tmpfsOptions', volume.tmpfs?.options?.join(',')),
    ...present('propagation', bind?.propagation),
    ...present('nonRecursive', bind?.recursive === undefined ? undefined : bind.recursive === 'disabled'),
    ...present('createSource', bind?.create_host_path),
    ...present('existingVolume', volume.volume?.existing),
    ...present('volume', toVolumeOptions(volume, [...path, 'volume'], trace)),
    type: volume.type,
    source: volume.source ?? '',
    target: volume.target,
    readOnly: volume.read_only ?? false,
    tmpfsSizeBytes: trace.accept([...path, 'tmpfs', 'size'], size, parseBytes(String(size)), 0),
  };
}

function toVolumeOptions(
  { volume }: VolumeDocument,
  path: DocumentPath,
  trace: DocumentTrace,
): VolumeOptions | undefined {
  if (volume === undefined) return undefined;
  return {
    ...PLAIN_VOLUME,
    noCopy: volume.nocopy ?? false,
    labels: toMap(volume.labels, [...path, 'labels'], trace),
    driver: volume.driver ?? '',
    driverOptions: toMap(volume.driver_opts, [...path, 'driver_opts'], trace),
    subpath: volume.subpath ?? '',
  };
}

function toDns({ dns, dns_search, dns_opt }: ServiceDocument): DnsConfig | undefined {
  if (dns === undefined && dns_search === undefined && dns_opt === undefined) return undefined;
  const list = (given: string | readonly string[] | undefined): readonly string[] =>
    typeof given === 'string' ? [given] : (given ?? []);
  return { nameservers: list(dns), search: list(dns_search), options: dns_opt ?? [] };
}

function toUlimits({ ulimits = {} }: ServiceDocument, trace: DocumentTrace): readonly Ulimit[] {
  return Object.entries(ulimits).map(([name, limit], index) => {
    trace.setOrigin(`${CONTAINER}.ulimits[${index}]`, ['ulimits', name]);
    return typeof limit === 'number' ? { name, soft: limit, hard: limit } : { name, ...limit };
  });
}
