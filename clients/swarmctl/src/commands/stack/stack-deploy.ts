import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StackRevision } from '@skep/contracts';
import { type DeployOptions, deployStack } from '@skep/deploy';
import type { Command } from 'commander';
import { CliError, isFailedCall, toCliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { READ } from '../../client/listing.ts';
import { addImageFlags } from '../../registry/image-flags.ts';
import { addProgressFlags } from '../../spec/service-flags.ts';
import { NotConverged } from '../../wait/not-converged.ts';
import { lastingFailure, waitForRelease } from '../../wait/release.ts';
import { type ProgressFlags, readProgressFlags, type WaitOptions } from '../../wait/wait.ts';
import { printStep, rethrowProblems, waitForApplied } from '../apply/deploy-shell.ts';
import { backUpBeforeRelease } from './release-backup.ts';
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
import { adviseOnData, busyNotice, DATA_NOTE, describeTarget } from './stack-rollback.ts';
import { printUrls } from './stack-urls.ts';

const EXAMPLES = `
Services are named STACK_NAME and reach each other by NAME. Networks, volumes, secrets and configs get the same prefix
unless they are external or set their own name. Variables such as \${TAG:-latest} come from the environment and .env.
Redeploying changes only what differs. A service without deploy.replicas keeps its current number of replicas.
A secret or config whose content has changed gets a new version, and its services are updated.
From another machine, mounted files of the project are sent, and its writable folders become pinned volumes.
A deploy that changes something is a revision in "stack history". It waits for another deploy of the stack to end.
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
  ProgressFlags & { readonly backup?: boolean; readonly rollbackOnFailure?: boolean; readonly message?: string };

interface Deploy {
  readonly input: StackInput;
  readonly flags: DeployFlags;
  readonly waiting: WaitOptions;
  readonly warnings: RepeatedWarnings;
}

/** What the leader said last about the deploy. */
interface Outcome {
  readonly newest?: StackRevision;
  readonly fallbackNumber?: number;
  /** Set instead of those two if the deploy has left no revision: an earlier one whose 5xx answers continue. */
  readonly failed?: StackRevision;
  /** Set if the deploy has taken a backup. */
  readonly backupId?: string;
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
    );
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
  const outcome: Outcome = {};
  const wait: DeployOptions['wait'] = (applied, release) =>
    waitForApplied(connection, applied, waiting, terminal, release);
  const revision = revisionOptionsOf(connection, input, waiting, terminal);
  const backUp = async (): Promise<void> => {
    const release = { stack: input.stack, deployToken: revision.token, quiet: waiting.quiet };
    Object.assign(outcome, { backupId: await backUpBeforeRelease(connection, release, terminal) });
  };
  await deployStack(connection.control, request, {
    onStep: (step) => {
      printStep(terminal)(step);
      if (step.kind === 'summary') warnings.printCount();
    },
    onStandingWarning: (message) => warnings.warn(message, message),
    ...(waiting.detach ? {} : { wait }),
    ...(flags.backup === true && { beforeChange: backUp }),
    revision: {
      ...revision,
      file: request.file,
      origin,
      warningDigests: () => [...warnings.digests],
      rollbackOnFailure: flags.rollbackOnFailure === true,
      onRevision: (newest, fallbackNumber) => Object.assign(outcome, { newest, fallbackNumber }),
      onLastingFailure: (failed) => Object.assign(outcome, { failed }),
    },
  })
    .catch(rethrowProblems('deploy'))
    .catch(async (error: unknown) => {
      if (!(error instanceof CliError || isFailedCall(error))) throw error;
      const { code, message } = toCliError(error);
      const wayBack = await goBack(connection, { ...outcome, message }, waiting, terminal);
      if (wayBack === undefined) throw error;
      throw new CliError(code, `${message}\n${wayBack}`, { cause: error });
    });
  if (outcome.failed !== undefined && !waiting.detach) throw lastingFailure(outcome.failed);
  const late = outcome.newest === undefined || waiting.detach ? [] : ((await request.findLateConflicts?.()) ?? []);
  if (late.length > 0) {
    const result = `The rest of ${input.stack} was deployed as revision ${outcome.newest?.number}.`;
    throw new CliError('not-converged', [...late.map(({ message }) => escapeLine(message)), result].join('\n'));
  }
  if (outcome.newest !== undefined && !waiting.quiet) {
    const release = `${input.stack} as revision ${outcome.newest.number}.`;
    const result = `For the result, see "swarmctl stack history ${input.stack}".`;
    printLine(terminal.err, waiting.detach ? `Deploying ${release} ${result}` : `Deployed ${release}`);
  }
  await printUrls(connection, input.stack, waiting, terminal);
}

/** What every deploy of a file tells its stack's history. */
export function revisionOptionsOf(
  { stacks }: Connection,
  { variables }: StackInput,
  waiting: WaitOptions,
  terminal: Terminal,
): DeployOptions['revision'] {
  return {
    ...{ stacks, variables, token: randomUUID(), rollbackOnFailure: false, timeoutMs: waiting.stallMs },
    sleep: (durationMs, signal) => sleep(durationMs, undefined, { signal }).catch(() => undefined),
    onBusy: busyNotice(terminal),
  };
}

/** The digests of the warnings that earlier deploys showed. Empty on any error, which the deploy's own calls report. */
async function readKnownWarnings({ stacks }: Connection, stack: string): Promise<readonly string[]> {
  const listed = await stacks.listRevisions({ stack, withWarnings: true }, READ).catch(() => undefined);
  return listed?.warnings?.items ?? [];
}

/** Follows the rollback of a failed deploy. Returns what became of it, or else the command that would go back. */
async function goBack(
  connection: Connection,
  { newest, fallbackNumber, backupId, message }: Outcome & { readonly message: string },
  waiting: WaitOptions,
  terminal: Terminal,
): Promise<string | undefined> {
  if (newest === undefined) return undefined;
  const { stack } = newest;
  const number = newest.cause === 'rollback' ? newest.number - 1 : newest.number;
  const readPair = async (): Promise<readonly (StackRevision | undefined)[]> => {
    const { revisions } = await connection.stacks.listRevisions({ stack }, READ).catch(() => ({ revisions: [newest] }));
    return [number, number + 1].map((wanted) => revisions.find((one) => one.number === wanted));
  };
  const [own, next] = await readPair();
  // A deploy that fails before it changes a service leaves no revision, and `own` is then an earlier one.
  const hasBackup = backupId !== undefined && own?.backupId === backupId;
  const dataAdvice = hasBackup ? [adviseOnData(backupId, stack)] : [];
  if (next?.cause === 'rollback' && next.user === '') {
    const target = describeTarget(next);
    if (!waiting.quiet) printLine(terminal.err, `The deploy failed. Rolling back to ${target}.`);
    const result = await waitForRelease(connection, next, { ...waiting, detach: false }, terminal).then(
      () => `Stack ${stack} was rolled back to ${target}. ${DATA_NOTE}`,
      (error: Error) =>
        error instanceof NotConverged && error.verdict === 'superseded'
          ? error.message
          : `The rollback to ${target} has not converged either.\n${error.message}`,
    );
    // The rollback adds to the deploy's error what has become of its jobs and migrations.
    const sentences = escapeLine((await readPair())[0]?.error ?? '').split(/(?<=\.) /);
    return [...sentences.filter((one) => !message.includes(one)), result, ...dataAdvice].join('\n');
  }
  const see = `See "swarmctl stack history ${stack}".`;
  if (own === undefined) return undefined;
  if (next !== undefined || (own.state !== 'failed' && own.state !== 'converging')) return see;
  if (fallbackNumber === undefined) {
    const stays = `The stack stays as deployed. See "swarmctl stack ps ${stack}".`;
    if (!hasBackup) return stays;
    // There is no revision that --with-data could return to.
    const restore = `swarmctl stack restore --data-only --backup ${backupId} ${stack}`;
    return `${stays}\nTo get the former data back, run "${restore}".`;
  }
  const codeAdvice =
    own.watch?.rollbackOnFailure === true
      ? `If the deploy fails, the cluster rolls it back. ${see}`
      : await adviseOnCode(connection, stack, fallbackNumber);
  return [codeAdvice, ...dataAdvice].join('\n');
}

/** Names the rollback command, unless the services' own update settings have already rolled everything back. */
async function adviseOnCode({ stacks }: Connection, stack: string, number: number): Promise<string> {
  const left = await stacks.getRevisionChanges({ stack, number, asRollback: true }, READ).catch(() => undefined);
  if (left?.known === true && left.services.length === 0)
    return `The services of ${stack} are as in revision ${number} again. ${DATA_NOTE}`;
  return `To go back to revision ${number}, run "swarmctl stack rollback ${stack}".`;
}
