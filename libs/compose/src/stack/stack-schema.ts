// Every key of the Compose specification. A key is supported unless it is marked as ignored or refused. Validation,
// warnings and the reference page all come from these tables.
import { BACKUP_DATABASES, BACKUP_METHODS, WAYS_BACK } from '@skep/objects';
import {
  accepted,
  choice,
  extend,
  flag,
  ignored,
  integer,
  type Keys,
  list,
  mapping,
  propertiesOf,
  refused,
  scalars,
  type Schema,
  text,
} from '../schema.ts';
import { cores, oneOrMore, pairs, serviceSchema, size } from '../service-schema.ts';
import { fileSchema } from '../file-document.ts';
import { networkSchema } from '../network-document.ts';
import { buildSchema, hosts, WINDOWS } from './build-document.ts';
import { withExtensionSchemas } from './extension-keys.ts';

const CPU_TUNING = ignored('Tasks have no CPU scheduler settings. Use cpus to set a limit');
const NAMESPACE = ignored("Tasks use the engine's default namespaces and cgroups");
const ADDRESS = ignored('The cluster assigns the addresses of tasks. Connect by service name');
const INTERFACE = ignored("The cluster configures a task's interfaces and routes");
const HOOK = refused('Tasks have no hooks inside their container. Run the command in the entrypoint or in pre_start');
const MODELS = refused('Skep has no model runner. Run the model as a service');

const envFile: Schema = {
  ...mapping(
    {
      path: ['File to read', text('a path')],
      required: ['Fail if the file is missing (default true)', flag],
      format: ['Take values as they are, with quotes and dollar signs', choice('raw')],
    },
    ['path'],
  ),
  type: ['object', 'string'],
  expected: 'a path, or a mapping with path',
  hasExtensions: false,
};

const step = mapping({
  command: ["Override the image's default command", oneOrMore('a command line or a list of arguments')],
  image: ["Image to run (default: the service's)", text('an image reference')],
  user: ["User or user:group (default: the service's, unless the step has an image)", text('a user name or ID')],
  working_dir: ["Working directory (default: the service's)", text('an absolute path')],
  environment: ["Environment variables in addition to the service's", pairs()],
  privileged: ['Give the step all devices and capabilities, if the cluster allows it', flag],
  per_replica: ['A step runs once for the whole service, so true is refused', flag],
});

const serviceKeys: Keys = {
  build: ['How "stack deploy --build" builds the image', buildSchema],
  env_file: ['Files of environment variables', { ...oneOrMore('a path or a list of files'), items: envFile }],
  label_file: ['Files of container labels', oneOrMore('a path or a list of paths')],
  extra_hosts: ['Additional /etc/hosts entries', hosts],
  extends: ['Service to inherit from, in this file or another', { expected: 'a service, or service and file' }],
  profiles: ['Deploy the service only if one of these profiles is active', { expected: 'a list of profiles' }],
  links: ['Aliases for other services, on the networks that both join', oneOrMore('a list of SERVICE[:ALIAS]')],
  network_mode: [
    "Predefined network to use instead of networks. Another container's network is refused",
    text('host, bridge or none'),
  ],
  restart: ['Default for deploy.restart_policy', text('no, always, unless-stopped or on-failure[:ATTEMPTS]')],
  scale: ['Default for deploy.replicas', integer()],
  cpus: ['Default for deploy.resources.limits.cpus', cores],
  mem_limit: ['Default for deploy.resources.limits.memory', size],
  mem_reservation: ['Default for deploy.resources.reservations.memory', size],
  pids_limit: ['Default for deploy.resources.limits.pids', integer()],
  container_name: ["Another name on the service's networks, unless it already resolves", text('a name')],
  platform: ['Run only on nodes of this architecture, and build for it', text('a platform such as linux/amd64')],
  'x-upgrade': ['false leaves the service out of upgrades that do not name it', flag],
  pull_policy: [
    'Whether a deploy follows a tag that has moved (always) or keeps the digest (the default for a known database)',
    text('always, missing, if_not_present or never'),
  ],
  pid: ["Share the node's PID namespace; others than host give a warning", text('host')],
  ipc: ["Share the node's IPC namespace; another container's gives a warning", text('host, private or shareable')],
  pre_start: ['Steps that must succeed, in order, before a new version starts', list('a list of steps', step)],
  annotations: ignored('Tasks have no OCI annotations. Use labels'),
  attach: accepted('A deploy does not show logs. Use "swarmctl service logs"'),
  blkio_config: ignored('Tasks have no block I/O limits'),
  cgroup: NAMESPACE,
  cgroup_parent: NAMESPACE,
  cpu_count: CPU_TUNING,
  cpu_percent: CPU_TUNING,
  cpu_period: CPU_TUNING,
  cpu_quota: CPU_TUNING,
  cpu_rt_period: CPU_TUNING,
  cpu_rt_runtime: CPU_TUNING,
  cpu_shares: CPU_TUNING,
  cpuset: CPU_TUNING,
  credential_spec: ignored(WINDOWS),
  develop: accepted('It is only for "docker compose watch"'),
  domainname: ignored('Tasks have no NIS domain name. Use hostname or dns_search'),
  expose: accepted('Services on the same network can reach all ports of each other'),
  external_links: ignored('Join an external network to reach services outside the stack'),
  isolation: ignored(WINDOWS),
  mac_address: ADDRESS,
  oom_kill_disable: ignored('The OOM killer cannot be disabled for a task. Use oom_score_adj'),
  pull_refresh_after: ignored('A deploy resolves the image, and nodes pull it when they need it'),
  storage_opt: ignored("Tasks use the engine's default storage options"),
  userns_mode: NAMESPACE,
  uts: NAMESPACE,
  models: MODELS,
  post_start: HOOK,
  pre_stop: HOOK,
  provider: refused('Skep runs only containers. Create the resource separately'),
  use_api_socket: refused("Tasks do not get your credentials. Mount the engine's socket and a secret instead"),
  volumes_from: refused('Tasks can run on different nodes. Mount a named volume in both services'),
};

/** An `apply` document without the keys that only it has. None of the others is required. */
function withoutHeader(schema: Schema): Schema {
  const kept = Object.entries(propertiesOf(schema)).filter(([key]) => key !== 'kind' && key !== 'name');
  return { ...schema, properties: Object.fromEntries(kept), required: [] };
}

const retention: Schema = {
  ...mapping({
    last: ['Newest backups', integer()],
    hourly: ['Hours for which the last backup is kept', integer()],
    daily: ['Days for which the last backup is kept', integer()],
    weekly: ['Weeks for which the last backup is kept', integer()],
    monthly: ['Months for which the last backup is kept', integer()],
    yearly: ['Years for which the last backup is kept', integer()],
  }),
  expected: 'a mapping such as { daily: 7, weekly: 4 }',
  hasExtensions: false,
};

const backupCommand = oneOrMore('a shell command, or a list of a program and its arguments');

const backupKeys: Keys = {
  schedule: ['When backups are taken (default: only on request)', text('a cron expression such as "0 3 * * *"')],
  time_zone: ['Time zone of the schedules (default UTC)', text('an IANA time zone such as Europe/Berlin')],
  keep: ['Backups to retain (default: last 3, daily 7, weekly 4, monthly 6)', retention],
  verify: [
    'When the newest backup is verified (default: only on request)',
    text('a cron expression such as "0 5 * * 0"'),
  ],
};

const volumeBackupKeys: Keys = {
  database: ['Built-in recipe, in place of dump and restore', choice(...BACKUP_DATABASES)],
  method: ['How a backup is taken (default: dump with database or dump, else pause)', choice(...BACKUP_METHODS)],
  service: ['Service that runs the commands (default: the only one that writes to the volume)', text('a service')],
  dump: ['Command that writes a dump to its standard output', backupCommand],
  restore: ['Command that loads a dump from its standard input', backupCommand],
  check: ['Command that must succeed in a copy of the service that has the restored data', backupCommand],
};

export const STACK_BACKUP_KEYS: readonly string[] = Object.keys(backupKeys);
export const VOLUME_BACKUP_KEYS: readonly string[] = Object.keys(volumeBackupKeys);

const stackBackup: Schema = {
  ...mapping(backupKeys),
  expected: 'a mapping such as { schedule: "0 3 * * *" }',
  hasExtensions: false,
};

const stackRelease: Schema = {
  ...mapping(
    {
      on_failure: [
        'rollback: the old code can read the data. restore: close the routes, back up, and bring that data back too',
        choice(...WAYS_BACK),
      ],
    },
    ['on_failure'],
  ),
  expected: 'a mapping such as { on_failure: rollback }',
  hasExtensions: false,
};

const stackUpgrade: Schema = {
  ...mapping(
    {
      schedule: ['When newer images are installed', text('a cron expression such as "0 4 * * 0"')],
      time_zone: ['Time zone of the schedule (default UTC)', text('an IANA time zone such as Europe/Berlin')],
      restore_on_failure: [
        'Whether a failure restores the backup (default: as x-release says, or else true without a published port)',
        flag,
      ],
    },
    ['schedule'],
  ),
  expected: 'a mapping such as { schedule: "0 4 * * 0" }',
  hasExtensions: false,
};

const backup: Schema = {
  ...extend(stackBackup, { '': volumeBackupKeys }),
  type: ['object', 'boolean'],
  expected: 'false, or a mapping such as { schedule: "0 3 * * *" }',
};

const stackServiceSchema: Schema = extend(withExtensionSchemas(withoutHeader(serviceSchema)), {
  '': serviceKeys,
  'depends_on.*': {
    required: ['With false, the dependency may be absent from the stack (default true)', flag],
  },
  'deploy.restart_policy': {
    condition: [
      'When to restart (default any; on-failure for jobs)',
      choice('none', 'on-failure', 'any', 'no', 'always', 'unless-stopped'),
    ],
  },
  'deploy.resources.reservations.devices.[]': { options: ['Driver options', pairs()] },
  'gpus.[]': { options: ['Driver options', pairs()] },
  'networks.*': {
    ipv4_address: ADDRESS,
    ipv6_address: ADDRESS,
    link_local_ips: ADDRESS,
    mac_address: ADDRESS,
    driver_opts: INTERFACE,
    gw_priority: INTERFACE,
    interface_name: INTERFACE,
    priority: INTERFACE,
  },
  'ports.[]': { app_protocol: accepted('Ports are balanced by connection, whatever the application protocol') },
  'volumes.[]': {
    'x-pin': ['For a bind mount: keep all its users on one node (default: if it has one writer)', flag],
    'x-backup': ["For a bind mount: how and when it is backed up; false leaves it out of the stack's backups", backup],
    consistency: accepted('It is only for Docker Desktop'),
    image: refused('Tasks cannot mount images. Copy the files into the image or a volume'),
  },
  'volumes.[].bind': { selinux: ignored('Nodes do not relabel files. Set the SELinux label on each node') },
});

function resourceKeys(kind: string, hasExtensions: boolean): Keys {
  const external = mapping({ name: ['Older form of name', text()] });
  return {
    name: [`Name of the ${kind} in the cluster (default STACK_NAME)`, text()],
    external: [
      `Use an existing ${kind} instead of creating one`,
      { ...external, type: ['boolean', 'object'], expected: 'true or false', hasExtensions },
    ],
    labels: [`Labels of the ${kind}`, pairs()],
  };
}

const stackNetworkSchema: Schema = extend(withoutHeader(networkSchema), {
  '': {
    ...resourceKeys('network', true),
    driver: [
      'Any driver gives an overlay network; others than overlay and bridge give a warning',
      text('a network driver'),
    ],
    driver_opts: ['encrypted, mtu and node-addresses; other options give a warning', scalars('a mapping of options')],
    enable_ipv4: ['Networks always have IPv4, so false gives a warning', flag],
  },
  ipam: {
    driver: ['The cluster assigns addresses, so others than default give a warning', text('an IPAM driver')],
    options: ignored('The cluster assigns addresses without an IPAM driver'),
  },
  'ipam.config.[]': { aux_addresses: ignored('Use ip_range to keep addresses free') },
});

const stackVolumeSchema: Schema = mapping({
  ...resourceKeys('volume', true),
  driver: ['Driver that creates the volume on each node', text('a volume driver')],
  driver_opts: ['Options for the volume driver', scalars('a mapping of options')],
  'x-pin': ['Keep all users of the volume on one node (default: if it is written to and is on a local disk)', flag],
  'x-backup': ["How and when the volume is backed up; false leaves it out of the stack's backups", backup],
});

const stackConfigSchema: Schema = extend(withoutHeader(fileSchema), { '': resourceKeys('config', false) });

const stackSecretSchema: Schema = extend(withoutHeader(fileSchema), {
  '': {
    ...resourceKeys('secret', false),
    driver: refused('Skep has no secret drivers. Use file or environment'),
    driver_opts: ignored('Skep has no secret drivers'),
  },
});

/** The schema of each definition in a section. */
export const SECTION_SCHEMAS = {
  services: stackServiceSchema,
  networks: stackNetworkSchema,
  volumes: stackVolumeSchema,
  secrets: stackSecretSchema,
  configs: stackConfigSchema,
} as const;

export type Section = keyof typeof SECTION_SCHEMAS;

const section: Schema = { type: 'object', expected: 'a mapping from names to definitions' };

/** The top level. Definitions are checked one by one, so that an invalid one does not hide problems in the others. */
export const stackSchema: Schema = mapping({
  version: ['Accepted for older files; every version is read the same way', { expected: 'any value' }],
  name: ["The stack's name, unless the command line or COMPOSE_PROJECT_NAME gives one", { expected: 'a name' }],
  include: ['Other Compose files whose definitions are added', { expected: 'a list of files' }],
  services: ['Services of the stack', section],
  networks: ['Networks that the services join', section],
  volumes: ['Named volumes that the services mount', section],
  secrets: ['Secrets that the services mount', section],
  configs: ['Configs that the services mount', section],
  'x-backup': [
    'When all pinned volumes of the stack are saved as one backup, and how many of those are kept',
    stackBackup,
  ],
  'x-upgrade': ['When the leader installs the newer images of the tags that the services run', stackUpgrade],
  'x-release': ['What follows a deploy or an upgrade that fails', stackRelease],
  models: MODELS,
});
