// Who may set and who may see each field of a service, and the same setting of a standalone container.
import type { Confinement, ContainerSpec, Mount, ServiceSpec, TaskSpec, VolumeOptions } from '@skep/contracts';
import { redactCommand, REDACTED, redactEnvironment, redactOptions, secretsOfCommand } from '../redacted-values.ts';
import { type AnyRule, type DockerRules, open, type Rows, type Rule, whenSet } from './field-rules.ts';
import {
  asDriver,
  findBindMount,
  findReservedLabel,
  findUnsafeLogging,
  readsTimeZone,
  VOLUME_NAME,
  volumeOptionsReachNode,
} from './setting-checks.ts';

const HIDDEN_COMMAND = { redact: redactCommand, secrets: secretsOfCommand };
const BACKUP_SCHEDULE = { fields: open('cron', 'timeZone') };
const BACKUP_RETENTION = { fields: open('last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly') };
const MOUNT = 'HostConfig.Mounts.*';
const NAMESPACE = 'a namespace of the host or of another container';

const unless =
  (values: readonly unknown[], phrase: string) =>
  (value: unknown): string | false =>
    !values.includes(value) && phrase;

const findOtherRuntime = unless(['', 'runc', 'io.containerd.runc.v2'], 'a runtime other than runc');

/** The rule of a volume's driver in Docker's JSON. */
export const volumeDriver = (...keys: [string, string]): AnyRule => ({
  root: asDriver(keys, (name, options) => volumeOptionsReachNode(name, options) && 'volume driver options'),
});

const confinement = (name: string): Rule<Confinement> & { fields: Rows<Confinement> } => ({
  root: ({ mode }) => mode !== 'default' && `${name} profile other than the default`,
  fields: open('mode', 'profile'),
});

const FILE = { fields: open('source', 'name', 'target', 'uid', 'gid', 'mode') };
const AMOUNTS = {
  fields: {
    ...open('nanoCpus', 'memoryBytes', 'pids'),
    generic: { fields: { items: { fields: open('kind', 'count', 'values') } } },
  },
};
const UPDATE = {
  fields: {
    ...open('parallelism', 'delayMs', 'failureAction', 'monitorMs', 'maxFailureRatio', 'order', 'progressDeadlineMs'),
    ...open('canary', 'maxErrorRatio'),
  },
};

const VOLUME_FIELDS: Rows<VolumeOptions> = {
  noCopy: { docker: `${MOUNT}.VolumeOptions.NoCopy` },
  subpath: { docker: `${MOUNT}.VolumeOptions.Subpath` },
  labels: { admin: findReservedLabel, docker: `${MOUNT}.VolumeOptions.Labels` },
  driver: { docker: `${MOUNT}.VolumeOptions.DriverConfig.Name HostConfig.VolumeDriver` },
  driverOptions: { redact: redactOptions, docker: `${MOUNT}.VolumeOptions.DriverConfig.Options` },
};

const MOUNT_FIELDS: Rows<Mount> = {
  // Who owns a named volume, and what an existing one exposes, depends on the cluster: see volume-ownership.ts.
  ...open('type', 'source', 'existingVolume', 'tmpfsSizeBytes', 'tmpfsMode'),
  ...open('propagation', 'nonRecursive', 'createSource'),
  target: { docker: `${MOUNT}.Target Volumes` },
  readOnly: { docker: `${MOUNT}.ReadOnly ${MOUNT}.Consistency` },
  tmpfsOptions: { docker: `${MOUNT}.TmpfsOptions HostConfig.Tmpfs` },
  volume: { fields: VOLUME_FIELDS },
  project: {
    fields: {
      ...open('stack', 'path', 'isFile', 'overwriteId', 'foundOn', 'pinsOnWrite'),
      // With the digest, one could test guesses at a password in a file.
      filesId: { redact: (id: string) => id && REDACTED },
      pin: { fields: open('volume', 'path', 'isExplicit') },
    },
  },
};

const CONTAINER_FIELDS: Rows<ContainerSpec> = {
  image: { docker: 'Image' },
  ...open('imageId'),
  command: { docker: 'Entrypoint Shell ArgsEscaped' },
  args: { docker: 'Cmd' },
  env: { redact: redactEnvironment, docker: 'Env' },
  labels: { admin: findReservedLabel, docker: 'Labels' },
  hostname: { docker: 'Hostname Domainname' },
  dir: { docker: 'WorkingDir' },
  user: { docker: 'User' },
  groups: { docker: 'HostConfig.GroupAdd' },
  tty: { docker: 'Tty HostConfig.ConsoleSize' },
  openStdin: { docker: 'OpenStdin StdinOnce' },
  awaitAttach: { docker: 'AttachStdin AttachStdout AttachStderr' },
  readOnly: { docker: 'HostConfig.ReadonlyRootfs' },
  init: { docker: 'HostConfig.Init' },
  stopSignal: { docker: 'StopSignal' },
  stopGracePeriodMs: { docker: 'StopTimeout' },
  health: {
    fields: open('test', 'intervalMs', 'timeoutMs', 'startPeriodMs', 'retries', 'startIntervalMs'),
    docker: 'Healthcheck',
  },
  hosts: { docker: 'HostConfig.ExtraHosts' },
  dns: {
    fields: open('nameservers', 'search', 'options'),
    docker: 'HostConfig.Dns HostConfig.DnsSearch HostConfig.DnsOptions',
  },
  sysctls: { docker: 'HostConfig.Sysctls' },
  ulimits: { fields: open('name', 'soft', 'hard'), docker: 'HostConfig.Ulimits' },
  oomScoreAdj: { docker: 'HostConfig.OomScoreAdj' },
  shmSizeBytes: { docker: 'HostConfig.ShmSize' },
  files: { fields: { secrets: FILE, configs: FILE } },
  privileged: { root: whenSet('privileged mode'), docker: 'HostConfig.Privileged' },
  isolation: {
    fields: {
      hostPid: { root: whenSet("the host's PID namespace") },
      hostIpc: { root: whenSet("the host's IPC namespace") },
      runtime: { root: findOtherRuntime },
    },
  },
  capabilityAdd: { root: whenSet('added capabilities'), docker: 'HostConfig.CapAdd HostConfig.Capabilities' },
  capabilityDrop: { docker: 'HostConfig.CapDrop' },
  devices: {
    fields: {
      mappings: {
        root: whenSet('devices'),
        fields: open('source', 'target', 'permissions'),
        docker: 'HostConfig.Devices',
      },
      requests: {
        root: whenSet('devices'),
        fields: open('driver', 'count', 'deviceIds', 'capabilities', 'options'),
        docker: 'HostConfig.DeviceRequests',
      },
      cgroupRules: { root: whenSet('devices'), docker: 'HostConfig.DeviceCgroupRules' },
    },
  },
  security: {
    fields: {
      ...open('noNewPrivileges'),
      seccomp: confinement('a seccomp'),
      appArmor: confinement('an AppArmor'),
      labelOptions: { root: whenSet('SELinux label options') },
    },
    docker: {
      'HostConfig.SecurityOpt.*': {
        root: (option: string) => !/^no-new-privileges([:=](true|false))?$/.test(option) && 'security options',
      },
    },
  },
  mounts: {
    root: (mount) => {
      const { type, source, target, volume } = mount;
      if (type === 'bind') return !readsTimeZone(mount) && `the bind mount of ${source}`;
      const reachesNode = volume !== undefined && volumeOptionsReachNode(volume.driver, volume.driverOptions);
      return reachesNode && `the driver options of the volume at ${target}`;
    },
    fields: MOUNT_FIELDS,
    docker: {
      'HostConfig.Binds.*': { root: findBindMount },
      [`${MOUNT}.Type`]: { root: unless(['volume', 'tmpfs'], 'a mount that is no volume') },
      [`${MOUNT}.Source`]: { admin: (source: string) => source !== '' && !VOLUME_NAME.test(source) && 'a path' },
      [`${MOUNT}.VolumeOptions.DriverConfig`]: volumeDriver('Name', 'Options'),
    },
  },
};

export const TASK_FIELDS: Rows<TaskSpec> = {
  ...open('forceUpdate', 'fenceAfterMs'),
  container: { fields: CONTAINER_FIELDS },
  resources: {
    fields: { limits: AMOUNTS, reservations: AMOUNTS, ...open('swapBytes', 'swappiness') },
    docker: `HostConfig.NanoCpus HostConfig.CpuPeriod HostConfig.CpuQuota HostConfig.CpuShares HostConfig.CpusetCpus
      HostConfig.CpusetMems HostConfig.Memory HostConfig.MemoryReservation HostConfig.MemorySwap
      HostConfig.MemorySwappiness HostConfig.PidsLimit HostConfig.BlkioWeight`,
  },
  restart: { fields: open('condition', 'delayMs', 'maxAttempts', 'windowMs'), docker: 'HostConfig.RestartPolicy' },
  placement: {
    fields: {
      ...open('constraints', 'maxReplicasPerNode', 'strategy', 'priority'),
      preferences: { fields: open('spreadDescriptor') },
      platforms: { fields: open('os', 'architecture') },
      affinities: { fields: open('weight', 'node', 'service', 'domain') },
    },
  },
  // Whose network it is depends on the cluster: see change-denial.ts.
  networks: {
    root: ({ target }) => target === 'host' && 'host networking',
    fields: open('target', 'aliases'),
    docker: { 'HostConfig.NetworkMode': { root: (mode: string) => /^(host$|container:)/.test(mode) && NAMESPACE } },
  },
  logDriver: {
    admin: ({ name, options }) => findUnsafeLogging(name, options),
    fields: {
      name: { docker: 'HostConfig.LogConfig.Type' },
      options: { redact: redactOptions, docker: 'HostConfig.LogConfig.Config' },
    },
    docker: { 'HostConfig.LogConfig': { admin: asDriver(['Type', 'Config'], findUnsafeLogging) } },
  },
};

export const SERVICE_FIELDS: Rows<ServiceSpec> = {
  ...open('rebalance', 'removeAfterMs', 'oneOffOf'),
  annotations: { fields: open('name', 'labels') },
  task: { fields: TASK_FIELDS },
  mode: { fields: open('kind') },
  update: UPDATE,
  rollback: UPDATE,
  endpoint: {
    fields: {
      ...open('mode', 'sessionAffinity', 'weightLabel', 'canaryPercent'),
      // Which ports are Skep's own depends on the cluster: see reserved-ports.ts.
      ports: {
        fields: {
          ...open('name', 'protocol', 'targetPort', 'publishedPort', 'publishMode', 'hostAddress', 'hostInterface'),
          ...open('proxyProtocol'),
        },
        docker: 'ExposedPorts HostConfig.PortBindings HostConfig.PublishAllPorts',
      },
    },
  },
  schedule: {
    fields: {
      ...open('cron', 'timeZone', 'concurrency', 'missedRunWindowMs', 'suspend'),
      history: { fields: open('succeeded', 'failed') },
    },
  },
  dependsOn: { fields: { services: { fields: open('service', 'condition', 'restart') } } },
  disruption: { fields: open('maxUnavailable') },
  onNodeDown: { fields: open('action', 'delayMs') },
  ...open('runOnce'),
  autoscale: {
    fields: {
      ...open('minReplicas', 'maxReplicas', 'cpuPercent', 'memoryPercent', 'tolerancePercent', 'periodMs'),
      ...open('scaleUpCooldownMs', 'scaleDownCooldownMs'),
      query: { fields: open('query', 'targetPerReplica') },
    },
  },
  routes: {
    fields: {
      items: {
        fields: {
          ...open('host', 'path', 'port', 'tls', 'protocol', 'stripPrefix', 'redirectTo', 'allowedAddresses'),
          ...open('stickyCookie', 'responseTimeoutMs', 'idleTimeoutMs', 'exact', 'hsts', 'backendTls', 'checkPath'),
          certificate: { fields: open('source', 'name') },
          key: { fields: open('source', 'name') },
          basicAuth: { fields: open('source', 'name') },
          responses: { fields: { ...open('compress'), headers: { fields: open('name', 'value') } } },
        },
      },
    },
  },
  backups: {
    fields: {
      items: {
        fields: {
          ...open('volume', 'method', 'database', 'excluded'),
          schedule: BACKUP_SCHEDULE,
          retention: BACKUP_RETENTION,
          stack: {
            fields: { schedule: BACKUP_SCHEDULE, retention: BACKUP_RETENTION, verifySchedule: BACKUP_SCHEDULE },
          },
          dumpCommand: HIDDEN_COMMAND,
          restoreCommand: HIDDEN_COMMAND,
          verification: { fields: { schedule: BACKUP_SCHEDULE, checkCommand: HIDDEN_COMMAND } },
        },
      },
    },
  },
};

/** The fields of a container's attachment to a network. */
export const ENDPOINT_FIELDS =
  'Aliases DNSNames GwPriority IPAMConfig IPAddress GlobalIPv6Address Links MacAddress'.split(' ');

/** An empty list unmasks everything. An inspection shows the engine's default list. */
const systemPaths = (path: string): AnyRule => ({
  root: (paths: unknown) => Array.isArray(paths) && !paths.includes(path) && 'unmasked system paths',
  admin: () => 'a list of system paths',
});

/** The settings that only a standalone container has. A request that sets a field without a rule needs an admin. */
export const CONTAINER_ONLY_FIELDS: DockerRules = {
  ...open('name', 'MacAddress', 'NetworkDisabled', 'OnBuild'),
  ...open('HostConfig.AutoRemove', 'HostConfig.ContainerIDFile', 'HostConfig.Links'),
  ...open(...ENDPOINT_FIELDS.map((name) => `NetworkingConfig.EndpointsConfig.*.${name}`)),
  'HostConfig.VolumesFrom': { root: whenSet("another container's volumes") },
  'HostConfig.CgroupParent': { root: whenSet('a cgroup parent') },
  'HostConfig.Annotations': { root: whenSet('runtime annotations') },
  'HostConfig.PidMode': { root: whenSet(NAMESPACE) },
  'HostConfig.UTSMode': { root: whenSet(NAMESPACE) },
  'HostConfig.UsernsMode': { root: whenSet(NAMESPACE) },
  'HostConfig.Cgroup': { root: whenSet(NAMESPACE) },
  'HostConfig.IpcMode': { root: unless(['', 'private', 'shareable', 'none'], NAMESPACE) },
  'HostConfig.CgroupnsMode': { admin: unless(['', 'private'], NAMESPACE) },
  'HostConfig.Isolation': { admin: unless(['', 'default'], 'an isolation technology') },
  'HostConfig.Runtime': {
    root: findOtherRuntime,
    admin: whenSet('a runtime'),
  },
  'HostConfig.MaskedPaths': systemPaths('/proc/kcore'),
  'HostConfig.ReadonlyPaths': systemPaths('/proc/sys'),
};
