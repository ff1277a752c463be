import { buildProgram } from '@skep/swarmctl/program';
import type { Command, Option } from 'commander';
import { anchor, block, code, page, prose, table } from './markdown.ts';

type Terminal = Parameters<typeof buildProgram>[1];

/** Every command and flag of swarmctl, from its command tree. */
export async function swarmctlPage(): Promise<string> {
  // "help" is not in the table of lazily loaded commands, so all of them are loaded.
  const program = await buildProgram(['help'], unusedTerminal());
  return page('swarmctl', 'clients/swarmctl', [
    'Every command also accepts `-h` or `--help`. To learn the basics, see [Getting started](../getting-started.md).',
    ...describe(program),
  ]);
}

function describe(command: Command): readonly string[] {
  const name = fullName(command);
  const depth = name.split(' ').length;
  const aliases = command.aliases().map(code).join(', ');
  const helper = command.createHelp();
  const parameters = command.registeredArguments.filter((argument) => argument.description !== '');
  return [
    depth === 1 ? '' : `${'#'.repeat(depth)} ${name}`,
    prose(command.description()),
    block(`${name} ${command.usage()}`),
    aliases === '' ? '' : `Aliases: ${aliases}`,
    table(
      ['Argument', 'Description'],
      parameters.map((argument) => [code(argument.name()), prose(helper.argumentDescription(argument))]),
    ),
    table(
      ['Option', 'Description'],
      command.options.map((option: Option) => [code(option.flags), prose(helper.optionDescription(option))]),
    ),
    table(
      ['Command', 'Description'],
      command.commands.map((child) => [
        `[${code(child.name())}](#${anchor(fullName(child))})`,
        prose(helper.subcommandDescription(child)),
      ]),
    ),
    notesOf(command),
    ...command.commands.flatMap(describe),
  ];
}

function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;
}

/** The examples and notes that a command appends to its help. Commander offers them only as output. */
function notesOf(command: Command): string {
  let output = '';
  command.configureOutput({ writeOut: (text) => (output += text) }).outputHelp();
  const notes = output.replace(command.helpInformation(), '');
  return notes.trim() === '' ? '' : block(notes);
}

/** No command runs, so only the properties that shape the help are read. */
function unusedTerminal(): Terminal {
  const refuse = (): never => {
    throw new Error('A command used the terminal while the reference was generated.');
  };
  const sink = { write: refuse, writeRaw: refuse, isTty: false, columns: 120 };
  return {
    out: sink,
    err: sink,
    environment: {},
    now: refuse,
    readInputBytes: refuse,
    ask: refuse,
    raw: refuse,
    interruptible: refuse,
  };
}
