import { mustExist } from '@skep/base';
import type { User, UserRole, UserSpec } from '@skep/contracts';
import { READ, withFreshRead } from '@skep/deploy/control';
import { type Command, Option } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { forEachObject } from '../../cli/each-object.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { describeAge, describeComing } from '../../output/formatting/age.ts';
import { checkListFormat, type ListFlags, printListing, shortId } from '../../output/formatting/format.ts';
import { addListFlags, beginsWith, readFilters, sortAnnotated } from '../../output/formatting/selection.ts';
import { accept } from '../../spec/flag-reader.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { parseExpiry } from '../../spec/since.ts';
import { type BundleFlags, writeBundle } from './bundle-output.ts';

interface CreateFlags extends BundleFlags {
  readonly role: UserRole;
  readonly stack?: readonly string[];
  readonly expires?: string;
}

interface UpdateFlags extends Partial<BundleFlags> {
  readonly role?: UserRole;
  readonly stackAdd?: readonly string[];
  readonly stackRm?: readonly string[];
  readonly allStacks?: boolean;
  readonly expires?: string;
}

const EXPIRES = 'When the user expires: a duration such as 90d or 12h, a date, or never';
const DOCKER_ADDRESS = "Docker API address in the bundle (default: the leader's address, port 2376)";

const CREATE_HELP = `
Roles:
  viewer    Reads state and logs, without tokens, keys or environment values
  operator  Also deploys, scales and execs, but nothing that amounts to root on a node
  admin     May do everything, including managing nodes, users and keys

Examples:
  swarmctl user create ci --role operator --stack shop --expires 90d --output ci.tar
  swarmctl context import prod ci.tar      on the user's machine
  docker context import prod ci.tar        the same file, for the docker CLI`;

const FILTERS = {
  name: ({ spec }: User, given: string): boolean => beginsWith(spec.annotations.name, given),
  role: ({ spec }: User, given: string): boolean => spec.role === given,
};

/** `swarmctl user …` */
export function addUser(program: Command, terminal: Terminal): void {
  const parent = program.command('user').description('Manage users and their roles');
  for (const add of [addCreate, addLs, addUpdate, addRm]) addHostFlag(add(parent, terminal));
}

function roleOption(): Option {
  return new Option('--role <role>', 'Role of the user').choices(['viewer', 'operator', 'admin']);
}

function addCreate(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('create')
    .description('Create a user and write its credentials bundle')
    .argument('<name>', 'Name of the user')
    .addOption(roleOption().makeOptionMandatory())
    .addOption(repeatable('--stack <stack>', 'Limit a viewer or operator to this stack'))
    .option('--expires <when>', `${EXPIRES} (default: never)`)
    .requiredOption('-o, --output <file>', 'New file for the bundle, or - for stdout')
    .option('--docker-address <host:port>', DOCKER_ADDRESS)
    .addHelpText('after', CREATE_HELP);
  return command.action(async (name: string, flags: CreateFlags) => {
    const stacks = [...new Set(flags.stack)];
    const spec = { annotations: { name, labels: {} }, role: flags.role, stacks, ...expiryOf(flags.expires, terminal) };
    await withConnection(addressFor(command, terminal), ({ users }) =>
      writeBundle(flags, terminal, (publicKey) => users.createUser({ spec, publicKey }, READ)),
    );
    reportBundle(name, flags.output, terminal);
  });
}

function addLs(parent: Command, terminal: Terminal): Command {
  const command = parent.command('ls').alias('list').description('List users');
  addListFlags(command, FILTERS);
  return command.action(async (flags: ListFlags) => {
    checkListFormat(flags);
    const isSelected = readFilters(flags, FILTERS);
    const all = await withConnection(addressFor(command, terminal), ({ users }) => users.listUsers({}, READ));
    const users = sortAnnotated(all.users.filter(isSelected));
    const nowMs = terminal.now();
    printListing(terminal.out, flags, {
      header: ['ID', 'NAME', 'ROLE', 'STACKS', 'EXPIRES', 'CREATED'],
      rows: users.map(({ id, meta, spec }) => [
        shortId(id),
        spec.annotations.name,
        spec.role,
        spec.stacks.join(', ') || '(all)',
        describeExpiry(spec, nowMs),
        describeAge(meta.createdAtMs, nowMs),
      ]),
      objects: users,
      ids: users.map(({ id }) => id),
    });
  });
}

function addUpdate(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('update')
    .description("Change a user's role, stacks or expiry, or replace its bundle")
    .argument('<user>', 'Name or ID')
    .addOption(roleOption())
    .addOption(repeatable('--stack-add <stack>', 'Add a stack; a user without stacks becomes limited to it'))
    .addOption(repeatable('--stack-rm <stack>', 'Remove a stack'))
    .addOption(new Option('--all-stacks', 'Remove the limit to stacks').conflicts(['stackAdd', 'stackRm']))
    .option('--expires <when>', EXPIRES)
    .option('-o, --output <file>', 'Write a new bundle to this file or - for stdout, and revoke the old one')
    .option('--docker-address <host:port>', DOCKER_ADDRESS);
  return command.action(async (reference: string, flags: UpdateFlags) => {
    const { output } = flags;
    refuseEmptyUpdate(flags);
    const expiry = flags.expires === undefined ? undefined : expiryOf(flags.expires, terminal);
    await withConnection(addressFor(command, terminal), async ({ users }) => {
      const update = (key: { readonly publicKey?: string }): ReturnType<Connection['users']['updateUser']> =>
        withFreshRead(async () => {
          const { id, meta, spec } = await findUser(users, reference);
          const { annotations, role, expiresAtMs } = spec;
          const kept = expiresAtMs === undefined ? {} : { expiresAtMs };
          const changed = { annotations, role: flags.role ?? role, stacks: stacksOf(spec, flags), ...(expiry ?? kept) };
          return users.updateUser({ userId: id, versionIndex: meta.versionIndex, spec: changed, ...key }, READ);
        });
      if (output === undefined) return void (await update({}));
      await writeBundle({ ...flags, output }, terminal, async (publicKey) => {
        const { user, credentials } = await update({ publicKey });
        return { user, credentials: mustExist(credentials, 'the credentials for a new key') };
      });
    });
    if (output === undefined) printLine(terminal.out, reference);
    else reportBundle(reference, output, terminal);
  });
}

function addRm(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('rm')
    .alias('remove')
    .description('Remove users, revoke their bundles and end their open streams')
    .argument('<user...>', 'Names or IDs');
  return command.action(async (references: readonly string[]) => {
    await withConnection(addressFor(command, terminal), async ({ users }) => {
      await forEachObject(references, async (reference) => {
        await users.removeUser({ reference }, READ);
        printLine(terminal.out, reference);
      });
    });
  });
}

function refuseEmptyUpdate({ role, stackAdd, stackRm, allStacks, expires, output, dockerAddress }: UpdateFlags): void {
  if (dockerAddress !== undefined && output === undefined) {
    throw new CliError('usage', '--docker-address applies to a new bundle. Specify --output too.');
  }
  if ([role, stackAdd, stackRm, allStacks, expires, output].flat().some((flag) => flag !== undefined)) return;
  throw new CliError('usage', 'Nothing to change. Specify --role, a stack flag, --expires or --output.');
}

/** An empty list means all stacks, so removing the last one would widen the user's rights. */
function stacksOf({ annotations, stacks }: UserSpec, flags: UpdateFlags): readonly string[] {
  const { stackAdd = [], stackRm = [] } = flags;
  if (flags.allStacks === true) return [];
  const absent = stackRm.find((stack) => !stacks.includes(stack));
  if (absent !== undefined) {
    throw new CliError('failed', `${annotations.name} has no stack "${absent}" to remove. See "swarmctl user ls".`);
  }
  const result = [...new Set([...stacks.filter((stack) => !stackRm.includes(stack)), ...stackAdd])];
  if (result.length > 0 || stackRm.length === 0) return result;
  const problem = `Without its last stack, ${annotations.name} would have access to all stacks.`;
  throw new CliError('failed', `${problem} Specify --all-stacks for that, or remove the user.`);
}

async function findUser(client: Connection['users'], reference: string): Promise<User> {
  const { users } = await client.listUsers({}, READ);
  const named = users.find(({ spec }) => spec.annotations.name.toLowerCase() === reference.toLowerCase());
  const [found, rival] =
    named === undefined ? users.filter(({ id }) => reference !== '' && id.startsWith(reference)) : [named];
  if (found !== undefined && rival === undefined) return found;
  throw new CliError('failed', `There is no user "${reference}". See "swarmctl user ls".`);
}

function expiryOf(text: string | undefined, terminal: Terminal): Pick<UserSpec, 'expiresAtMs'> {
  const expiresAtMs = text === undefined ? undefined : accept('expires', text, parseExpiry(text, terminal.now()));
  return expiresAtMs === undefined ? {} : { expiresAtMs };
}

function describeExpiry({ expiresAtMs }: UserSpec, nowMs: number): string {
  if (expiresAtMs === undefined) return 'never';
  return expiresAtMs > nowMs ? describeComing(expiresAtMs, nowMs) : `expired ${describeAge(expiresAtMs, nowMs)}`;
}

function reportBundle(name: string, output: string, terminal: Terminal): void {
  if (output === '-') return;
  printLine(terminal.out, name);
  printLine(terminal.err, `Wrote ${output}. It contains a private key, so send it to its user securely.`);
}
