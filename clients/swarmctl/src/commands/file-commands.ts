import { parsePair, present } from '@skep/compose/values';
import { readFile } from 'node:fs/promises';
import { describeProblems, type FileKind, validateConfigSpec, validateSecretSpec } from '@skep/objects';
import type { Command } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import { withFreshRead, type FileMethods, fileMethods } from '@skep/deploy/control';
import { forEachObject } from '../cli/each-object.ts';
import { type Connection, withConnection } from '../client/connection.ts';
import { addHostFlag, addressFor } from '../client/host-flag.ts';
import { addInspectFlags, type InspectFlags, printInspection } from '../output/formatting/inspection.ts';
import { describeAge } from '../output/formatting/age.ts';
import { describeFile } from '../output/services/file-description.ts';
import { checkListFormat, type ListFlags, printListing, shortId } from '../output/formatting/format.ts';
import { addListFlags, ANNOTATED_FILTERS, readFilters, sortAnnotated } from '../output/formatting/selection.ts';
import { accept } from '../spec/flag-reader.ts';
import { changeMap, unmatchedLabels } from '../spec/list-change.ts';
import { repeatable } from '../spec/service-flags.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import { warn } from '../cli/warning.ts';

// `swarmctl secret …` and `swarmctl config …`: the same commands for two kinds of objects.

export function addFileCommands(parent: Command, terminal: Terminal, kind: FileKind): void {
  const context: Context = {
    terminal,
    kind,
    withMethods: (command, work) =>
      withConnection(addressFor(command, terminal), ({ control }) => work(fileMethods(control, kind), control)),
  };
  for (const add of [addCreate, addLs, addInspect, addUpdate, addRm]) addHostFlag(add(parent, context));
}

interface Context {
  readonly terminal: Terminal;
  readonly kind: FileKind;
  readonly withMethods: (
    command: Command,
    work: (methods: FileMethods, control: Connection['control']) => Promise<void>,
  ) => Promise<void>;
}

interface CreateFlags {
  readonly label?: readonly string[];
  readonly templateDriver?: string;
}

function addCreate(parent: Command, { terminal, kind, withMethods }: Context): Command {
  const command = parent
    .command('create')
    .description(`Create a ${kind} from a file or stdin and print its ID`)
    .argument('<name>', `Name of the ${kind}`)
    .argument('[file]', 'File to read, or - for stdin (default: stdin)')
    .addOption(repeatable('-l, --label <NAME=VALUE>', `Set a label on the ${kind}`))
    .option(
      '--template-driver <driver>',
      'Template driver: golang expands {{.Task.Slot}} and similar fields for each task',
    )
    .addHelpText('after', EXAMPLES[kind]);
  return command.action(async (name: string, file: string | undefined, flags: CreateFlags) => {
    const labels = changeMap({}, parsePairs('label', flags.label), []);
    const spec = {
      annotations: { name, labels },
      data: await readData(file, terminal),
      ...present('templateDriver', flags.templateDriver),
    };
    const problems = kind === 'secret' ? validateSecretSpec(spec) : validateConfigSpec(spec);
    if (problems.length > 0) {
      throw new CliError('usage', `Cannot create the ${kind}: ${describeProblems(problems)}`);
    }
    await withMethods(command, async (methods) => printLine(terminal.out, (await methods.create(spec)).id));
  });
}

/** The content of a file or of stdin, in Base64. */
export async function readData(path: string | undefined, terminal: Terminal): Promise<string> {
  if (path === undefined || path === '-') return Buffer.from(await terminal.readInputBytes()).toString('base64');
  try {
    return await readFile(path, 'base64');
  } catch (error) {
    throw new CliError('usage', `Cannot read "${path}": ${(error as Error).message}. Specify a readable file.`);
  }
}

function addLs(parent: Command, { terminal, kind, withMethods }: Context): Command {
  const command = parent.command('ls').alias('list').description(`List ${kind}s`);
  addListFlags(command, ANNOTATED_FILTERS);
  return command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, ANNOTATED_FILTERS);
    await withMethods(command, async (methods) => {
      const files = sortAnnotated((await methods.list()).filter(isSelected));
      const nowMs = terminal.now();
      printListing(terminal.out, flags, {
        header: ['ID', 'NAME', 'CREATED', 'UPDATED'],
        rows: files.map(({ id, meta, spec }) => [
          shortId(id),
          spec.annotations.name,
          describeAge(meta.createdAtMs, nowMs),
          describeAge(meta.updatedAtMs, nowMs),
        ]),
        objects: files,
        ids: files.map(({ id }) => id),
      });
    });
  });
}

function addInspect(parent: Command, { terminal, kind, withMethods }: Context): Command {
  const content = kind === 'secret' ? 'without' : 'with';
  const command = parent
    .command('inspect')
    .description(`Show details of ${kind}s, ${content} their content, and the services that use them`)
    .argument(`<${kind}...>`, 'Names or IDs');
  addInspectFlags(command);
  return command.action(async (references: readonly string[], flags: InspectFlags) => {
    await withMethods(command, async (methods, control) => {
      const found = await Promise.all(references.map((reference) => methods.get(reference)));
      await printInspection(
        terminal.out,
        flags,
        {
          objects: found.map(({ file, services }) => ({ ...file, services })),
          pretty: () => found.map(({ file, services }) => describeFile(file, services, terminal.now())),
        },
        control,
      );
    });
  });
}

interface UpdateFlags {
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
}

function addUpdate(parent: Command, { terminal, kind, withMethods }: Context): Command {
  const command = parent
    .command('update')
    .description(`Update the labels of a ${kind}`)
    .argument(`<${kind}>`, 'Name or ID')
    .addOption(repeatable('--label-add <NAME=VALUE>', 'Add or update a label'))
    .addOption(repeatable('--label-rm <NAME>', 'Remove a label'));
  return command.action(async (reference: string, flags: UpdateFlags) => {
    const added = parsePairs('label-add', flags.labelAdd);
    await withMethods(command, async (methods) => {
      await withFreshRead(async () => {
        const { id, meta, spec } = (await methods.get(reference)).file;
        const labels = changeMap(spec.annotations.labels, added, flags.labelRm ?? []);
        await methods.update(id, meta.versionIndex, { annotations: { ...spec.annotations, labels }, data: '' });
        warn(terminal, ...unmatchedLabels(spec.annotations.labels, flags.labelRm ?? [], `${kind} ${reference}`));
      });
      printLine(terminal.out, reference);
    });
  });
}

function addRm(parent: Command, { terminal, kind, withMethods }: Context): Command {
  const command = parent
    .command('rm')
    .alias('remove')
    .description(`Remove ${kind}s that no service uses`)
    .argument(`<${kind}...>`, 'Names or IDs');
  return command.action(async (references: readonly string[]) => {
    await withMethods(command, async (methods) => {
      await forEachObject(references, async (reference) => {
        await methods.remove(reference);
        printLine(terminal.out, reference);
      });
    });
  });
}

function parsePairs(flag: string, texts: readonly string[] = []): readonly (readonly [string, string])[] {
  return texts.map((text) => accept(flag, text, parsePair(text)));
}

const EXAMPLES: Readonly<Record<FileKind, string>> = {
  secret: `
Examples:
  swarmctl secret create db-password password.txt
  openssl rand -base64 32 | swarmctl secret create session-key
  swarmctl service create --name api --secret db-password api:7       at /run/secrets/db-password
  swarmctl service update --secret-add source=db-password-2,target=db-password api`,
  config: `
Examples:
  swarmctl config create nginx.conf ./nginx.conf
  swarmctl service create --name web --config source=nginx.conf,target=/etc/nginx/nginx.conf nginx:1.27`,
};
