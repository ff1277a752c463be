import { present } from '@skep/compose/values';
import { type AppliedService, DeployError, type ImageResolver, type Step } from '@skep/deploy';
import { RegistryLookups } from '@skep/deploy/control';
import { CliError } from '../../cli/cli-error.ts';
import { escapeLine } from '../../cli/escape.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { type ImageFlags, readImageCredentials, resolveSpecImage } from '../../registry/image-flags.ts';
import { waitForAll, type WaitOptions } from '../../wait/wait.ts';

/** Names the action in error messages. */
export type Verb = 'apply' | 'deploy' | 'plan' | 'read';

export function printStep(terminal: Terminal): (step: Step) => void {
  return (step) => {
    if (step.kind === 'warning') warn(terminal, step.message);
    else if ('action' in step && step.action === 'retiring')
      printLine(terminal.out, `${step.name}: kept until the deploy has succeeded`);
    else if (step.kind === 'summary') {
      const { created, updated, unchanged } = step.counts;
      printLine(terminal.out, `${created} created, ${updated} updated, ${unchanged} unchanged`);
    } else printLine(terminal.out, `${step.kind === 'service' ? '' : `${step.kind} `}${step.name}: ${step.action}`);
  };
}

export function imageResolver(connection: Connection, flags: ImageFlags, terminal: Terminal): ImageResolver {
  const lookups = new RegistryLookups();
  return async (service, before) => ({
    ...service,
    spec: await resolveSpecImage(
      service.spec,
      flags,
      { terminal, connection, lookups },
      { before, keepsDigest: service.keepsDigest },
    ),
    ...present('registryCredentials', await readImageCredentials(service.spec.task.container.image, flags, terminal)),
  });
}

export function waitForApplied(
  connection: Connection,
  applied: readonly AppliedService[],
  waiting: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  const awaited = applied.map(({ service, action }) => ({
    service,
    unchanged: action === 'unchanged',
    needsRollout: true,
  }));
  return waitForAll(connection, awaited, { ...waiting, summarises: true }, terminal);
}

/** Turns a DeployError into a CliError with a line for each problem. With a verb, it adds that nothing was changed. */
export function rethrowProblems(verb?: Verb): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof DeployError)) throw error;
    const lines = error.problems.map(({ message }) => escapeLine(message));
    const code = error.problems.some(({ kind }) => kind === 'invalid') ? 'usage' : 'failed';
    throw new CliError(
      code,
      [...lines, ...(verb === undefined ? [] : [nothingChanged(lines.length, verb)])].join('\n'),
    );
  };
}

export function nothingChanged(problemCount: number, verb: Verb): string {
  return `Cannot ${verb}: found ${problemCount === 1 ? '1 problem' : `${problemCount} problems`}. Nothing was changed.`;
}
