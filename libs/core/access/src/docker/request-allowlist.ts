import { volumeOptionsReachNode } from '../root-access.ts';

/** The bodies in which an engine accepts settings that amount to root. */
export type EngineBodyKind = 'container' | 'update' | 'exec' | 'volume' | 'connection';

export interface CheckedBody {
  /** To be forwarded in place of the original. It has only known keys, spelled exactly. */
  readonly body: unknown;
  /** The paths of the fields that need an admin, such as `HostConfig.Privileged`. */
  readonly refused: readonly string[];
}

type Json = Readonly<Record<string, unknown>>;
/** Returns the value to forward, and adds what it does not allow to `refused`. */
type Rule = (value: unknown, path: string, refused: string[]) => unknown;

const VOLUME_NAME = /^[a-zA-Z0-9][\w.-]*$/;
/** Labels by which managers and workers recognise tasks. */
const RESERVED_LABEL = /^com\.(docker\.swarm|skep)\./;

const any: Rule = (value) => value;

const RESOURCES = allowed(`
  BlkioWeight CpuPeriod CpuQuota CpuShares CpusetCpus CpusetMems Memory MemoryReservation MemorySwap MemorySwappiness
  NanoCpus PidsLimit RestartPolicy Ulimits`);

const MOUNT = fields({
  ...allowed('Target ReadOnly Consistency TmpfsOptions'),
  Type: oneOf('volume', 'tmpfs'),
  Source: when((source) => source === '' || (typeof source === 'string' && VOLUME_NAME.test(source))),
  VolumeOptions: fields({
    ...allowed('NoCopy Labels Subpath'),
    DriverConfig: withSafeDriver(fields(allowed('Name Options')), 'Name', 'Options'),
  }),
});

const HOST_CONFIG = fields({
  ...RESOURCES,
  ...allowed(`
    AutoRemove CapDrop ConsoleSize ContainerIDFile Dns DnsOptions DnsSearch ExtraHosts GroupAdd Init Links PortBindings
    PublishAllPorts ReadonlyRootfs ShmSize Sysctls Tmpfs VolumeDriver`),
  // The network itself is checked once its reference is resolved.
  NetworkMode: when((mode) => typeof mode === 'string'),
  Binds: items(when((bind) => typeof bind === 'string' && isVolumeBind(bind))),
  Mounts: items(MOUNT),
  // Other drivers read files and write to sockets of the node.
  LogConfig: fields({ Type: oneOf('', 'json-file', 'local', 'journald', 'none'), Config: any }),
  SecurityOpt: items(when((option) => typeof option === 'string' && isRestriction(option))),
  IpcMode: oneOf('', 'private', 'shareable', 'none'),
  CgroupnsMode: oneOf('', 'private'),
  Isolation: oneOf('', 'default'),
  OomScoreAdj: any,
  // An empty list unmasks everything.
  MaskedPaths: oneOf(),
  ReadonlyPaths: oneOf(),
});

const ENDPOINT = fields(allowed('Aliases DNSNames GwPriority IPAMConfig IPAddress GlobalIPv6Address Links MacAddress'));

const BODIES: Readonly<Record<EngineBodyKind, Rule>> = {
  container: fields({
    ...allowed(`
      ArgsEscaped AttachStderr AttachStdin AttachStdout Cmd Domainname Entrypoint Env ExposedPorts Healthcheck Hostname
      Image MacAddress NetworkDisabled OnBuild OpenStdin Shell StdinOnce StopSignal StopTimeout Tty User Volumes
      WorkingDir name`),
    Labels: entries((name) => (RESERVED_LABEL.test(name) ? oneOf() : any)),
    HostConfig: HOST_CONFIG,
    NetworkingConfig: fields({ EndpointsConfig: entries(() => ENDPOINT) }),
  }),
  update: fields(RESOURCES),
  exec: fields(
    allowed(`
      AttachStderr AttachStdin AttachStdout Cmd ConsoleSize Container Detach DetachKeys Env Tty User WorkingDir id`),
  ),
  volume: withSafeDriver(fields(allowed('Name Driver DriverOpts Labels')), 'Driver', 'DriverOpts'),
  connection: fields({ Container: any, EndpointConfig: ENDPOINT }),
};

/**
 * Limits a request to what an operator may ask of an engine. The engine matches keys without regard to case, and takes
 * host settings from the top level too, so every key that is not listed must be empty, and is dropped.
 */
export function checkEngineBody(kind: EngineBodyKind, given: unknown): CheckedBody {
  const refused: string[] = [];
  return { body: BODIES[kind](given, '', refused), refused };
}

/** Whether a security option only takes rights away. */
export function isRestriction(option: string): boolean {
  return /^no-new-privileges([:=](true|false))?$/.test(option);
}

/** `NAME:/target[:options]`, or the target of an anonymous volume alone. */
function isVolumeBind(bind: string): boolean {
  const [source = '', target] = bind.split(':');
  return target === undefined || VOLUME_NAME.test(source);
}

function allowed(names: string): Readonly<Record<string, Rule>> {
  return Object.fromEntries(
    names
      .trim()
      .split(/\s+/)
      .map((name) => [name, any]),
  );
}

function when(isAllowed: (value: unknown) => boolean): Rule {
  return (value, path, refused) => {
    if (value !== null && value !== undefined && !isAllowed(value)) refused.push(path || 'a body that is no object');
    return value;
  };
}

function oneOf(...values: readonly unknown[]): Rule {
  return when((value) => values.includes(value));
}

function items(rule: Rule): Rule {
  return (value, path, refused) =>
    Array.isArray(value)
      ? value.map((item, index) => rule(item, `${path}[${index}]`, refused))
      : oneOf()(value, path, refused);
}

function fields(rules: Readonly<Record<string, Rule>>): Rule {
  return entries((name) => (Object.hasOwn(rules, name) ? rules[name] : undefined));
}

function entries(ruleOf: (name: string) => Rule | undefined): Rule {
  return (value, path, refused) => {
    if (!isObject(value)) return oneOf()(value, path, refused);
    const kept = Object.entries(value).flatMap(([name, given]) => {
      const [rule, where] = [ruleOf(name), path === '' ? name : `${path}.${name}`];
      if (rule !== undefined) return [[name, rule(given, where, refused)] as const];
      if (!isEmpty(given)) refused.push(where);
      return [];
    });
    return Object.fromEntries(kept);
  };
}

function withSafeDriver(rule: Rule, driverKey: string, optionsKey: string): Rule {
  return (value, path, refused) => {
    const kept = rule(value, path, refused);
    if (!isObject(kept)) return kept;
    const [driver, options] = [kept[driverKey] ?? '', kept[optionsKey] ?? {}];
    const isSafe = typeof driver === 'string' && isTextMap(options) && !volumeOptionsReachNode(driver, options);
    if (!isSafe) refused.push(path === '' ? optionsKey : `${path}.${optionsKey}`);
    return kept;
  };
}

function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isTextMap(value: unknown): value is Readonly<Record<string, string>> {
  return isObject(value) && Object.values(value).every((text) => typeof text === 'string');
}
