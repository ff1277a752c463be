import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { isRemote, MANAGER_SOCKET, type ManagerEndpoint, managerAddress, WORKER_SOCKET } from './connection.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';

const DESCRIPTION = 'Manager to connect to: unix:///path or ssh://root@HOST (or set SKEP_HOST)';

/**
 * Lets a command be told where the manager is, as the root command can be. `short-only` leaves --host to a command for
 * which it means something else: `service create --host` is an entry of /etc/hosts, as in Docker.
 */
export function addHostFlag(command: Command, form: 'both' | 'short-only' = 'both'): Command {
  return command.addOption(new Option(form === 'both' ? '-H, --host <address>' : '-H <address>', DESCRIPTION));
}

/** The address given to the command itself, else to one above it. */
function givenHost(command: Command): string | undefined {
  for (let at: Command | null = command; at !== null; at = at.parent) {
    const own: unknown = at.getOptionValue(
      at.options.some((option) => option.long === '--host' && option.short === '-H') ? 'host' : 'H',
    );
    if (typeof own === 'string') return own;
  }
  return undefined;
}

/** Commands that have received a stale answer. */
const readStale = new WeakSet<Command>();

/** Where the command finds its manager. */
export function addressFor(command: Command, terminal: Terminal): ManagerEndpoint {
  const address = managerAddress(givenHost(command), terminal.environment);
  if (!wantsStale(command)) return { address };
  return {
    address,
    onStaleRead: ({ appliedIndex, nodeId }) => {
      if (readStale.has(command)) return;
      readStale.add(command);
      printLine(
        terminal.err,
        `STALE: read from node ${nodeId} at log index ${appliedIndex}; newer changes may be missing.`,
      );
    },
  };
}

/** For what concerns this machine as a whole: the address that was given, else its worker's, else its manager's. */
export function machineAddress(command: Command, terminal: Terminal): string {
  const fallback = existsSync(WORKER_SOCKET) ? WORKER_SOCKET : MANAGER_SOCKET;
  return onThisMachine(givenHost(command) ?? terminal.environment['SKEP_HOST'] ?? `unix://${fallback}`);
}

/** The address of a manager here. Both processes of a machine have to be seen to, so it can't be done from another. */
export function localManagerAddress(command: Command, terminal: Terminal): string {
  return onThisMachine(managerAddress(givenHost(command), terminal.environment));
}

function onThisMachine(address: string): string {
  if (!isRemote(address)) return address;
  throw new CliError('usage', `This command cannot run remotely through "${address}". Run it on the node itself.`);
}

/** For the root command: every command below it then reads what one manager has, however old. */
export function addStaleFlag(root: Command): Command {
  return root.option('--stale', "Read this manager's local state, even without a quorum (noted on stderr)");
}

/** For after a command: warns if --stale was given and the command read nothing that can be stale. */
export function warnOfUnusedStale(command: Command, terminal: Terminal): void {
  // A backup reports its own staleness.
  if (!wantsStale(command) || readStale.has(command) || command.name() === 'backup') return;
  warn(terminal, `--stale has no effect on "${command.name()}".`);
}

function wantsStale(command: Command): boolean {
  for (let at: Command | null = command; at !== null; at = at.parent) {
    if (at.getOptionValue('stale') === true) return true;
  }
  return false;
}
