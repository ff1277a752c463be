import { PREDEFINED_NETWORKS } from '@skep/objects';
import { MOUNT_PROPAGATIONS } from './values/mount.ts';
import { REBALANCE_MODES } from './values/rebalance.ts';
import { CONDITION_WORDS } from './values/dependency.ts';
import { choice, fileMode, flag, integer, type Keys, list, mapping, scalars, type Schema, text } from './schema.ts';
import { REACH_STARTING_KEY } from '@skep/objects';
import { ROUTES_KEY, routeSchema } from './route-document.ts';

const duration = text('a duration such as 10s or 1m30s');
export const cores: Schema = { type: ['string', 'number'], expected: 'a number of cores such as 0.5' };
export const size: Schema = { type: ['string', 'integer'], expected: 'a size such as 64k, 512m or 2g' };
export const oneOrMore = (expected: string): Schema => ({ type: ['string', 'array'], expected, items: text() });
/** A list of NAME=VALUE strings, or a mapping. */
export const pairs = (expected = 'a mapping, or a list of NAME=VALUE'): Schema => ({
  type: ['object', 'array'],
  expected,
  additionalProperties: { type: ['string', 'null'], expected: 'a string' },
  items: text('NAME=VALUE'),
});

const changeConfig = (actions: readonly string[], more: Keys = {}): Schema =>
  mapping({
    ...more,
    parallelism: ['Maximum tasks changed at the same time; 0 for all (default 1)', integer()],
    delay: ['Delay between batches (default 0s)', duration],
    failure_action: ['Action on failure (default pause)', choice(...actions)],
    monitor: ['Time to monitor each new task for failure (default 5s)', duration],
    max_failure_ratio: ['Failure ratio to tolerate (default 0)', { type: 'number', expected: 'a ratio from 0 to 1' }],
    order: [
      'Whether the old task stops before the new one starts (default stop-first)',
      choice('stop-first', 'start-first'),
    ],
    progress_deadline: ['Fail after this long without progress; 0s to disable (default 10m)', duration],
  });

const amounts: Keys = {
  cpus: ['Number of CPU cores', cores],
  memory: ['Amount of memory', size],
};

const deviceRequest = mapping({
  driver: ['Device driver', text('a driver such as nvidia')],
  count: ['Number of devices', { type: ['integer', 'string'], expected: 'a whole number, or all', pattern: '^all$' }],
  device_ids: ['Specific devices to use', list('a list of device IDs')],
  capabilities: ['Capabilities that the devices must have', list('a list such as [gpu]')],
  options: ['Driver options', { type: 'object', expected: 'a mapping of strings', additionalProperties: text() }],
});

const nodeLabel = text('node.labels.NAME or engine.labels.NAME');

const affinity = mapping(
  {
    weight: ['Strength of the preference; negative for anti-affinity', integer('a whole number from -100 to 100')],
    node: ['Prefer nodes that match this constraint', text('a constraint such as node.labels.disk == ssd')],
    service: ['Prefer nodes that run tasks of this service', text('a service name')],
    domain: ['With service: label that groups nodes into a topology domain', nodeLabel],
  },
  ['weight'],
);

const placement = mapping({
  constraints: ['Constraints that a node must satisfy', list('a list of constraints such as node.labels.disk == ssd')],
  preferences: [
    'Labels to spread tasks over, in order of precedence',
    list(
      'a list such as [{ spread: node.labels.zone }]',
      mapping({ spread: ['Label whose values the tasks are spread over', nodeLabel] }, ['spread']),
    ),
  ],
  max_replicas_per_node: ['Maximum replicas per node; 0 for unlimited', integer()],
  strategy: ["Placement strategy (default: the cluster's)", choice('spread', 'binpack')],
  priority: [
    'Higher is scheduled first and can preempt lower (default 0)',
    integer('a whole number from -1000 to 1000'),
  ],
  affinities: [
    'Weighted preferences for or against nodes and other services',
    list('a list such as [{ weight: 50, node: node.labels.disk == ssd }]', affinity),
  ],
});

const autoscale = mapping(
  {
    min: ['Minimum number of replicas (default 1)', integer()],
    max: ['Maximum number of replicas', integer()],
    cpu: ['Target average CPU usage', integer('a percentage of the reservation or limit, such as 70')],
    memory: ['Target average memory usage', integer('a percentage of the reservation or limit, such as 80')],
    query: ['Prometheus query for the total load on the service', text('a PromQL query')],
    query_target: ['Target query value per replica', { type: 'number', expected: 'a number' }],
    up_cooldown: ['Scale up only after more replicas were needed for this long (default 0s)', duration],
    down_cooldown: ['Scale down only after fewer replicas were needed for this long (default 5m)', duration],
    tolerance: [
      'Deviation from the target that does not trigger scaling (default 10)',
      integer('a percentage such as 10'),
    ],
    period: ['Interval between evaluations (default 10s)', duration],
  },
  ['max'],
);

const genericResource = mapping({
  discrete_resource_spec: [
    'A countable resource',
    mapping({ kind: ['Resource kind', text('a kind such as gpu')], value: ['Number of units', integer()] }, [
      'kind',
      'value',
    ]),
  ],
});

const resources = mapping({
  limits: [
    'Maximum resources that each task can use',
    mapping({ ...amounts, pids: ['Number of processes; 0 for unlimited', integer()] }),
  ],
  reservations: [
    'Resources reserved on the node for each task',
    mapping({
      ...amounts,
      pids: ['Number of processes', integer()],
      devices: ['Device requests, such as for GPUs', list('a list of devices', deviceRequest)],
      generic_resources: [
        'Generic resources that nodes advertise',
        list('a list such as [{ discrete_resource_spec: { kind: gpu, value: 2 } }]', genericResource),
      ],
    }),
  ],
});

const restartPolicy = mapping({
  condition: ['When to restart (default any; on-failure for jobs)', choice('none', 'on-failure', 'any')],
  delay: ['Delay between restart attempts (default 5s)', duration],
  max_attempts: ['Maximum restarts within the window; 0 for unlimited', integer()],
  window: ['Window for counting restarts; 0s to count since the last service update', duration],
});

const deploy = mapping({
  mode: ['Service mode (default replicated)', choice('replicated', 'global', 'replicated-job', 'global-job')],
  replicas: ['Number of tasks, or of completions for a job', integer()],
  max_concurrent: ['Maximum concurrent tasks of a replicated-job; 0 for all (default 0)', integer()],
  endpoint_mode: ['Resolve the service name to a virtual IP or to task IPs (default vip)', choice('vip', 'dnsrr')],
  session_affinity: ['Whether a client stays on one replica (default none)', choice('none', 'client-address')],
  weight_label: [
    'Node label whose value (0 to 100) is the load-balancing weight of its replicas',
    text('the name of a node label'),
  ],
  canary_percent: [
    'Percentage of new connections sent to the newest tasks while older ones run',
    integer('a whole number from 1 to 99'),
  ],
  labels: ['Service labels', pairs()],
  placement: ['Where tasks run', placement],
  disruption: [
    'Limits on voluntary disruption',
    mapping({
      max_unavailable: ['Maximum tasks unavailable due to moves or preemption (default unlimited)', integer()],
    }),
  ],
  autoscale: ['Autoscaling of a replicated service', autoscale],
  rebalance: ["Automatic rebalancing (default: the cluster's)", choice(...REBALANCE_MODES)],
  fence_after: ['Stop a task when its node is partitioned from all managers for this long', duration],
  on_node_down: [
    'Policy for tasks on a down node (default replace-at-once, but work that must run once waits 5m and then fails)',
    text('replace-at-once, never or "replace-after 5m"'),
  ],
  resources: ['Resource limits and reservations', resources],
  restart_policy: ['How tasks are restarted after they exit', restartPolicy],
  update_config: [
    'How updates are rolled out',
    changeConfig(['pause', 'continue', 'rollback'], {
      canary: ['Number of canary tasks to update before waiting for promotion (default 0)', integer()],
      max_error_ratio: [
        'Share of 5xx answers to tolerate from new tasks; 1 to disable (default 0.5)',
        { type: 'number', expected: 'a ratio from 0 to 1' },
      ],
    }),
  ],
  rollback_config: [
    'How rollbacks are rolled out. With routes, the order defaults to that of updates',
    changeConfig(['pause', 'continue']),
  ],
});

const schedule = mapping(
  {
    cron: ['When the job runs; the seconds field is optional', text('a cron expression such as "*/5 * * * *"')],
    time_zone: ['Time zone of the schedule (default UTC)', text('an IANA time zone such as Europe/Berlin')],
    concurrency: ['Policy for overlapping runs (default forbid)', choice('allow', 'forbid', 'replace')],
    missed_run_window: ['How late the most recent missed run may still start (default 1h)', duration],
    history: [
      'Runs to retain in addition to the latest run',
      mapping({
        succeeded: ['Successful runs to retain (default 3)', integer()],
        failed: ['Failed runs to retain (default 1)', integer()],
      }),
    ],
    suspend: ['Do not start scheduled runs', flag],
  },
  ['cron'],
);

const port: Schema = {
  ...mapping(
    {
      name: ['Name of the port', text('a name')],
      target: ['Port inside the container', integer('a port from 1 to 65535')],
      published: [
        'Port on the nodes',
        { type: ['integer', 'string'], expected: 'a port from 1 to 65535, or ADDRESS:PORT' },
      ],
      host_ip: ['Publish only on this node address', text('an IP address of a node')],
      interface: ['Publish only on this network interface', text('the name of a network interface')],
      protocol: ['Transport protocol (default tcp)', choice('tcp', 'udp', 'sctp')],
      mode: [
        "Publish through the routing mesh, or only on each task's node (default ingress)",
        choice('ingress', 'host'),
      ],
      proxy_protocol: ['Send a PROXY protocol header with the client address', choice('v1', 'v2')],
    },
    ['target'],
  ),
  type: ['object', 'string', 'integer'],
  expected: '[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL] or a mapping with target',
};

const tmpfsOptions = mapping({
  size: ['Maximum size', size],
  mode: ['File mode of the mount', fileMode('permission bits such as 01770')],
  options: ['Mount options', list('a list of options such as exec')],
});

const bindOptions = mapping({
  propagation: ['Mount propagation mode', choice(...MOUNT_PROPAGATIONS)],
  create_host_path: ['Create the source directory if it does not exist', flag],
  recursive: ['Whether submounts of the source are included', choice('enabled', 'disabled')],
});

const volumeOptions = mapping({
  nocopy: ["Do not copy the image's files into an empty volume", flag],
  subpath: ['Mount only this path of the volume', text('a path within the volume')],
  labels: ['Labels to set when the volume is created', pairs()],
  driver: ['Driver that creates the volume', text('a volume driver')],
  driver_opts: ['Options for the volume driver', pairs()],
  existing: ['Require the volume to exist instead of creating it', flag],
});

const volume: Schema = {
  ...mapping(
    {
      type: ['Mount type', choice('bind', 'volume', 'tmpfs', 'cluster')],
      source: ['Path on the node, or volume name', text('a path or a volume name')],
      target: ['Path inside the container', text('an absolute path')],
      read_only: ['Mount as read-only', flag],
      tmpfs: ['Options for a tmpfs mount', tmpfsOptions],
      bind: ['Options for a bind mount', bindOptions],
      volume: ['Options for a volume mount', volumeOptions],
    },
    ['type', 'target'],
  ),
  type: ['object', 'string'],
  expected: '[SOURCE:]TARGET[:ro] or a mapping with type and target',
};

const fileReference = (kind: string, defaultTarget: string): Schema => ({
  ...mapping(
    {
      source: [`The ${kind} to mount`, text(`a ${kind} name or ID`)],
      target: [`Path of the file (default ${defaultTarget})`, text('a path in the container')],
      uid: ['User that owns the file', { type: ['string', 'integer'], expected: 'a numeric user ID' }],
      gid: ['Group that owns the file', { type: ['string', 'integer'], expected: 'a numeric group ID' }],
      mode: ['File mode (default 0444)', fileMode('permission bits such as 0440')],
    },
    ['source'],
  ),
  type: ['object', 'string'],
  expected: `a ${kind} name, or a mapping with source`,
});

const device: Schema = {
  ...mapping(
    {
      source: ['Device on the node', text('a path on the node')],
      target: ['Path inside the container', text('an absolute path')],
      permissions: ['Allowed access: read, write and mknod', text('a combination of r, w and m')],
    },
    ['source'],
  ),
  type: ['object', 'string'],
  expected: 'SOURCE[:TARGET][:rwm] or a mapping with source',
};

const network: Schema = {
  ...mapping({ aliases: ['Additional DNS names on this network', list('a list of names')] }),
  type: ['object', 'null'],
};

const ulimit: Schema = {
  ...mapping({ soft: ['Soft limit', integer()], hard: ['Hard limit', integer()] }, ['soft', 'hard']),
  type: ['object', 'integer'],
  expected: 'a whole number, or a mapping with soft and hard',
};

const healthcheck = mapping({
  test: ['Command that checks health', oneOrMore('a shell command, or a list that starts with CMD, CMD-SHELL or NONE')],
  interval: ['Time between checks', duration],
  timeout: ['Maximum time for one check', duration],
  start_period: ['Startup time during which failed checks do not count', duration],
  start_interval: ['Time between checks during the start period (Docker Engine 25 or later)', duration],
  retries: ['Consecutive failures needed to report unhealthy', integer()],
  disable: ["Disable the image's health check", flag],
});

const logging = mapping({
  driver: ["Log driver (default: the cluster's, or else the engine's)", text('a log driver')],
  options: ['Log driver options', scalars('a mapping of options')],
});

/** JSON schema of a ServiceDocument. Keys have their Compose names where Compose has them. */
export const serviceSchema: Schema = mapping(
  {
    kind: ['Kind of the document (default Service)', choice('Service')],
    name: ['Service name', text('a service name')],
    image: ['Image to run', text('an image reference')],
    command: ["Override the image's default command", oneOrMore('a command line or a list of arguments')],
    entrypoint: ["Override the image's entrypoint", oneOrMore('a command line or a list of arguments')],
    environment: ['Environment variables', pairs()],
    labels: ['Container labels', pairs()],
    ports: ['Published ports', list('a list of ports', port)],
    'x-run-once': ['Never start a task while its predecessor may be running (default: see the rules)', flag],
    [REACH_STARTING_KEY]: ["Let the service's name reach tasks that are not healthy yet", flag],
    [ROUTES_KEY]: ['Domain names that lead to the service', list('a list of routes', routeSchema)],
    networks: [
      'Networks to join',
      {
        type: ['array', 'object'],
        expected: 'a list or mapping of networks',
        items: text('a network name or ID'),
        additionalProperties: network,
      },
    ],
    network_mode: ['Predefined network to use instead of networks', choice(...PREDEFINED_NETWORKS)],
    hostname: ['Container hostname', text('a hostname')],
    user: ['User or user:group, by name or ID', text('a user name, or a numeric ID in quotes')],
    group_add: ['Supplementary groups', list('a list of groups')],
    working_dir: ['Working directory inside the container', text('an absolute path')],
    tty: ['Allocate a pseudo-TTY', flag],
    stdin_open: ['Keep stdin open, with nothing attached', flag],
    read_only: ["Mount the container's root file system as read-only", flag],
    api_socket: ['Serve a read-only Docker API at /var/run/docker.sock', flag],
    init: ['Run an init process as PID 1', flag],
    stop_signal: ['Signal that stops the container', text('a signal such as SIGTERM')],
    stop_grace_period: ['Time to wait after the stop signal before killing the container (default 10s)', duration],
    healthcheck: ['Container health check', healthcheck],
    volumes: ['Bind, volume, tmpfs and cluster volume mounts', list('a list of mounts', volume)],
    tmpfs: ['Temporary file systems to mount', oneOrMore('/TARGET[:OPTIONS], or a list of them')],
    secrets: ['Secrets to mount as files', list('a list of secrets', fileReference('secret', '/run/secrets/NAME'))],
    configs: ['Configs to mount as files', list('a list of configs', fileReference('config', '/NAME'))],
    extra_hosts: ['Additional /etc/hosts entries', pairs('a mapping, or a list of HOST:IP')],
    dns: ['DNS servers', oneOrMore('an IP address or a list of them')],
    dns_search: ['DNS search domains', oneOrMore('a domain or a list of them')],
    dns_opt: ['DNS resolver options', list('a list of resolver options')],
    cap_add: ['Linux capabilities to add', list('a list of capabilities')],
    cap_drop: ['Linux capabilities to drop', list('a list of capabilities')],
    sysctls: ['Namespaced kernel parameters', pairs()],
    ulimits: [
      'Process resource limits',
      { type: 'object', expected: 'a mapping of limits', additionalProperties: ulimit },
    ],
    oom_score_adj: ['OOM killer preference, from -1000 to 1000', integer()],
    shm_size: ['Size of /dev/shm (default 64m)', size],
    privileged: ['Give the container all devices and capabilities, if the cluster allows it', flag],
    pid: ["Share the node's PID namespace", choice('host')],
    ipc: ["Share the node's IPC namespace", choice('host')],
    runtime: ["OCI runtime (default: the engine's)", text('a runtime such as nvidia')],
    devices: ['Node devices to add to the container', list('a list of devices', device)],
    device_cgroup_rules: [
      'Rules for the devices that the container may use',
      list('a list of rules such as "c 189:* rmw"'),
    ],
    gpus: ['GPUs to add', { type: ['string', 'array'], expected: 'all, or a list of devices', items: deviceRequest }],
    security_opt: ['Security options', list('a list of options such as no-new-privileges')],
    logging: ['Log driver and its options', logging],
    memswap_limit: ['Limit for memory plus swap; -1 for unlimited swap', size],
    mem_swappiness: ['Memory swappiness', integer('a whole number from 0 to 100')],
    depends_on: [
      'Services that must reach a condition before this one starts or updates',
      {
        type: ['array', 'object'],
        expected: 'a list of services, or a mapping from services to conditions',
        items: text('a service name'),
        additionalProperties: mapping({
          condition: ['State that the dependency must reach (default started)', choice(...CONDITION_WORDS)],
          restart: ['Restart this service after an update or a rollback of the dependency', flag],
        }),
      },
    ],
    deploy: ['Replicas, placement, resources and update policy', deploy],
    schedule: [
      'Schedule of a job',
      { ...schedule, type: ['object', 'string'], expected: 'a cron expression, or a mapping with cron' },
    ],
  },
  ['name', 'image'],
);
