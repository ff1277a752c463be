import { REBALANCE_MODES, present } from '@skep/compose/values';
import type {
  Cluster,
  ClusterSpec,
  ImageCollection,
  LogDriver,
  PlacementStrategy,
  RebalanceConfig,
} from '@skep/contracts';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { withFreshRead } from '../../client/conflict.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { malformedLogOptions } from '../../spec/ineffective-flags.ts';
import { changeLogDriver } from '../../spec/node-access.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';

/** `swarmctl cluster update` */
export function addClusterUpdate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('update')
    .description('change settings of the cluster')
    .addOption(
      repeatable(
        '--default-addr-pool <cidr>',
        'where new networks get their subnets from; replaces all pools of its kind, IPv4 or IPv6',
      ),
    )
    .option('--default-addr-pool-mask-length <bits>', 'prefix length of those subnets')
    .option('--placement-strategy <strategy>', 'spread or binpack, for services that choose none (default spread)')
    .option('--rebalance <mode>', 'move running tasks to better places: off, on-join or continuous (default off)')
    .option('--rebalance-max-moves <n>', 'moves under way at the same time (default 2)')
    .option('--rebalance-window <duration>', 'a task that was moved stays for so long (default 10m)')
    .option('--task-history-limit <n>', 'ended tasks kept for each slot (default 5)')
    .option('--heartbeat-period <duration>', 'how often a worker makes itself heard (default 1s)')
    .option('--node-down-grace <duration>', 'silence after which a node is down (default 4s)')
    .option('--certificate-validity <duration>', 'how long a node certificate is valid (default 90 days: 2160h)')
    .option('--allow-privileged', 'let services ask for privileged containers')
    .option('--no-allow-privileged', 'refuse them; those that run go on')
    .option('--prometheus-url <url>', "where queries of autoscaled services are answered; '' for nowhere")
    .option('--log-driver <name>', "for tasks that name none; '' for the engine's")
    .addOption(repeatable('--log-opt <NAME=VALUE>', "log driver's option"));
  addImageCollectionFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (flags: Readonly<Record<string, unknown>>) => {
    const reader = new FlagReader(flags, 'update');
    if (!reader.hasAny(NAMES)) {
      throw new CliError('usage', 'Cannot update the cluster: no setting given, wanted at least one; see --help.');
    }
    warn(terminal, ...malformedLogOptions(reader));
    await withConnection(addressFor(command, terminal), async (connection) => {
      await update(connection, reader);
      printLine(terminal.out, 'Updated.');
    });
  });
}

const REBALANCE_NAMES = ['rebalance', 'rebalance-max-moves', 'rebalance-window'];
const NAMES = [
  'default-addr-pool',
  'default-addr-pool-mask-length',
  'placement-strategy',
  ...REBALANCE_NAMES,
  'task-history-limit',
  'heartbeat-period',
  'node-down-grace',
  'certificate-validity',
  'allow-privileged',
  'prometheus-url',
  'log-driver',
  'log-opt',
  'image-high',
  'image-low',
  'image-age',
];

const EXAMPLES = `
Networks that are there keep their subnets, and privileged containers that run go on.

Examples:
  swarmctl cluster update --default-addr-pool 10.64.0.0/10 --default-addr-pool 172.20.0.0/14
  swarmctl cluster update --default-addr-pool-mask-length 24
  swarmctl cluster update --task-history-limit 2
  swarmctl cluster update --image-high 80 --image-low 70
  swarmctl cluster update --log-driver local --log-opt max-size=10m
  swarmctl cluster update --prometheus-url http://prometheus.example.com:9090
  swarmctl cluster update --allow-privileged`;

/** Flags that say when images are removed, for the cluster and for one node. */
export function addImageCollectionFlags(command: Command): void {
  command.option('--image-high <percent>', 'remove unused images when the disk is this full (default 85; 100 never)');
  command.option('--image-low <percent>', 'until it is less full than this (default 75)');
  command.option('--image-age <duration>', 'but none pulled or used more recently (default 10m)');
}

/** What the flags say of that; undefined when nothing was said, ever. */
export function changeImageCollection(
  before: ImageCollection | undefined,
  flags: FlagReader,
): ImageCollection | undefined {
  const after = {
    ...present('highPercent', flags.integer('image-high') ?? before?.highPercent),
    ...present('lowPercent', flags.integer('image-low') ?? before?.lowPercent),
    ...present('minimumAgeMs', flags.durationMs('image-age') ?? before?.minimumAgeMs),
  };
  return Object.keys(after).length === 0 ? undefined : after;
}

function update({ control }: Connection, flags: FlagReader): Promise<Cluster> {
  return withFreshRead(async () => {
    const { cluster } = await control.getCluster({}, READ);
    const spec = changeSpec(cluster.spec, flags);
    return (await control.updateCluster({ versionIndex: cluster.meta.versionIndex, spec }, READ)).cluster;
  });
}

function changeSpec(before: ClusterSpec, flags: FlagReader): ClusterSpec {
  const { defaultLogDriver, ...rest } = before;
  const pools = flags.list('default-addr-pool');
  const ipv6Pools = pools.filter((pool) => pool.includes(':'));
  const ipv4Pools = pools.filter((pool) => !pool.includes(':'));
  const strategy = flags.choice<PlacementStrategy>('placement-strategy', ['spread', 'binpack']);
  const logDriver: LogDriver | undefined = changeLogDriver(defaultLogDriver, flags);
  return {
    ...rest,
    addressPools: ipv4Pools.length === 0 ? before.addressPools : ipv4Pools,
    ipv6AddressPools: ipv6Pools.length === 0 ? before.ipv6AddressPools : ipv6Pools,
    subnetPrefixLength: flags.integer('default-addr-pool-mask-length') ?? before.subnetPrefixLength,
    ...present('rebalance', changeRebalance(before, flags)),
    ...present('placementStrategy', strategy ?? before.placementStrategy),
    taskHistoryLimit: flags.integer('task-history-limit') ?? before.taskHistoryLimit,
    heartbeatPeriodMs: flags.durationMs('heartbeat-period') ?? before.heartbeatPeriodMs,
    nodeDownGraceMs: flags.durationMs('node-down-grace') ?? before.nodeDownGraceMs,
    nodeCertificateValidityMs: flags.durationMs('certificate-validity') ?? before.nodeCertificateValidityMs,
    ...present('allowPrivileged', flags.switch('allow-privileged') ?? before.allowPrivileged),
    ...present('imageCollection', changeImageCollection(before.imageCollection, flags)),
    ...present('prometheusUrl', flags.text('prometheus-url') ?? before.prometheusUrl),
    ...present('defaultLogDriver', logDriver),
  };
}

function changeRebalance({ rebalance: before }: ClusterSpec, flags: FlagReader): RebalanceConfig | undefined {
  if (!flags.hasAny(REBALANCE_NAMES)) return before;
  return {
    mode: flags.choice('rebalance', REBALANCE_MODES) ?? before?.mode ?? 'off',
    ...present('maxMoves', flags.integer('rebalance-max-moves') ?? before?.maxMoves),
    ...present('stabilityWindowMs', flags.durationMs('rebalance-window') ?? before?.stabilityWindowMs),
  };
}
