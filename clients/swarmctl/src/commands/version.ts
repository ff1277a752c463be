import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import { type ManagerEndpoint, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { readNodeStatus } from '../client/node-status.ts';
import { checkFormat, printJson } from '../output/formatting/format.ts';
import { renderPairs } from '../output/formatting/table.ts';
import type { Terminal } from '../cli/terminal.ts';

/** A manager that hangs must not keep anyone from learning the version of what is in front of them. */
const STATUS_DEADLINE_MS = 3_000;

interface ManagerVersion {
  readonly version: string;
  /**
   * leader, follower or locked, or worker for a worker's socket. Empty, like the node's ID, when it belongs to no
   * cluster.
   */
  readonly role: string;
  readonly nodeId: string;
}

/** `swarmctl version` */
export function addVersion(program: Command, terminal: Terminal): void {
  const command = program
    .command('version')
    .description('Show the swarmctl and manager versions')
    .option('--format <format>', 'Output format: table or json');
  addHostFlag(command);
  command.action(async (flags: { readonly format?: string }) => {
    checkFormat(flags);
    const client = clientVersion();
    const manager = await managerVersion(addressFor(command, terminal));
    if (flags.format === 'json') {
      printJson(terminal.out, typeof manager === 'string' ? { client } : { client, manager });
      return;
    }
    terminal.out.write(
      renderPairs([
        ['Client', client],
        ['Manager', typeof manager === 'string' ? manager : describeManager(manager)],
      ]),
    );
  });
}

function describeManager({ version, role, nodeId }: ManagerVersion): string {
  return `${version} (${role === '' ? 'not in a cluster' : `${role} ${nodeId}`})`;
}

/** The version this program was released as. */
export function clientVersion(): string {
  const manifest: unknown = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
  return typeof manifest === 'object' && manifest !== null && 'version' in manifest ? String(manifest.version) : '';
}

/** The manager's, or why it is not known. */
async function managerVersion(endpoint: ManagerEndpoint): Promise<ManagerVersion | string> {
  try {
    return await withConnection(endpoint, async (connection) => {
      const options = { deadlineMs: STATUS_DEADLINE_MS };
      const { process, nodeId: localNodeId, version, locked } = await readNodeStatus(connection, options);
      if (locked === true) return { version, role: 'locked', nodeId: localNodeId };
      if (localNodeId === '') return { version, role: '', nodeId: '' };
      if (process !== 'manager') return { version, role: process, nodeId: localNodeId };
      const { role, nodeId } = await connection.control.getManagerStatus({}, options);
      return { version, role, nodeId };
    });
  } catch (error) {
    if (isFailedCall(error) || (error instanceof CliError && error.code === 'unreachable')) return error.message;
    throw error;
  }
}
