import { hash } from 'node:crypto';
import type {
  BeginDeployResponse,
  DeployWrites,
  GetOperationResponse,
  Operation,
  StackRevision,
} from '@skep/contracts';
import { authorOf, describeTarget, isOneOff } from '@skep/objects';
import { describePhase } from '@skep/orchestration';
import { CliError, failedWith } from '../cli/cli-error.ts';
import { escapeLine } from '../cli/escape.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';
import type { Connection } from '../client/connection.ts';
import { listServices, READ } from '../client/listing.ts';
import { OperationDisplay } from '../output/progress/operation-progress.ts';
import { failedPathLines } from '../output/services/failed-paths.ts';
import { describeSuspect, NotConverged } from './not-converged.ts';
import { poll } from './poll.ts';
import { waitForProxies } from './proxies.ts';
import { type Awaited, ServiceWatch } from './service-watch.ts';
import type { WaitOptions } from './wait.ts';

/** The least time that the client waits for an answer, so that it outlasts an election whatever the timeout is. */
const SILENCE_MS_MIN = 30_000;

export interface FollowOptions extends WaitOptions {
  readonly stack: string;
  /** The services to show. Default: all of the stack. */
  readonly names?: readonly string[];
  /** Called once, when a deploy has written its services. */
  readonly onWritten?: (writes: DeployWrites, operation: Operation) => void;
}

/** An operation as it has ended, or with `detach` as it is once its services are written. */
export interface Followed {
  readonly operation: Operation;
  readonly release: StackRevision | undefined;
  /** Set unless it has succeeded or still runs. */
  readonly failure?: CliError;
}

/** Shows a stack's operation until it has ended. Throws NotConverged at Ctrl-C, or if the leader stays silent. */
export async function followStackOperation(
  connection: Connection,
  started: Operation | Pick<Operation, 'id' | 'kind'>,
  options: FollowOptions,
  terminal: Terminal,
): Promise<Followed> {
  const { stack, detach, stallMs } = options;
  const display = new StackDisplay(connection, options, terminal);
  let evidence: readonly string[] | undefined;
  const look = async (answer: GetOperationResponse): Promise<Followed | undefined> => {
    const { operation, release, rollback } = answer;
    if (operation === undefined) throw new NotConverged(`Stack ${stack} was removed.`, 'superseded');
    // A rollback may remove the task whose log explains the failure.
    if (release?.state === 'failed') evidence ??= await evidenceOf(connection, release);
    await display.show(operation, answer);
    // The routes have opened with the verdict, and the user's next step may be to request them.
    if (operation.outcome === 'succeeded' && operation.onFailure === 'restore' && release !== undefined)
      await waitForProxies(connection, { stack, versionIndex: release.meta.versionIndex }, SILENCE_MS_MIN, terminal);
    const isWritten = operation.writes !== undefined || release?.state === 'converging';
    if (operation.outcome === 'succeeded' || (detach && isWritten)) return { operation, release };
    if (operation.phase !== 'ended') return undefined;
    const ofRollback = rollback?.state === 'failed' ? await evidenceOf(connection, rollback) : [];
    return { operation, release, failure: failureOf(stack, operation, release, [...(evidence ?? []), ...ofRollback]) };
  };
  // The answer to a submission may be all that a detached deploy needs, or one that has changed nothing.
  const isKnown = 'phase' in started && (detach || (started.phase === 'ended' && started.revision === undefined));
  const known = isKnown ? await look({ operation: started }) : undefined;
  if (known !== undefined) return known;
  return poll(terminal, stallMs && Math.max(stallMs, SILENCE_MS_MIN), async () =>
    look(await connection.stacks.getOperation({ stack, id: started.id }, READ)),
  ).catch((error: unknown) => {
    if (!(error instanceof NotConverged) || error.verdict !== 'progressing') throw error;
    throw new NotConverged(`${error.message}\n${describeOngoingOfStack(stack, started.kind)}`, error.verdict);
  });
}

export function describeOngoingOfStack(stack: string, kind: string): string {
  const choices = `Repeat the command to follow it, or end it with "swarmctl stack cancel ${stack}".`;
  return `The ${kind} of ${stack} goes on. ${choices}`;
}

/**
 * The running operation that an earlier run of this command has started, if there is one. Otherwise `command` goes
 * into the request that starts it. `choices` are what the user has asked for.
 */
export async function findRepeated(
  { stacks }: Connection,
  stack: string,
  choices: readonly unknown[],
  terminal: Terminal,
): Promise<GetOperationResponse & { readonly command: string }> {
  const command = hash('sha256', JSON.stringify(choices));
  const running = await stacks.getOperation({ stack, id: '' }, READ).catch((error: unknown) => {
    if (!failedWith(error, 'unimplemented')) throw error;
    throw new CliError('failed', 'A manager of this cluster runs an older Skep. Upgrade it, or use its own swarmctl.');
  });
  if (running.operation?.command !== command) return { command };
  announceRepeated(stack, running.operation, terminal);
  return { ...running, command };
}

export function announceRepeated(stack: string, { kind }: Operation, terminal: Terminal): void {
  printLine(terminal.err, `This ${kind} of ${stack} is already in progress. Following it.`);
}

/** Says once for each other operation, and each migration, that the command waits for it. */
export function busyNotice(
  terminal: Terminal,
): (busy: BeginDeployResponse & { readonly busyWith: StackRevision }) => void {
  let announced = '';
  return ({ busyWith, operation, migration }) => {
    const { stack, id, cause } = busyWith;
    const subject = migration ?? operation?.id ?? id;
    if (subject === announced) return;
    announced = subject;
    const user = operation?.revision === busyWith.number ? authorOf(busyWith) : (operation?.user ?? '');
    const notice =
      migration === undefined
        ? `Waiting for the ${operation?.kind ?? cause} of ${stack}${user === '' ? '' : ` by ${user}`} to end. ` +
          `If it hangs, run "swarmctl stack cancel ${stack}".`
        : `Waiting for ${migration}, which is changing data. If it hangs, run "swarmctl service rm ${migration}".`;
    printLine(terminal.err, notice);
  };
}

/** The cause, the end of a log, and then where that leaves the stack. */
function failureOf(
  stack: string,
  operation: Operation,
  release: StackRevision | undefined,
  evidence: readonly string[],
): CliError {
  const { outcome, summary, error } = operation;
  const unchanged = outcome === 'not-started' ? `No service of ${stack} was changed.` : '';
  const message = [escapeLine(error), ...evidence, escapeLine(summary), unchanged].filter(Boolean).join('\n');
  if (outcome === 'not-started' || release?.incomplete === true) return new CliError('failed', message);
  return new NotConverged(message, release?.state === 'failed' ? 'failed' : 'superseded');
}

async function evidenceOf(
  connection: Connection,
  { failedPaths, suspectTaskId }: StackRevision,
): Promise<readonly string[]> {
  return [...failedPathLines(failedPaths), ...(await describeSuspect(connection, suspectTaskId))];
}

/** Prints an operation's phases, the progress of its backup or restore, and that of its services. */
class StackDisplay {
  private readonly connection: Connection;
  private readonly options: FollowOptions;
  private readonly terminal: Terminal;
  private readonly part: OperationDisplay;
  private readonly said = new Set<string>();
  private services:
    | { readonly revisionId: string; readonly awaited: readonly Awaited[]; readonly watch: ServiceWatch }
    | undefined;

  constructor(connection: Connection, options: FollowOptions, terminal: Terminal) {
    this.connection = connection;
    this.options = options;
    this.terminal = terminal;
    this.part = new OperationDisplay(terminal);
  }

  async show(operation: Operation, { release, rollback, part }: GetOperationResponse): Promise<void> {
    const { stack, quiet, detach, onWritten } = this.options;
    const { kind, phase, writes } = operation;
    if (part?.operation.state === 'succeeded' && this.isNew(part.operation.id))
      for (const note of part.operation.notes) printLine(this.terminal.err, note);
    if (writes !== undefined && this.isNew('writes')) onWritten?.(writes, operation);
    // A plain deploy or rollback has one phase, for which the services' progress speaks.
    const hasPhases = kind === 'upgrade' || operation.takesBackup === true;
    if (!quiet && rollback?.watch && this.isNew('rollback'))
      printLine(this.terminal.err, `The ${kind} failed. Rolling back to ${describeTarget(rollback)}.`);
    else if (!quiet && hasPhases && phase !== 'ended' && phase !== 'rolling-back' && this.isNew(phase))
      printLine(this.terminal.err, `${stack}: ${describePhase({ ...operation, awaited: '' })}`);
    if (!quiet && part?.operation.state === 'running') return this.part.show(part);
    const revision = rollback ?? release;
    const isJudged = revision?.state === 'converging';
    if (!quiet && !isJudged && operation.awaited !== '' && this.isNew(operation.awaited))
      printLine(this.terminal.err, `${stack}: waiting for ${operation.awaited}`);
    // A quiet wait shows no progress, but must warn of a success that answers 5xx.
    if (!detach && (revision?.state === 'succeeded' || (isJudged && !quiet))) await this.showServices(revision);
  }

  private async showServices({ id: revisionId, cause, meta }: StackRevision): Promise<void> {
    const { connection, options, terminal } = this;
    if (this.services?.revisionId !== revisionId) {
      const names = cause === 'deploy' ? options.names?.map((name) => name.toLowerCase()) : undefined;
      const rankOf = ({ service }: Awaited): number => names?.indexOf(service.spec.annotations.name.toLowerCase()) ?? 0;
      const awaited = (await listServices(connection.control, { stack: options.stack, withoutStatuses: true }))
        .map(({ service }) => ({ service, unchanged: true }))
        .filter((one) => !one.service.retiring && !isOneOff(one.service) && rankOf(one) >= 0)
        .sort((a, b) => rankOf(a) - rankOf(b));
      const watch = new ServiceWatch(connection, awaited, { quiet: options.quiet, summarises: true }, terminal);
      this.services = { revisionId, awaited, watch };
    }
    await this.services.watch.look(this.services.awaited, 0, meta.createdAtMs);
  }

  private isNew(subject: string): boolean {
    return this.said.size < this.said.add(subject).size;
  }
}
