import { type Command, Option } from 'commander';

/** Which command the flags are for: `create` sets lists as a whole, `update` adds to them and removes from them. */
export type FlagMode = 'create' | 'update';

/** A flag that takes one value, or none: flags as commander writes them, and what they mean. */
type ScalarFlag = readonly [flags: string, description: string];

/** A flag that may be repeated. Docker calls it `--NAME` when a service is made, `--NAME-add` and `--NAME-rm` after. */
interface ListFlag {
  readonly name: string;
  readonly short?: string;
  readonly value: string;
  /** The placeholder for the argument of --NAME-rm, which can be just a part of the added value. */
  readonly removed: string;
  readonly what: string;
}

const GROUPS: Readonly<Record<string, readonly ScalarFlag[]>> = {
  'Container:': [
    ['--entrypoint <line>', "Override the image's entrypoint"],
    ['--hostname <name>', 'Container hostname'],
    ['-w, --workdir <path>', 'Working directory inside the container'],
    ['-u, --user <user>', 'User or user:group, by name or ID'],
    ['-t, --tty', 'Allocate a pseudo-TTY'],
    ['--open-stdin', 'Keep stdin open, with nothing attached'],
    ['--read-only', "Mount the container's root file system as read-only"],
    ['--api-socket', 'Serve a read-only Docker API at /var/run/docker.sock'],
    ['--init', 'Run an init process as PID 1'],
    ['--stop-signal <signal>', 'Signal that stops the container'],
    ['--stop-grace-period <duration>', 'Time to wait after the stop signal before killing the container (default 10s)'],
    ['--shm-size <size>', 'Size of /dev/shm (default 64m)'],
    ['--privileged', 'Give the container all devices and capabilities, if the cluster allows it'],
    ['--gpus <which>', 'GPUs to add: all, a number or device=ID,…; none to unset'],
    ['--log-driver <name>', "Log driver (default: the cluster's, or else the engine's)"],
    ['--oom-score-adj <n>', 'OOM killer preference, from -1000 to 1000'],
  ],
  'Health:': [
    ['--health-cmd <line>', 'Shell command that checks health'],
    ['--health-interval <duration>', 'Time between checks'],
    ['--health-retries <n>', 'Consecutive failures needed to report unhealthy'],
    ['--health-start-interval <duration>', 'Time between checks during the start period (Docker Engine 25 or later)'],
    ['--health-start-period <duration>', 'Startup time during which failed checks do not count'],
    ['--health-timeout <duration>', 'Maximum time for one check'],
    ['--no-healthcheck', "Disable the image's health check"],
  ],
  'Resources and placement:': [
    ['--limit-cpu <cores>', 'CPU limit, such as 0.5'],
    ['--limit-memory <size>', 'Memory limit, such as 512m'],
    [
      '--memory-swap <size>',
      "Swap in addition to the memory limit; -1 for unlimited, '' to unset (default: same as the limit)",
    ],
    ['--memory-swappiness <n>', "Memory swappiness, from 0 to 100; '' to unset"],
    ['--limit-pids <n>', 'Maximum number of processes; 0 for unlimited'],
    ['--reserve-cpu <cores>', 'CPUs to reserve on the node'],
    ['--reserve-memory <size>', 'Memory to reserve on the node'],
    ['--reserve-pids <n>', 'Number of processes to reserve on the node'],
    ['--placement-strategy <strategy>', "Placement strategy: spread or binpack (default: the cluster's)"],
    ['--priority <n>', 'Priority, from -1000 to 1000; higher is scheduled first and can preempt lower (default 0)'],
    ['--max-unavailable <n>', 'Maximum tasks unavailable due to moves or preemption (default unlimited)'],
    ['--rebalance <mode>', "Automatic rebalancing: off, on-join or continuous (default: the cluster's)"],
    [
      '--fence-after <duration>',
      'Stop a task when its node is partitioned from all managers for this long; 0 to disable',
    ],
    [
      '--on-node-down <policy>',
      "Policy for tasks on a down node: replace-at-once, 'replace-after 5m' or never " +
        '(default replace-at-once, but work that must run once waits 5m and then fails)',
    ],
    ['--replicas-max-per-node <n>', 'Maximum replicas per node; 0 for unlimited'],
  ],
  'Autoscaling (replicated services):': [
    ['--autoscale-min <n>', 'Minimum number of replicas (default 1)'],
    ['--autoscale-max <n>', 'Maximum number of replicas; enables autoscaling and requires a target'],
    [
      '--autoscale-cpu <percent>',
      'Target average CPU usage, relative to the reservation or else the limit; 0 to unset',
    ],
    [
      '--autoscale-memory <percent>',
      'Target average memory usage, relative to the reservation or else the limit; 0 to unset',
    ],
    ['--autoscale-query <promql>', "Prometheus query for the total load on the service; '' to unset"],
    ['--autoscale-query-target <number>', 'Target query value per replica'],
    ['--autoscale-up-cooldown <duration>', 'Scale up only after more replicas were needed for this long (default 0s)'],
    [
      '--autoscale-down-cooldown <duration>',
      'Scale down only after fewer replicas were needed for this long (default 5m)',
    ],
    ['--autoscale-tolerance <percent>', 'Deviation from the target that does not trigger scaling (default 10)'],
    ['--autoscale-period <duration>', 'Interval between autoscaling evaluations (default 10s)'],
  ],
  'Restarts and updates:': [
    ['--restart-condition <when>', 'Restart condition: none, on-failure or any (default any; on-failure for jobs)'],
    ['--run-once', 'Never start a task while its predecessor may be running (default: see the rules)'],
    ['--restart-delay <duration>', 'Delay between restart attempts (default 5s)'],
    ['--restart-max-attempts <n>', 'Maximum restarts within the window; 0 for unlimited'],
    ['--restart-window <duration>', 'Window for counting restarts; 0 to count since the last service update'],
    ...changeFlags('update', 'pause, continue or rollback'),
    ['--update-canary <n>', 'Number of canary tasks to update before waiting for --promote (default 0)'],
    ['--update-max-error-ratio <ratio>', 'Share of 5xx answers to tolerate from new tasks; 1 to disable (default 0.5)'],
    ...changeFlags('rollback', 'pause or continue'),
  ],
};

function changeFlags(name: 'update' | 'rollback', actions: string): readonly ScalarFlag[] {
  const order = name === 'update' ? 'stop-first' : 'stop-first; the update order if created with routes';
  return [
    [`--${name}-parallelism <n>`, `Maximum tasks changed at the same time per ${name}; 0 for all (default 1)`],
    [`--${name}-delay <duration>`, `Delay between ${name} batches (default 0s)`],
    [`--${name}-monitor <duration>`, 'Time to monitor each new task for failure (default 5s)'],
    [`--${name}-failure-action <action>`, `Action on ${name} failure: ${actions} (default pause)`],
    [`--${name}-max-failure-ratio <ratio>`, 'Failure ratio to tolerate, from 0 to 1 (default 0)'],
    [`--${name}-order <order>`, `Order of the ${name}: stop-first or start-first (default ${order})`],
    [
      `--${name}-progress-deadline <duration>`,
      `Fail the ${name} after this long without progress; 0 to disable (default 10m)`,
    ],
  ];
}

const JOB_FLAGS: readonly ScalarFlag[] = [
  ['--max-concurrent <n>', 'Maximum concurrent tasks of a replicated-job; 0 for all (default 0)'],
  ['--schedule <cron>', "Cron schedule, such as '*/5 * * * *' or, with seconds, '0 30 3 * * *'"],
  ['--time-zone <name>', 'Time zone of the schedule, such as Europe/Berlin (default UTC)'],
  ['--concurrency <policy>', 'Policy for overlapping runs: allow, forbid or replace (default forbid)'],
  ['--missed-run-window <duration>', 'How late the most recent missed run may still start (default 1h)'],
  ['--history-succeeded <n>', 'Successful runs to retain in addition to the latest run (default 3)'],
  ['--history-failed <n>', 'Failed runs to retain in addition to the latest run (default 1)'],
];

const ENDPOINT_FLAGS: readonly ScalarFlag[] = [
  ['--endpoint-mode <mode>', 'Endpoint mode: vip or dnsrr (default vip)'],
  ['--reach-starting', "Let the service's name reach tasks that are not healthy yet"],
  [
    '--session-affinity <how>',
    'Session affinity: none, or client-address to keep a client on one replica (default none)',
  ],
  [
    '--weight-label <name>',
    "Node label whose value (0 to 100) is the load-balancing weight of its replicas; '' to unset",
  ],
  ['--canary-percent <n>', 'Percentage of new connections sent to the newest tasks while older ones run; 0 to disable'],
];

export const LISTS: readonly ListFlag[] = [
  { name: 'env', short: 'e', value: 'NAME=VALUE', removed: 'NAME', what: 'an environment variable' },
  { name: 'label', short: 'l', value: 'NAME=VALUE', removed: 'NAME', what: 'a service label' },
  { name: 'container-label', value: 'NAME=VALUE', removed: 'NAME', what: 'a container label' },
  {
    name: 'publish',
    short: 'p',
    value: 'port',
    removed: '[PUBLISHED:]TARGET',
    what:
      'a published port: [ADDRESS:]8080:80/tcp, or published=8080,target=80,mode=ingress|host,' +
      'address=IP|interface=DEVICE,proxy-protocol=v1|v2',
  },
  {
    name: 'route',
    value: 'HOST[/PATH][:PORT]',
    removed: 'HOST[/PATH]',
    what:
      'a domain name, with options such as app.example.com:80,tls=acme|internal|off,cert=SECRET,key=SECRET,' +
      'protocol=http|h2c|https,exact,hsts,strip-prefix,redirect=HOST,allow=CIDR,basic-auth=SECRET,' +
      'sticky-cookie=NAME,timeout=60s,idle-timeout=1h,check=PATH,compress,set-header=NAME:VALUE,remove-header=NAME',
  },
  {
    name: 'depends-on',
    value: 'SERVICE[:CONDITION]',
    removed: 'SERVICE',
    what:
      'a dependency: a service that must be started (default), healthy or completed before ' +
      'this one starts or updates',
  },
  { name: 'network', value: 'network', removed: 'network', what: 'a network: its name or ID, or name=…,alias=…' },
  { name: 'constraint', value: 'rule', removed: 'rule', what: "a placement constraint: 'node.labels.disk == ssd'" },
  {
    name: 'affinity',
    value: 'affinity',
    removed: 'affinity',
    what: "an affinity: 'weight=50,node=node.labels.disk == ssd' or weight=-20,service=db,domain=node.labels.zone",
  },
  {
    name: 'generic-resource',
    value: 'KIND=COUNT',
    removed: 'KIND',
    what: 'a generic resource reservation: gpu=1',
  },
  { name: 'placement-pref', value: 'pref', removed: 'pref', what: 'a placement preference: spread=node.labels.zone' },
  {
    name: 'mount',
    value: 'mount',
    removed: 'TARGET',
    what: 'a mount: type=bind|volume|tmpfs,source=…,target=…,readonly,volume-pin',
  },
  {
    name: 'secret',
    value: 'secret',
    removed: 'secret',
    what: 'a secret: NAME, or source=NAME,target=PATH,uid=…,gid=…,mode=0440 (default /run/secrets/NAME, 0444)',
  },
  {
    name: 'config',
    value: 'config',
    removed: 'config',
    what: 'a config: NAME, or source=NAME,target=PATH,uid=…,gid=…,mode=0440 (default /NAME, 0444)',
  },
  {
    name: 'device',
    value: 'device',
    removed: 'PATH',
    what: 'a device: /dev/fuse[:/dev/inside][:rwm], or VENDOR/CLASS=NAME',
  },
  { name: 'device-cgroup-rule', value: 'rule', removed: 'rule', what: "a device cgroup rule: 'c 189:* rmw'" },
  {
    name: 'security-opt',
    value: 'option',
    removed: 'option',
    what: 'a security option: no-new-privileges, seccomp=FILE|unconfined, apparmor=PROFILE|unconfined or label=…',
  },
  { name: 'group', value: 'group', removed: 'group', what: 'a supplementary group' },
  { name: 'host', value: 'HOST:IP', removed: 'HOST[:IP]', what: 'an /etc/hosts entry' },
  { name: 'dns', value: 'address', removed: 'address', what: 'a DNS server' },
  { name: 'dns-search', value: 'domain', removed: 'domain', what: 'a DNS search domain' },
  { name: 'dns-option', value: 'option', removed: 'option', what: 'a DNS resolver option' },
  { name: 'sysctl', value: 'NAME=VALUE', removed: 'NAME', what: 'a namespaced kernel parameter' },
  { name: 'ulimit', value: 'NAME=SOFT[:HARD]', removed: 'NAME', what: 'a ulimit' },
];

/** Adds every flag that describes a service. */
export function addServiceFlags(command: Command, mode: FlagMode): void {
  for (const [group, flags] of Object.entries(GROUPS)) {
    for (const [names, description] of flags) {
      command.addOption(new Option(names, description).helpGroup(group));
      if (mode === 'update' && isSwitch(names)) {
        const name = names.replace(/^.*--/, '');
        command.addOption(new Option(`--no-${name}`, `Turn off --${name}`).helpGroup(group));
      }
    }
  }
  if (mode === 'update') {
    const group = 'Autoscaling (replicated services):';
    command.addOption(
      new Option('--no-autoscale', 'Disable autoscaling and keep the current number of replicas').helpGroup(group),
    );
  }
  for (const [names, description] of ENDPOINT_FLAGS) {
    command.addOption(new Option(names, description).helpGroup('Networking and repeatable options:'));
  }
  for (const flag of LISTS) {
    for (const option of listOptions(flag, mode))
      command.addOption(option.helpGroup('Networking and repeatable options:'));
  }
  // As in Docker, these flags have the same names in `create` and `update`.
  command.addOption(repeatable('--log-opt <NAME=VALUE>', 'Log driver option').helpGroup('Container:'));
  const reset = mode === 'update' ? '; RESET to clear the list' : '';
  command.addOption(
    repeatable('--cap-add <capability>', `Add a Linux capability${reset}`).helpGroup(
      'Networking and repeatable options:',
    ),
  );
  command.addOption(
    repeatable('--cap-drop <capability>', `Drop a Linux capability${reset}`).helpGroup(
      'Networking and repeatable options:',
    ),
  );
}

/** Adds the flags that only jobs have. */
export function addJobFlags(command: Command, mode: FlagMode): void {
  for (const [names, description] of JOB_FLAGS) command.addOption(new Option(names, description).helpGroup('Jobs:'));
  if (mode === 'update') command.addOption(new Option('--no-schedule', 'Remove the schedule').helpGroup('Jobs:'));
}

/** Adds the progress flags shared by all commands that wait for tasks. */
export function addProgressFlags(command: Command): void {
  command.option('-d, --detach', 'Exit immediately instead of waiting for the tasks');
  command.option('-q, --quiet', 'Suppress progress output');
  command.option('--timeout <duration>', 'Fail after this long without progress; 0 to wait forever', '2m');
}

function isSwitch(names: string): boolean {
  return !names.includes('<') && !names.startsWith('--no-');
}

function listOptions(flag: ListFlag, mode: FlagMode): readonly Option[] {
  if (mode === 'create') {
    const short = flag.short === undefined ? '' : `-${flag.short}, `;
    return [repeatable(`${short}--${flag.name} <${flag.value}>`, `Add ${flag.what}`)];
  }
  return [
    repeatable(`--${flag.name}-add <${flag.value}>`, `Add or update ${flag.what}`),
    repeatable(`--${flag.name}-rm <${flag.removed}>`, `Remove ${flag.what.split(':', 1)[0] ?? ''}`),
  ];
}

/** An option that may be given many times; each adds to the list. */
export function repeatable(names: string, description: string): Option {
  const option = new Option(names, `${description} (repeatable)`);
  return option.argParser((given: string, before: readonly string[] | undefined) => [...(before ?? []), given]);
}

export function restoreOnFailureOption(): Option {
  const text =
    'Show the maintenance page from a backup until the verdict, and restore that backup if the release fails';
  return new Option('--restore-on-failure', text);
}
