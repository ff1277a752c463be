import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { MANAGER_SOCKET } from '../../client/connection.ts';
import { readSource } from '../../client/source-files.ts';
import { ContextStore, DEFAULT_CONTEXT } from '../../context/context-store.ts';
import { checkListFormat, LIST_FORMATS, type ListFlags, printListing } from '../../output/formatting/format.ts';

const HELP = `
A context holds a user's credentials and the addresses of a cluster's managers, or the SSH addresses that
"node add" has saved. A command uses --host or --context, else SKEP_HOST, else SKEP_CONTEXT, else the current context.
The context "default" is the local socket. Contexts are stored in $SKEP_CONFIG, which defaults to ~/.config/skep.

Examples:
  swarmctl context import prod ci.tar
  swarmctl --context prod service ls
  swarmctl context use prod`;

/** `swarmctl context …` */
export function addContext(program: Command, terminal: Terminal): void {
  const parent = program.command('context').description('Manage connections to clusters').addHelpText('after', HELP);
  for (const add of [addImport, addUse, addLs, addRm]) add(parent, terminal);
}

function addImport(parent: Command, terminal: Terminal): void {
  parent
    .command('import')
    .description('Create a context from a credentials bundle')
    .argument('<name>', 'Name of the context')
    .argument('<file>', 'Bundle written by "swarmctl user create", or - for stdin')
    .option('-f, --force', 'Replace a context of the same name')
    .action(async (name: string, file: string, { force }: { readonly force?: boolean }) => {
      const store = new ContextStore(terminal.environment);
      if (store.has(name) && force !== true) {
        throw new CliError('failed', `The context "${name}" already exists. Choose another name, or specify --force.`);
      }
      const source = await readSource(file, terminal, 'import');
      const { decodeBundle } = await import('../../context/bundle.ts');
      const context = decodeBundle(source.name, source.bytes);
      store.write(name, context);
      printLine(terminal.out, name);
      printLine(terminal.err, `Imported user ${context.user}. Run "swarmctl context use ${name}" to make it current.`);
    });
}

function addUse(parent: Command, terminal: Terminal): void {
  parent
    .command('use')
    .description('Set the current context')
    .argument('<name>', 'Name of a context, or "default" for the local socket')
    .action((name: string) => {
      new ContextStore(terminal.environment).use(name);
      printLine(terminal.out, name);
      const overriding = ['SKEP_HOST', 'SKEP_CONTEXT'].find((variable) => terminal.environment[variable]);
      if (overriding !== undefined) warn(terminal, `${overriding} is set, and overrides the current context.`);
    });
}

function addLs(parent: Command, terminal: Terminal): void {
  parent
    .command('ls')
    .alias('list')
    .description('List contexts')
    .option('--format <format>', LIST_FORMATS)
    .option('-q, --quiet', 'Only show names')
    .action((flags: ListFlags) => {
      checkListFormat(flags);
      const store = new ContextStore(terminal.environment);
      const current = terminal.environment['SKEP_CONTEXT'] || store.current();
      const local = { user: 'local', clusterId: '', managerAddresses: [`unix://${MANAGER_SOCKET}`] };
      const objects = [DEFAULT_CONTEXT, ...store.names()].map((name) => {
        const { user, clusterId, managerAddresses } = { ...local, ...(name !== DEFAULT_CONTEXT && store.read(name)) };
        return { name, current: name === current, user, clusterId, managerAddresses };
      });
      printListing(terminal.out, flags, {
        header: ['NAME', 'CURRENT', 'USER', 'MANAGERS'],
        rows: objects.map((one) => [one.name, one.current ? '*' : '', one.user, one.managerAddresses.join(', ')]),
        objects,
        ids: objects.map(({ name }) => name),
      });
    });
}

function addRm(parent: Command, terminal: Terminal): void {
  parent
    .command('rm')
    .alias('remove')
    .description('Remove contexts from this machine; their users stay valid')
    .argument('<name...>', 'Names of contexts')
    .action((names: readonly string[]) => {
      const store = new ContextStore(terminal.environment);
      for (const name of names) {
        const wasCurrent = store.current() === name;
        store.remove(name);
        printLine(terminal.out, name);
        if (wasCurrent) warn(terminal, `${name} was the current context. Commands now use the local socket.`);
      }
    });
}
