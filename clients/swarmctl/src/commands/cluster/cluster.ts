import type { Command } from 'commander';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../../output/formatting/inspection.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';
import { describeCluster } from '../../output/cluster/cluster-description.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { checkArchive } from './cluster-archive.ts';
import { addClusterUnlock, addClusterUnlockKey } from './cluster-autolock.ts';
import { addClusterBackup } from './cluster-backup.ts';
import { addClusterCa } from './cluster-ca.ts';
import { addClusterDataKey } from './cluster-data-key.ts';
import { addClusterRebalance } from './cluster-rebalance.ts';
import { addClusterRecover } from './cluster-recover.ts';
import { addClusterRestore } from './cluster-restore.ts';
import { addClusterReboot, addClusterUpgrade } from './cluster-rolling.ts';
import { addClusterUpdate } from './cluster-update.ts';

/** `swarmctl cluster …` */
export function addCluster(program: Command, terminal: Terminal): void {
  const cluster = program.command('cluster').description('Manage, back up and recover the cluster');
  addClusterInspect(cluster, terminal);
  addClusterUpdate(cluster, terminal);
  addClusterUpgrade(cluster, terminal);
  addClusterReboot(cluster, terminal);
  addClusterRebalance(cluster, terminal);
  addClusterBackup(cluster, terminal);
  addClusterRestore(cluster, terminal);
  addClusterRecover(cluster, terminal);
  addClusterCa(cluster, terminal);
  addClusterDataKey(cluster, terminal);
  addClusterUnlock(cluster, terminal);
  addClusterUnlockKey(cluster, terminal);
}

function addClusterInspect(parent: Command, terminal: Terminal): void {
  const command = parent.command('inspect').description('Show the cluster settings and managers');
  addInspectFlags(command);
  addHostFlag(command);
  command.action(async (flags: InspectFlags) => {
    await withConnection(addressFor(command, terminal), async (connection) => {
      const { control } = connection;
      const [{ cluster, addressPools }, status, { nodes }] = await Promise.all([
        control.getCluster({}, READ),
        control.getManagerStatus({}, READ),
        listNodes(control),
      ]);
      const archive = await checkArchive(connection, cluster);
      await printInspection(
        terminal.out,
        flags,
        {
          objects: [{ ...cluster, managerStatus: status, addressPools, ...archive }],
          pretty: () => [describeCluster({ cluster, addressPools, ...archive }, status, nodeNamer(nodes))],
        },
        control,
      );
    });
  });
}
