import {
  capabilityName,
  envName,
  type Environment,
  parseHost,
  parseMount,
  parsePair,
  parseShellWords,
  parseUlimit,
  present,
  resolveEnv,
} from '@skep/compose/values';
import type { ContainerSpec, DnsConfig, HealthConfig } from '@skep/contracts';
import { withApiSocket } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import { changeFiles } from './file-changes.ts';
import { accept, type FlagReader } from './flag-reader.ts';
import { changeList, changeMap, changeTexts } from './list-change.ts';
import { changeNodeAccess, withoutNodeAccess } from './node-access.ts';

/** Applies the container flags. --env-file comes first, so that --env wins. */
export function changeContainer(
  container: ContainerSpec,
  flags: FlagReader,
  outside: { readonly environment: Environment; readonly envFileLines: readonly string[] },
): ContainerSpec {
  const health = changeHealth(container.health, flags);
  const dns = changeDns(container.dns, flags);
  const { files, ...rest } = container;
  return {
    ...withoutNodeAccess(rest),
    ...changeNodeAccess(container, flags),
    command: flags.parse('entrypoint', parseShellWords) ?? container.command,
    hostname: flags.text('hostname') ?? container.hostname,
    dir: flags.text('workdir') ?? container.dir,
    user: flags.text('user') ?? container.user,
    tty: flags.switch('tty') ?? container.tty,
    openStdin: flags.switch('open-stdin') ?? container.openStdin,
    readOnly: flags.switch('read-only') ?? container.readOnly,
    stopSignal: flags.text('stop-signal') ?? container.stopSignal,
    oomScoreAdj: flags.integer('oom-score-adj') ?? container.oomScoreAdj,
    ...present('init', flags.switch('init') ?? container.init),
    ...present('stopGracePeriodMs', flags.durationMs('stop-grace-period') ?? container.stopGracePeriodMs),
    ...present('health', health),
    ...present('dns', dns),
    ...present('files', changeFiles(files, flags)),
    ...changeContainerLists(container, flags),
    env: changeEnv(container.env, flags, outside),
  };
}

function changeContainerLists(
  container: ContainerSpec,
  flags: FlagReader,
): Pick<
  ContainerSpec,
  'labels' | 'groups' | 'mounts' | 'hosts' | 'sysctls' | 'ulimits' | 'capabilityAdd' | 'capabilityDrop'
> {
  const unmounted = new Set(flags.removed('mount'));
  const unlimited = new Set(flags.removed('ulimit'));
  const unnamed = new Set(flags.removed('host').map(hostLine));
  return {
    labels: withApiSocket(
      changeMap(container.labels, flags.parseAdded('container-label', parsePair), flags.removed('container-label')),
      flags.switch('api-socket'),
    ),
    groups: changeTexts(container.groups, flags.added('group'), flags.removed('group')),
    mounts: changeList(
      container.mounts,
      { add: flags.parseAdded('mount', parseMount), remove: (mount) => unmounted.has(mount.target) },
      (mount) => mount.target,
    ),
    hosts: changeList(
      container.hosts,
      { add: flags.parseAdded('host', parseHost), remove: (line) => unnamed.has(line) || unnamed.has(hostOf(line)) },
      (line) => line,
    ),
    sysctls: changeMap(container.sysctls, flags.parseAdded('sysctl', parsePair), flags.removed('sysctl')),
    ulimits: changeList(
      container.ulimits,
      { add: flags.parseAdded('ulimit', parseUlimit), remove: (ulimit) => unlimited.has(ulimit.name) },
      (ulimit) => ulimit.name,
    ),
    ...changeCapabilities(container, flags),
  };
}

/** What --host-rm takes away: HOST:IP as the spec has it, or a host with any address. */
function hostLine(given: string): string {
  const parsed = parseHost(given);
  return parsed.kind === 'value' ? parsed.value : given;
}

function hostOf(line: string): string {
  return line.split(/\s+/)[1] ?? '';
}

/** Empties the list that it is given to, as in Docker. */
const RESET = 'CAP_RESET';

/** Giving a capability ends its being taken away, and the other way round. */
function changeCapabilities(
  container: ContainerSpec,
  flags: FlagReader,
): Pick<ContainerSpec, 'capabilityAdd' | 'capabilityDrop'> {
  const read = (flag: string, present: readonly string[]) => {
    const given = flags.list(flag).map(capabilityName);
    return { names: given.filter((name) => name !== RESET), before: given.includes(RESET) ? [] : present };
  };
  const add = read('cap-add', container.capabilityAdd);
  const drop = read('cap-drop', container.capabilityDrop);
  const both = add.names.find((name) => drop.names.includes(name));
  if (both !== undefined)
    throw new CliError('usage', `Capability ${both} is in both --cap-add and --cap-drop. Specify only one of them.`);
  return {
    capabilityAdd: changeTexts(add.before, add.names, drop.names),
    capabilityDrop: changeTexts(drop.before, drop.names, add.names),
  };
}

function changeEnv(
  before: readonly string[],
  flags: FlagReader,
  outside: { readonly environment: Environment; readonly envFileLines: readonly string[] },
): readonly string[] {
  const flag = flags.addedFlag('env');
  const add = [
    ...outside.envFileLines.map((line) => accept('env-file', line, resolveEnv(line, outside.environment))),
    ...flags
      .added('env')
      .map((line) => accept(flag, line.split('=', 1)[0] ?? '', resolveEnv(line, outside.environment))),
  ];
  const gone = new Set(flags.removed('env'));
  return changeList(before, { add, remove: (line) => gone.has(envName(line)) }, envName);
}

const HEALTH_FLAGS = [
  'health-cmd',
  'health-interval',
  'health-retries',
  'health-start-interval',
  'health-start-period',
  'health-timeout',
];

function changeHealth(before: HealthConfig | undefined, flags: FlagReader): HealthConfig | undefined {
  // Commander says true for a --no- flag that was not given.
  const isOff = flags.switch('healthcheck') === false;
  if (!isOff && !flags.hasAny(HEALTH_FLAGS)) return before;
  const nothing: HealthConfig = {
    test: [],
    intervalMs: 0,
    timeoutMs: 0,
    startPeriodMs: 0,
    startIntervalMs: 0,
    retries: 0,
  };
  if (isOff) {
    if (!flags.hasAny(HEALTH_FLAGS)) return { ...nothing, test: ['NONE'] };
    throw new CliError('usage', '--no-healthcheck cannot be combined with --health-* flags. Specify one or the other.');
  }
  // Whoever says how to check wants it checked.
  const base = before === undefined || before.test[0] === 'NONE' ? nothing : before;
  const line = flags.text('health-cmd');
  return {
    test: line === undefined ? base.test : line === '' ? [] : ['CMD-SHELL', line],
    intervalMs: flags.durationMs('health-interval') ?? base.intervalMs,
    timeoutMs: flags.durationMs('health-timeout') ?? base.timeoutMs,
    startPeriodMs: flags.durationMs('health-start-period') ?? base.startPeriodMs,
    startIntervalMs: flags.durationMs('health-start-interval') ?? base.startIntervalMs,
    retries: flags.integer('health-retries') ?? base.retries,
  };
}

function changeDns(before: DnsConfig | undefined, flags: FlagReader): DnsConfig | undefined {
  const base = before ?? { nameservers: [], search: [], options: [] };
  const after = {
    nameservers: changeTexts(base.nameservers, flags.added('dns'), flags.removed('dns')),
    search: changeTexts(base.search, flags.added('dns-search'), flags.removed('dns-search')),
    options: changeTexts(base.options, flags.added('dns-option'), flags.removed('dns-option')),
  };
  const isEmpty = after.nameservers.length + after.search.length + after.options.length === 0;
  return isEmpty ? undefined : after;
}
