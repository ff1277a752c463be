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
import { withFreshRead } from '@skep/deploy/control';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { REPOSITORY_CALL } from '../../client/repository-call.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { malformedLogOptions } from '../../spec/ineffective-flags.ts';
import { changeLogDriver } from '../../spec/node-access.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { addArchiveFlags, readArchiveFlags } from './cluster-archive.ts';
import { setAutolock } from './cluster-autolock.ts';
import { addBackupFlags, readBackupFlags } from './cluster-backup-flags.ts';
import { setEncryption } from './cluster-encryption.ts';

/** `swarmctl cluster update` */
export function addClusterUpdate(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('update')
    .description('Update the cluster settings')
    .addOption(
      repeatable(
        '--default-addr-pool <cidr>',
        'Address pool for new networks; replaces all pools of the same family, IPv4 or IPv6',
      ),
    )
    .option('--default-addr-pool-mask-length <bits>', 'Prefix length of subnets allocated from the pools')
    .option('--placement-strategy <strategy>', 'Default placement strategy: spread or binpack (default spread)')
    .option('--rebalance <mode>', 'Automatic rebalancing: off, on-join or continuous (default off)')
    .option('--rebalance-max-moves <n>', 'Maximum number of tasks moved at the same time (default 2)')
    .option('--rebalance-window <duration>', 'Minimum time before a moved task is moved again (default 10m)')
    .option('--task-history-limit <n>', 'Number of terminated tasks retained per slot (default 5)')
    .option('--heartbeat-period <duration>', 'Interval between worker heartbeats (default 1s)')
    .option('--node-down-grace <duration>', 'Time without a heartbeat before a node is marked down (default 4s)')
    .option('--certificate-validity <duration>', 'Validity period of node certificates (default 2160h, or 90 days)')
    .option(
      '--certificate-grace <duration>',
      'Time in which a node can renew an expired certificate; 0 to disable (default 720h, or 30 days)',
    )
    .option('--allow-privileged', 'Allow privileged services')
    .option('--no-allow-privileged', 'Reject privileged services; running containers are not affected')
    .option('--check-images', 'Ask the registries once a day for newer images (the default)')
    .option('--no-check-images', 'Ask them only in an upgrade, and for "image outdated --refresh"')
    .option('--autolock', 'Require an unlock key to start a manager, and print the key')
    .option('--no-autolock', 'Let managers start without an unlock key; the same as --autolock=false')
    .option('--encrypt', "Encrypt all containers' traffic between nodes with WireGuard; restarts no task")
    .option('--no-encrypt', 'Encrypt only the networks that ask for it; the same as --encrypt=false')
    .option('--prometheus-url <url>', "Prometheus server for autoscaling queries; '' to unset")
    .option('--log-driver <name>', "Default log driver for tasks; '' for the engine's default")
    .addOption(repeatable('--log-opt <NAME=VALUE>', 'Log driver option'));
  addImageCollectionFlags(command);
  addArchiveFlags(command);
  addBackupFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (flags: Readonly<Record<string, unknown>>) => {
    const reader = new FlagReader(flags, 'update');
    const autolock = reader.switch('autolock');
    const encrypt = reader.switch('encrypt');
    const archive = readArchiveFlags(reader);
    const backups = readBackupFlags(reader);
    if (!reader.hasAny(NAMES) && (autolock ?? encrypt ?? archive ?? backups) === undefined) {
      throw new CliError(
        'usage',
        'No setting was specified. See "swarmctl cluster update --help" for the available flags.',
      );
    }
    warn(terminal, ...malformedLogOptions(reader));
    await withConnection(addressFor(command, terminal), async (connection) => {
      // First, because they are the most likely to be refused.
      if (encrypt !== undefined) await setEncryption(connection, terminal, encrypt);
      if (backups !== undefined)
        warn(terminal, ...(await connection.backups.updateBackupSettings(backups, REPOSITORY_CALL)).warnings);
      if (archive !== undefined) await connection.archiveSettings.updateArchive(archive, READ);
      if (reader.hasAny(NAMES)) await update(connection, reader);
      if (autolock !== undefined) await setAutolock(connection, terminal, autolock);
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
  'certificate-grace',
  'allow-privileged',
  'check-images',
  'prometheus-url',
  'log-driver',
  'log-opt',
  'image-high',
  'image-low',
  'image-age',
];

const EXAMPLES = `
Existing networks keep their subnets, and running privileged containers keep running. --encrypt needs every node
to be up, and waits until all have confirmed it.

Examples:
  swarmctl cluster update --encrypt
  swarmctl cluster update --default-addr-pool 10.64.0.0/10 --default-addr-pool 172.20.0.0/14
  swarmctl cluster update --default-addr-pool-mask-length 24
  swarmctl cluster update --task-history-limit 2
  swarmctl cluster update --image-high 80 --image-low 70
  swarmctl cluster update --log-driver local --log-opt max-size=10m
  swarmctl cluster update --prometheus-url http://prometheus.example.com:9090
  swarmctl cluster update --archive redis://redis.example.com --archive-password-secret redis-password
  swarmctl cluster update --backup-repository s3:https://s3.example.com/skep --backup-password-secret restic
  swarmctl cluster update --allow-privileged`;

/** Adds the image cleanup flags, for the cluster or for one node. */
export function addImageCollectionFlags(command: Command): void {
  command.option(
    '--image-high <percent>',
    'Disk usage that triggers removal of unused images; 100 to disable (default 85)',
  );
  command.option('--image-low <percent>', 'Disk usage at which image removal stops (default 75)');
  command.option('--image-age <duration>', 'Keep images that were pulled or used within this time (default 10m)');
}

/** Applies the image cleanup flags; undefined if no setting has ever been made. */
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
    ...present('nodeCertificateGraceMs', flags.durationMs('certificate-grace') ?? before.nodeCertificateGraceMs),
    ...present('allowPrivileged', flags.switch('allow-privileged') ?? before.allowPrivileged),
    ...present('checkImages', flags.switch('check-images') ?? before.checkImages),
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
