import type { GetLocalStatusResponse } from '@skep/contracts';
import type { Command } from 'commander';
import { type Connection, isListening, isRemote, siblingSocket, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listNodes, nodeNamer, READ } from '../../client/listing.ts';
import { readNodeStatus } from '../../client/node-status.ts';
import { describeCluster } from '../../output/cluster/cluster-description.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { renderPairs } from '../../output/formatting/table.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { checkArchive } from './cluster-archive.ts';

/** `swarmctl info`, which also works on a worker and on a machine that is in no cluster. */
export function addInfo(program: Command, terminal: Terminal): void {
  const command = program
    .command('info')
    .description('Show information about this node and its cluster')
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.action(async (flags: { readonly format?: string }) => {
    checkFormat(flags);
    const endpoint = addressFor(command, terminal);
    await withConnection({ ...endpoint, address: await answeringAddress(endpoint.address) }, async (connection) => {
      const node = await readNodeStatus(connection, READ);
      const isManager = node.process === 'manager' && node.nodeId !== '' && node.role !== 'worker';
      const found = isManager && node.locked !== true ? await readCluster(connection) : undefined;
      if (flags.format === 'json') printJson(terminal.out, { node, cluster: found?.cluster });
      else terminal.out.write(describeNode(node) + (found === undefined ? '' : `\n${found.description}`));
    });
  });
}

/** The worker's socket, when the machine runs no manager process. */
async function answeringAddress(address: string): Promise<string> {
  if (isRemote(address) || (await isListening(address))) return address;
  return siblingSocket(address, 'worker') ?? address;
}

function describeNode(status: GetLocalStatusResponse): string {
  const { nodeId, clusterId, role, process, managerAddress, version, locked } = status;
  if (nodeId === '') {
    return renderPairs([
      ['Version', version],
      ['Cluster', status.unusedState ?? 'none; run "swarmctl init" or "swarmctl join"'],
    ]);
  }
  return renderPairs([
    ['Version', version],
    ['Node', nodeId],
    ['Role', role ?? process],
    ['State', locked === true ? 'locked; run "swarmctl cluster unlock"' : undefined],
    ['Cluster', clusterId],
    ['Manager address', managerAddress],
  ]);
}

async function readCluster(connection: Connection): Promise<{ cluster: unknown; description: string }> {
  const { control } = connection;
  const [{ cluster, addressPools }, managerStatus, { nodes }] = await Promise.all([
    control.getCluster({}, READ),
    control.getManagerStatus({}, READ),
    listNodes(control),
  ]);
  const archive = await checkArchive(connection, cluster);
  return {
    cluster: { ...cluster, managerStatus, addressPools, ...archive },
    description: describeCluster({ cluster, addressPools, ...archive }, managerStatus, nodeNamer(nodes)),
  };
}
