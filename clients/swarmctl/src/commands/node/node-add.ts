import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { MANAGER_SOCKET, type ManagerEndpoint } from '../../client/connection.ts';
import { addHostFlag, chosenEndpoint } from '../../client/host-flag.ts';
import { ContextStore } from '../../context/context-store.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { parseSshAddress, SSH_ADDRESS_FORM } from '../../ssh/address.ts';
import { addTimeoutFlag, PACKAGE_FLAG, readSteps, type StepFlags } from '../machine-flags.ts';

/** The context of the first cluster. */
const FIRST_CONTEXT = 'skep';
/** Exists on a node, also while its daemons are stopped. Only root can look for it where Skep is installed. */
const IDENTITY_FILE = '/var/lib/skep/node.json';

type AddFlags = StepFlags & {
  readonly package?: string;
  readonly role?: string;
  readonly advertiseAddr?: string;
  readonly newCluster?: string;
};

const HELP = `
It logs in with your ssh, as root or with sudo, and installs Skep and Docker on a Debian or Ubuntu machine. Without any
context, the machine becomes the first manager of a new, encrypted cluster, which is saved as the context
"${FIRST_CONTEXT}". Otherwise it joins the current context's cluster, and takes tasks once all nodes reach each other.

It never resets a machine. For a node of the cluster it saves the SSH address, and finishes what an earlier run began.

Examples:
  swarmctl node add --package deploy/dist admin@203.0.113.10
  swarmctl node add --package deploy/dist --role manager --advertise-addr 10.0.0.3 admin@203.0.113.11
  swarmctl node add --package deploy/dist --new-cluster staging admin@203.0.113.20`;

/** `swarmctl node add` */
export function addNodeAdd(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('add')
    .description('Install Skep on a machine over SSH, and add it to the cluster or create one')
    .argument('<address>', `SSH address, as ${SSH_ADDRESS_FORM}, or a host of your ssh configuration`)
    .option(...PACKAGE_FLAG)
    .option('--role <role>', 'Role: worker or manager (default worker, and manager for the first machine)')
    .option('--advertise-addr <address>', 'Address at which the other nodes reach the machine')
    .option(
      '--new-cluster <context>',
      "Create another cluster, or find the machine's own, and save it as this context",
    );
  addHostFlag(addTimeoutFlag(command)).addHelpText('after', HELP);
  command.action(async (text: string, flags: AddFlags) => {
    const address = parseSshAddress(text);
    if (address === undefined) throw new CliError('usage', `Invalid address "${text}". Expected ${SSH_ADDRESS_FORM}.`);
    const [{ createCluster, joinCluster }, { Machine }, { Packages }] = await Promise.all([
      import('../../machines/add.ts'),
      import('../../machines/machine.ts'),
      import('../../machines/packages.ts'),
    ]);
    const options = {
      ...readSteps(flags, terminal),
      role: new FlagReader({ role: flags.role }, 'update').choice('role', ['manager', 'worker'] as const),
      advertiseAddress: flags.advertiseAddr,
      packages: flags.package === undefined ? undefined : await Packages.read(flags.package),
    };
    const store = new ContextStore(terminal.environment);
    const endpoint = existingCluster(command, flags, store, terminal);
    const machine = new Machine(address, (line) => options.progress.note(line));
    try {
      if (endpoint !== undefined) return await joinCluster(machine, endpoint, options);
      await createCluster(machine, { name: flags.newCluster ?? FIRST_CONTEXT, store }, options);
    } finally {
      machine.close();
    }
    const overriding = ['SKEP_HOST', 'SKEP_CONTEXT'].find((variable) => terminal.environment[variable]);
    if (overriding !== undefined) warn(terminal, `${overriding} is set, and overrides the current context.`);
  });
}

/** Undefined only if the user asks for a new cluster, or has no trace of another. Whether it answers plays no part. */
function existingCluster(
  command: Command,
  { newCluster }: AddFlags,
  store: ContextStore,
  terminal: Terminal,
): ManagerEndpoint | undefined {
  if (newCluster !== undefined) {
    const { host, context } = command.optsWithGlobals<{ readonly host?: string; readonly context?: string }>();
    if ((host ?? context) === undefined) return undefined;
    throw new CliError('usage', '--new-cluster creates a cluster, and --host and --context choose one. Leave one out.');
  }
  const chosen = chosenEndpoint(command, terminal);
  if (chosen !== undefined) return chosen;
  if (existsSync(IDENTITY_FILE)) return { address: `unix://${MANAGER_SOCKET}` };
  const names = store.names().filter((name) => name !== FIRST_CONTEXT || store.read(name).clusterId !== '');
  const mayBeNode = existsSync(path.dirname(IDENTITY_FILE)) && process.getuid?.() !== 0;
  if (names.length === 0 && !mayBeNode) return undefined;
  const choice = names.length > 0 ? `Choose one with --context (${names.join(', ')})` : "Use sudo for this machine's";
  const remedy = `${choice}, or pass --new-cluster NAME to create another or to save the one that the machine manages.`;
  throw new CliError('usage', `No context is current, so it is not clear which cluster is meant. ${remedy}`);
}
