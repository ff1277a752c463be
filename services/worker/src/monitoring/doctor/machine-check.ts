import { ProcessCommandRunner, WireguardHost } from '@skep/adapter-iproute';
import { SystemClock } from '@skep/adapter-system';
import type { CommandRunner } from '@skep/ports';
import { BoundedChecks } from '../../network/doctor/bounded-checks.ts';
import { readMachineFacts } from './machine-facts.ts';
import { machineFindings } from './machine-findings.ts';

const LIMIT_MS = 30_000;

/** Tasks start without these. Their absence is left to `doctor`. */
const DISPENSABLE_PROGRAMS = new Set(['conntrack', 'unshare']);

/**
 * Why this machine could not run tasks, each reason with its remedy, for `init` and `join`. A trial that is late or
 * cannot be made proves nothing, and is no reason.
 */
export async function findMachineProblems(
  signal: AbortSignal,
  commands: CommandRunner = new ProcessCommandRunner(),
): Promise<string[]> {
  const facts = await readMachineFacts(commands, new BoundedChecks(new SystemClock(), LIMIT_MS, signal));
  const missingPrograms = facts.missingPrograms.filter(({ name }) => !DISPENSABLE_PROGRAMS.has(name));
  return machineFindings({ ...facts, missingPrograms })
    .filter(({ severity }) => severity === 'error')
    .map(({ message, remedy }) => `${message}\n${remedy}`);
}

/** Why this machine could not use WireGuard, for `init --encrypt`. Undefined if it could, or the trial fails. */
export async function findEncryptionProblem(signal: AbortSignal): Promise<string | undefined> {
  const support = await new WireguardHost(new ProcessCommandRunner()).support(signal).catch(() => undefined);
  return support?.kind === 'none' ? support.problem : undefined;
}
