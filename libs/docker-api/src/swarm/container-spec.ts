import type { ContainerSpec, FileReference, SecurityConfig } from '@skep/contracts';
import { DEFAULT_FILE_MODE } from '@skep/objects';
import {
  base64,
  count,
  type Decoder,
  defined,
  duration,
  flag,
  int64,
  integer,
  invalid,
  list,
  mapped,
  nanoseconds,
  omitBlank,
  omitEmpty,
  optional,
  refused,
  since,
  struct,
  text,
  textMap,
  texts,
  uint32,
  unsupported,
  word,
} from './go-json.ts';
import { formatMount, MOUNT } from './mount.ts';

const WINDOWS_ONLY = 'it applies only to Windows containers';
const SELINUX_PARTS = ['User', 'Role', 'Type', 'Level'] as const;

const OWNER: Decoder<number> = mapped(text, (given, path) => {
  if (!/^\d{0,10}$/.test(given) || Number(given) > 0xffff_ffff) throw invalid(path, 'a numeric ID, such as "0"');
  return Number(given);
});

const FILE = mapped(struct({ Name: text, UID: OWNER, GID: OWNER, Mode: optional(uint32) }), (file) =>
  defined({ target: file.Name, uid: file.UID, gid: file.GID, mode: file.Mode }),
);

const SECRET: Decoder<FileReference> = mapped(
  struct({ File: FILE, SecretID: text, SecretName: text }),
  ({ File, SecretID, SecretName }) => ({ source: SecretID || SecretName, name: SecretName, ...File }),
);

const CONFIG: Decoder<FileReference> = mapped(
  struct({ File: FILE, Runtime: optional(struct({})), ConfigID: text, ConfigName: text }),
  ({ File, Runtime, ConfigID, ConfigName }, path) => {
    if (Runtime !== undefined) throw unsupported(`${path}.Runtime`, WINDOWS_ONLY);
    return { source: ConfigID || ConfigName, name: ConfigName, ...File };
  },
);

/** A name without a value is what a stack file gives for a variable that the shell does not have. */
const ENVIRONMENT = mapped(texts, (lines, path, reading) =>
  lines.filter((line) => {
    const isBareName = /^[^=\s]+$/.test(line);
    if (isBareName) reading.warn(`${path}: ${line.slice(0, 80)} has no value and was left out.`);
    return !isBareName;
  }),
);

const PRIVILEGES: Decoder<SecurityConfig> = mapped(
  struct({
    CredentialSpec: refused(WINDOWS_ONLY),
    SELinuxContext: struct({ Disable: flag, User: text, Role: text, Type: text, Level: text }),
    Seccomp: since(44, struct({ Mode: word('default', 'unconfined', 'custom'), Profile: base64 })),
    AppArmor: since(44, struct({ Mode: word('default', 'disabled') })),
    NoNewPrivileges: since(44, flag),
  }),
  ({ SELinuxContext: context, Seccomp: seccomp, AppArmor: appArmor, NoNewPrivileges }) =>
    defined({
      noNewPrivileges: NoNewPrivileges,
      seccomp: omitBlank(seccomp) && {
        mode: seccomp.Mode ?? 'default',
        profile: Buffer.from(seccomp.Profile, 'base64').toString(),
      },
      appArmor: appArmor.Mode && {
        mode: appArmor.Mode === 'disabled' ? ('unconfined' as const) : appArmor.Mode,
        profile: '',
      },
      labelOptions: [
        ...(context.Disable ? ['disable'] : []),
        ...SELINUX_PARTS.flatMap((part) => (context[part] === '' ? [] : [`${part.toLowerCase()}:${context[part]}`])),
      ],
    }),
);

/** The result always has `security`, so that a merge can keep the parts of it that only Skep has. */
export const CONTAINER_SPEC: Decoder<ContainerSpec> = mapped(
  struct({
    Image: text,
    Labels: textMap,
    Command: texts,
    Args: texts,
    Hostname: since(25, text),
    Env: ENVIRONMENT,
    Dir: text,
    User: text,
    Groups: since(25, texts),
    Privileges: since(29, PRIVILEGES),
    Init: since(37, optional(flag)),
    StopSignal: since(28, text),
    TTY: since(25, flag),
    OpenStdin: since(25, flag),
    ReadOnly: since(28, flag),
    Mounts: list(MOUNT),
    StopGracePeriod: optional(duration),
    Healthcheck: struct({
      Test: texts,
      Interval: duration,
      Timeout: duration,
      StartPeriod: since(29, duration),
      StartInterval: since(44, duration),
      Retries: count,
    }),
    Hosts: since(25, texts),
    DNSConfig: since(25, struct({ Nameservers: texts, Search: texts, Options: texts })),
    Secrets: since(25, list(SECRET)),
    Configs: since(30, list(CONFIG)),
    Isolation: word('default'),
    Sysctls: since(40, textMap),
    CapabilityAdd: since(41, texts),
    CapabilityDrop: since(41, texts),
    Ulimits: since(41, list(struct({ Name: text, Soft: int64, Hard: int64 }))),
    OomScoreAdj: since(46, integer(-1000, 1000)),
  }),
  ({ Healthcheck: health, DNSConfig: dns, ...container }) =>
    defined({
      image: container.Image,
      command: container.Command,
      args: container.Args,
      env: container.Env,
      labels: container.Labels,
      hostname: container.Hostname,
      dir: container.Dir,
      user: container.User,
      groups: container.Groups,
      tty: container.TTY,
      openStdin: container.OpenStdin,
      readOnly: container.ReadOnly,
      init: container.Init,
      stopSignal: container.StopSignal,
      stopGracePeriodMs: container.StopGracePeriod,
      health: omitBlank({
        test: health.Test,
        intervalMs: health.Interval,
        timeoutMs: health.Timeout,
        startPeriodMs: health.StartPeriod,
        startIntervalMs: health.StartInterval,
        retries: health.Retries,
      }),
      mounts: container.Mounts,
      hosts: container.Hosts,
      dns: omitBlank({ nameservers: dns.Nameservers, search: dns.Search, options: dns.Options }),
      capabilityAdd: container.CapabilityAdd,
      capabilityDrop: container.CapabilityDrop,
      sysctls: container.Sysctls,
      ulimits: container.Ulimits.map(({ Name, Soft, Hard }) => ({ name: Name, soft: Soft, hard: Hard })),
      oomScoreAdj: container.OomScoreAdj,
      security: container.Privileges,
      files: omitBlank({ secrets: container.Secrets, configs: container.Configs }),
    }),
);

export function formatContainerSpec(container: ContainerSpec): object {
  const { health, dns, files, security, stopGracePeriodMs } = container;
  return {
    Image: container.image,
    Labels: omitEmpty(container.labels),
    Command: omitEmpty(container.command),
    Args: omitEmpty(container.args),
    Hostname: omitEmpty(container.hostname),
    Env: omitEmpty(container.env),
    Dir: omitEmpty(container.dir),
    User: omitEmpty(container.user),
    Groups: omitEmpty(container.groups),
    Privileges: security && formatPrivileges(security),
    Init: container.init,
    StopSignal: omitEmpty(container.stopSignal),
    TTY: omitEmpty(container.tty),
    OpenStdin: omitEmpty(container.openStdin),
    ReadOnly: omitEmpty(container.readOnly),
    Mounts: omitEmpty(container.mounts.map(formatMount)),
    StopGracePeriod: stopGracePeriodMs === undefined ? undefined : nanoseconds(stopGracePeriodMs),
    Healthcheck: health && {
      Test: omitEmpty(health.test),
      Interval: omitEmpty(nanoseconds(health.intervalMs)),
      Timeout: omitEmpty(nanoseconds(health.timeoutMs)),
      StartPeriod: omitEmpty(nanoseconds(health.startPeriodMs)),
      StartInterval: omitEmpty(nanoseconds(health.startIntervalMs)),
      Retries: omitEmpty(health.retries),
    },
    Hosts: omitEmpty(container.hosts),
    DNSConfig: {
      Nameservers: omitEmpty(dns?.nameservers),
      Search: omitEmpty(dns?.search),
      Options: omitEmpty(dns?.options),
    },
    Secrets: omitEmpty(
      files?.secrets.map((one) => ({ File: fileOf(one), SecretID: one.source, SecretName: one.name })),
    ),
    Configs: omitEmpty(
      files?.configs.map((one) => ({ File: fileOf(one), ConfigID: one.source, ConfigName: one.name })),
    ),
    Isolation: 'default',
    Sysctls: omitEmpty(container.sysctls),
    CapabilityAdd: omitEmpty(container.capabilityAdd),
    CapabilityDrop: omitEmpty(container.capabilityDrop),
    Ulimits: omitEmpty(container.ulimits.map(({ name, soft, hard }) => ({ Name: name, Hard: hard, Soft: soft }))),
    OomScoreAdj: omitEmpty(container.oomScoreAdj),
  };
}

function fileOf({ name, target, uid, gid, mode = DEFAULT_FILE_MODE }: FileReference): object {
  return { Name: target || name, UID: String(uid), GID: String(gid), Mode: mode };
}

/** Docker has no custom AppArmor profile for services, so that one is not shown. */
function formatPrivileges({ labelOptions, seccomp, appArmor, noNewPrivileges }: SecurityConfig): object {
  const parts = SELINUX_PARTS.map((part): [string, string] => {
    const option = labelOptions.findLast((one) => one.startsWith(`${part.toLowerCase()}:`));
    return [part, option?.slice(part.length + 1) ?? ''];
  });
  const context = { Disable: labelOptions.includes('disable'), ...Object.fromEntries(parts) };
  return {
    CredentialSpec: null,
    SELinuxContext: labelOptions.length === 0 ? null : context,
    Seccomp: seccomp && { Mode: seccomp.mode, Profile: omitEmpty(Buffer.from(seccomp.profile).toString('base64')) },
    AppArmor:
      appArmor === undefined || appArmor.mode === 'custom'
        ? undefined
        : { Mode: appArmor.mode === 'unconfined' ? 'disabled' : 'default' },
    NoNewPrivileges: noNewPrivileges,
  };
}
