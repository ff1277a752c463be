import { setTimeout as delay } from 'node:timers/promises';
import type { JobRun, SubscribeLogsRequest, Task } from '@skep/contracts';
import { positionOfTask, watchOf } from '@skep/objects';
import { STOPPED_OUTSIDE, wasInterrupted, wasStoppedOutside } from '@skep/orchestration';
import { CliError, isFailedCall } from '../cli/cli-error.ts';
import type { Connection } from '../client/connection.ts';
import { listTasks, READ } from '../client/listing.ts';
import { LogPrinter } from '../output/services/log-printer.ts';
import { SeenLines } from './seen-lines.ts';
import { printLine, type Terminal } from '../cli/terminal.ts';

/** A look is taken this often although no change was reported: the stream of changes may have broken. */
const READ_PERIOD_MS = 1_000;
/** Before a stream that broke is opened again. */
const REOPEN_MS = 500;

interface RunEnd {
  readonly exitCode: number;
  /** Why the container was stopped, unless it ended by itself. */
  readonly stopNotice?: string;
}

/** Follows a job of one task: prints what its container prints until it has ended. */
export class OneOffRun {
  private readonly connection: Connection;
  private readonly serviceId: string;
  private readonly terminal: Terminal;
  private readonly printer: LogPrinter;
  private readonly seen = new SeenLines();
  private saidWhy = '';

  constructor(connection: Connection, serviceId: string, terminal: Terminal) {
    this.connection = connection;
    this.serviceId = serviceId;
    this.terminal = terminal;
    this.printer = new LogPrinter(
      { stdout: terminal.out, stderr: terminal.err },
      { timestamps: false, prefixOf: async () => '' },
    );
  }

  /** Resolves with how the container ended; undefined when the user interrupted. */
  async follow(interrupted: AbortSignal): Promise<RunEnd | undefined> {
    const ended = new AbortController();
    const stop = AbortSignal.any([interrupted, ended.signal]);
    const printing = this.printWhileRunning(stop);
    try {
      const run = await this.waitForEnd(interrupted);
      ended.abort();
      await printing;
      if (run === undefined) return undefined;
      // What came in the moment of the end may not have been sent: the whole is read again, for what is new in it.
      await this.printOnce({ services: [this.serviceId], tasks: [], follow: false }, interrupted);
      return endOf(run, await this.tasks());
    } finally {
      ended.abort();
      await printing;
      this.printer.finish();
    }
  }

  private async waitForEnd(interrupted: AbortSignal): Promise<JobRun | undefined> {
    const changes = this.changes(interrupted);
    try {
      while (!interrupted.aborted) {
        const run = await this.look();
        if (run !== undefined) return run;
        await changes.next();
      }
    } finally {
      await changes.return();
    }
    return undefined;
  }

  /** The run, once it has ended. Says why nothing runs yet, if a manager says so. */
  private async look(): Promise<JobRun | undefined> {
    try {
      const { service } = await this.connection.control.getService({ reference: this.serviceId }, READ);
      const run = service.jobStatus?.runs.at(-1);
      if (run !== undefined && run.state !== 'running') return run;
      const waiting = (await this.tasks()).find(({ status }) => status.state === 'pending' && status.error !== '');
      const why = waiting?.status.error ?? run?.message ?? '';
      if (why !== '' && why !== this.saidWhy) printLine(this.terminal.err, `waiting: ${why}`);
      this.saidWhy = why;
    } catch (error) {
      // No leader just now, or a manager that restarts: the container runs on, and so does this command.
      if (!isFailedCall(error) || !['unavailable', 'deadline-exceeded'].includes(error.code)) throw error;
    }
    return undefined;
  }

  /** Yields whenever the service may have changed: also when a watch has begun, since that misses earlier changes. */
  private async *changes(interrupted: AbortSignal): AsyncGenerator<void, void> {
    const request = watchOf({ kinds: ['service'], serviceId: this.serviceId });
    while (!interrupted.aborted) {
      const signal = AbortSignal.any([interrupted, AbortSignal.timeout(READ_PERIOD_MS)]);
      let hasYielded = false;
      try {
        for await (const { events } of this.connection.control.watch(request, { signal })) {
          if (hasYielded && events.length === 0) continue;
          hasYielded = true;
          yield;
        }
      } catch {
        // The time is over, or the stream broke: the next look finds out.
      }
      await delay(0);
      if (!hasYielded) yield;
    }
  }

  private async printWhileRunning(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await this.printOnce({ services: [this.serviceId], tasks: [], follow: true }, stop);
      await delay(REOPEN_MS, undefined, { signal: stop }).catch(() => undefined);
    }
  }

  private async printOnce(request: SubscribeLogsRequest, signal: AbortSignal): Promise<void> {
    this.seen.restart();
    try {
      for await (const { lines, warning } of this.connection.logs.subscribeLogs(request, { signal })) {
        for (const line of lines) if (this.seen.isNew(line)) await this.printer.print(line);
        if (warning !== '' && !request.follow) printLine(this.terminal.err, `warning: ${warning}`);
      }
    } catch (error) {
      // What is read at the end must be all; a stream that is followed is opened again.
      if (!request.follow && !signal.aborted) throw error;
    }
  }

  private async tasks(): Promise<readonly Task[]> {
    const tasks = await listTasks(this.connection.control, { services: [this.serviceId] });
    return tasks.toSorted((a, b) => positionOfTask(b) - positionOfTask(a));
  }
}

/** Of the last task that ended by itself. Throws CliError when no container ever ran. */
function endOf(run: JobRun, tasks: readonly Task[]): RunEnd {
  if (run.state === 'succeeded') return { exitCode: 0 };
  const last = tasks.find(({ status }) => status.state === 'failed' || status.state === 'rejected');
  const exitCode = last?.status.container?.exitCode ?? 0;
  const notice = (why: string): string => `The container did not run to completion: ${why}.`;
  if (last === undefined || exitCode === 0) throw new CliError('failed', notice(run.message));
  if (wasInterrupted(last)) return { exitCode, stopNotice: notice(last.status.error) };
  return wasStoppedOutside(last) ? { exitCode, stopNotice: notice(STOPPED_OUTSIDE) } : { exitCode };
}
