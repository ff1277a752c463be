import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { isRemote, MANAGER_SOCKET, type ManagerEndpoint, WORKER_SOCKET } from './connection.ts';
import { ContextStore, DEFAULT_CONTEXT } from '../context/context-store.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';

const DESCRIPTION = 'Manager to connect to: unix:///path or ssh://USER@HOST (or set SKEP_HOST)';

/**
 * Adds the root command's --host and --context flags to a command. `short-only` is for commands where --host
 * means something else: `service create --host` adds an /etc/hosts entry, as in Docker.
 */
export function addHostFlag(command: Command, form: 'both' | 'short-only' = 'both'): Command {
  return command
    .addOption(new Option(form === 'both' ? '-H, --host <address>' : '-H <address>', DESCRIPTION))
    .option('--context <name>', 'Context to connect with (or set SKEP_CONTEXT)');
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

/** Flags come before the environment, and an address before a context. Undefined for the local socket. */
export function chosenEndpoint(command: Command, { environment, err }: Terminal): ManagerEndpoint | undefined {
  const host = givenHost(command);
  const { context: flag } = command.optsWithGlobals<{ readonly context?: string }>();
  if (host !== undefined && flag !== undefined) {
    throw new CliError('usage', '--host and --context both choose a manager. Specify only one of them.');
  }
  const address = flag === undefined ? (host ?? environment['SKEP_HOST']) : undefined;
  const onWait = (line: string): void => printLine(err, line);
  if (address !== undefined) return { address, onWait };
  const store = new ContextStore(environment);
  const name = flag ?? (environment['SKEP_CONTEXT'] || store.current());
  return name === DEFAULT_CONTEXT ? undefined : { address: `context://${name}`, context: { name, store }, onWait };
}

/** Commands that have received a stale answer. */
const readStale = new WeakSet<Command>();

/** Where the command finds its manager. */
export function addressFor(command: Command, terminal: Terminal): ManagerEndpoint {
  const endpoint = chosenEndpoint(command, terminal) ?? { address: `unix://${MANAGER_SOCKET}` };
  if (!wantsStale(command)) return endpoint;
  return {
    ...endpoint,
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

/** The address for commands that affect the whole node: the given one, else its worker's, else its manager's. */
export function machineAddress(command: Command, terminal: Terminal): string {
  const fallback = existsSync(WORKER_SOCKET) ? WORKER_SOCKET : MANAGER_SOCKET;
  return onThisMachine(chosenEndpoint(command, terminal)?.address ?? `unix://${fallback}`);
}

/** The address of the local manager. These commands manage both of a node's processes, so they cannot run remotely. */
export function localManagerAddress(command: Command, terminal: Terminal): string {
  return onThisMachine(chosenEndpoint(command, terminal)?.address ?? `unix://${MANAGER_SOCKET}`);
}

function onThisMachine(address: string): string {
  if (!isRemote(address)) return address;
  const remedy = `Run it on the node itself${address.startsWith('context:') ? ', with "--context default"' : ''}.`;
  throw new CliError('usage', `This command cannot run remotely through "${address}". ${remedy}`);
}

/** Adds --stale to the root command, which makes subcommands read one manager's local state. */
export function addStaleFlag(root: Command): Command {
  return root.option('--stale', "Read this manager's local state, even without a quorum (noted on stderr)");
}

/** For after a command: warns if --stale was given and the command read nothing that can be stale. */
export function warnOfUnusedStale(command: Command, terminal: Terminal): void {
  // A backup reports its own staleness.
  if (!wantsStale(command) || readStale.has(command) || command.name() === 'backup') return;
  warn(terminal, `--stale has no effect on "${command.name()}".`);
}

export function wantsStale(command: Command): boolean {
  for (let at: Command | null = command; at !== null; at = at.parent) {
    if (at.getOptionValue('stale') === true) return true;
  }
  return false;
}
