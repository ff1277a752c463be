import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Operation } from '@skep/contracts';
import { type DeployOptions, deployStack, type SubmittedDeploy } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { listServices, READ } from '../../client/listing.ts';
import { failedPathLines } from '../../output/services/failed-paths.ts';
import { addImageFlags } from '../../registry/image-flags.ts';
import { addProgressFlags, restoreOnFailureOption } from '../../spec/service-flags.ts';
import { NotConverged } from '../../wait/not-converged.ts';
import { announceRepeated, busyNotice, type FollowOptions, followStackOperation } from '../../wait/stack-operation.ts';
import { type ProgressFlags, readProgressFlags, type WaitOptions } from '../../wait/wait.ts';
import { printStep, rethrowProblems, waitForApplied } from '../apply/deploy-shell.ts';
import { RepeatedWarnings } from './repeated-warnings.ts';
import {
  addComposeFlags,
  addMountFlags,
  type ComposeFlags,
  readStack,
  STACK_ARGUMENT,
  type StackInput,
} from './stack-input.ts';
import { readOrigin } from './stack-origin.ts';
import { type RequestFlags, toStackRequest } from './stack-request.ts';
import { printUrls } from './stack-urls.ts';

const EXAMPLES = `
Services are named STACK_NAME and reach each other by NAME. Networks, volumes, secrets and configs get the same prefix
unless they are external or set their own name. Variables such as \${TAG:-latest} come from the environment and .env.
Redeploying changes only what differs. A service without deploy.replicas keeps its current number of replicas.
A secret or config whose content has changed gets a new version, and its services are updated.
From another machine, mounted files of the project are sent, and its writable folders become pinned volumes.
A deploy that changes something is a revision in "stack history". It waits for the stack's operation in progress.
The leader goes on if you press Ctrl-C. Repeat the command to follow the deploy, or end it with "stack cancel".
The two flags for a failure override the file's x-release.
--backup is awaited even with --detach. A deploy that changes nothing takes none. See "stack rollback --with-data".
Warnings that an earlier revision had are only counted. "stack plan" lists them.
A deploy that succeeds ends with the stack's URLs and published ports, unless you give --quiet or --detach.

Examples:
  swarmctl stack deploy --build --rollback-on-failure
  swarmctl stack deploy --build --backup
  swarmctl stack deploy -c compose.yml -c production.yml --build shop
  TAG=1.8 swarmctl stack deploy -c compose.yml --prune --with-registry-auth shop`;

type DeployFlags = ComposeFlags &
  RequestFlags &
  ProgressFlags & {
    readonly backup?: boolean;
    readonly rollbackOnFailure?: boolean;
    readonly restoreOnFailure?: boolean;
    readonly message?: string;
  };

interface Deploy {
  readonly input: StackInput;
  readonly flags: DeployFlags;
  readonly waiting: WaitOptions;
  readonly warnings: RepeatedWarnings;
}

/** `swarmctl stack deploy` */
export function addStackDeploy(parent: Command, terminal: Terminal): void {
  const command = parent
    .command('deploy')
    .alias('up')
    .description('Deploy or update a stack from Compose files and wait for it to converge')
    .argument('[stack]', STACK_ARGUMENT);
  addMountFlags(addComposeFlags(command))
    .option('--backup', "Back up the stack's volumes before the first change, and stop if that fails")
    .option('--build', 'Build the images of services that have "build" in the cluster')
    .option('-m, --message <text>', 'Note to record with the revision, beside the Git commit')
    .option('--prune', 'Remove services that are no longer in the file, once the deploy has succeeded')
    .option(
      '--rollback-on-failure',
      'Roll back the services that the deploy changed if it fails, also if this command has ended; ' +
        'not for 5xx answers that began earlier',
    )
    .addOption(restoreOnFailureOption().conflicts('rollbackOnFailure'));
  addProgressFlags(command);
  addImageFlags(command);
  addHostFlag(command);
  command.addHelpText('after', EXAMPLES);
  command.action(async (stack: string | undefined, flags: DeployFlags) => {
    const waiting = readProgressFlags(flags);
    const warnings = new RepeatedWarnings(terminal);
    try {
      const input = await readStack(stack, flags, terminal, 'deploy', warnings.warn);
      await withConnection(addressFor(command, terminal), (connection) =>
        deploy(connection, { input, flags, waiting, warnings }, terminal),
      );
    } finally {
      // Warnings that are still held back are printed, because they may explain why the deploy ended early.
      warnings.printAllBut([]);
    }
  });
}

async function deploy(
  connection: Connection,
  { input, flags, waiting, warnings }: Deploy,
  terminal: Terminal,
): Promise<void> {
  const sources = { address: connection.address, folder: input.folders.project, message: flags.message };
  const origin = await readOrigin(sources, terminal);
  // Not awaited: warnings that an earlier deploy may have shown are held back until this answer comes.
  void readKnownWarnings(connection, input.stack).then((digests) => warnings.printAllBut(digests));
  const request = await toStackRequest(connection, input, flags, terminal);
  const onStep = printStep(terminal);
  const submitted = await deployStack(connection.control, request, {
    ...deployOptionsOf(connection, input, waiting, terminal),
    onStep: (step) => {
      onStep(step);
      if (step.kind === 'summary') warnings.printCount();
    },
    onStandingWarning: (message) => warnings.warn(message, message),
    warningDigests: () => [...warnings.digests],
    file: request.file,
    origin,
    takesBackup: flags.backup === true,
    onFailure: flags.restoreOnFailure ? 'restore' : flags.rollbackOnFailure ? 'rollback' : undefined,
  }).catch(rethrowProblems('deploy'));
  const { stack } = input;
  if (flags.backup === true && submitted.operation.revision !== undefined && submitted.operation.takesBackup !== true)
    printLine(terminal.err, `Stack ${stack} has no data yet, so no backup is taken.`);
  const { revision, writes } = await awaitDeploy(connection, submitted, { ...waiting, stack }, terminal);
  if (!waiting.detach) await reportRetired(connection, stack, writes?.retiring ?? [], terminal);
  const late = revision === undefined || waiting.detach ? [] : ((await request.findLateConflicts?.()) ?? []);
  if (late.length > 0) {
    const result = `The rest of ${stack} was deployed as revision ${revision}.`;
    throw new CliError('not-converged', [...late.map(({ message }) => escapeLine(message)), result].join('\n'));
  }
  if (revision !== undefined && !waiting.quiet) {
    const release = `${stack} as revision ${revision}.`;
    const result = `For the result, see "swarmctl stack history ${stack}".`;
    printLine(terminal.err, waiting.detach ? `Deploying ${release} ${result}` : `Deployed ${release}`);
  }
  await printUrls(connection, stack, waiting, terminal);
}

/** The options that every deploy of a file has. */
export function deployOptionsOf(
  { stacks }: Connection,
  { variables }: StackInput,
  waiting: WaitOptions,
  terminal: Terminal,
): Omit<DeployOptions, 'onStep'> {
  return {
    stacks,
    variables,
    token: randomUUID(),
    timeoutMs: waiting.stallMs,
    isAwaited: !waiting.detach,
    sleep: (durationMs, signal) => sleep(durationMs, undefined, { signal }).catch(() => undefined),
    onBusy: busyNotice(terminal),
  };
}

/** Resolves with the deploy once it has succeeded, or with `detach` once it is written. Throws CliError otherwise. */
export async function awaitDeploy(
  connection: Connection,
  submitted: SubmittedDeploy,
  options: FollowOptions,
  terminal: Terminal,
): Promise<Operation> {
  const { stack, detach } = options;
  if (submitted.isRepeated) announceRepeated(stack, submitted.operation, terminal);
  const onWritten: FollowOptions['onWritten'] = (writes, { backupId }) => {
    if (backupId !== undefined) printLine(terminal.out, `backup ${backupId}: taken`);
    submitted.report(writes);
  };
  const following = { ...options, names: submitted.names, onWritten };
  const { operation, failure } = await followStackOperation(connection, submitted.operation, following, terminal).catch(
    (error: unknown) => submitted.detach().then(() => Promise.reject(error as Error)),
  );
  if (failure !== undefined) throw failure;
  if (operation.revision !== undefined || detach) return operation;
  // Without a revision the leader has nothing to judge, but the services and routes must still work.
  const applied = submitted.stored.map((service) => ({ service, action: 'unchanged' }) as const);
  const [{ revisions }] = await Promise.all([
    connection.stacks.listRevisions({ stack }, READ),
    waitForApplied(connection, applied, options, terminal),
  ]);
  const { number, error, failedPaths } = revisions[0] ?? {};
  if (failedPaths === undefined) return operation;
  const lines = [
    escapeLine(`Nothing has changed since revision ${number}, which failed. ${error}`),
    ...failedPathLines(failedPaths),
    `Deploy a fix, or run "swarmctl stack rollback ${stack}".`,
  ];
  throw new NotConverged(lines.join('\n'), 'failed');
}

/** Says what has become of the retiring services after the release has succeeded. A failed read cannot change that. */
async function reportRetired(
  { control }: Connection,
  stack: string,
  names: readonly string[],
  terminal: Terminal,
): Promise<void> {
  const listed = names.length === 0 ? undefined : await listServices(control, { stack }).catch(() => undefined);
  for (const name of listed === undefined ? [] : names) {
    if (listed?.some(({ service }) => service.retiring && service.spec.annotations.name === name))
      warn(terminal, `service ${name}: It runs until the canaries are promoted.`);
    else printLine(terminal.out, `${name}: removed`);
  }
}

/** The digests of the warnings that earlier deploys showed. Empty on any error, which the deploy's own calls report. */
async function readKnownWarnings({ stacks }: Connection, stack: string): Promise<readonly string[]> {
  const listed = await stacks.listRevisions({ stack, withWarnings: true }, READ).catch(() => undefined);
  return listed?.warnings?.items ?? [];
}
