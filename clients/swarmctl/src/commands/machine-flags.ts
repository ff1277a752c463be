import { parseDuration } from '@skep/compose/values';
import type { Command } from 'commander';
import { CliError } from '../cli/cli-error.ts';
import type { Terminal } from '../cli/terminal.ts';
import type { Steps } from '../machines/steps.ts';
import { ProgressLine } from '../output/progress/progress-line.ts';
import { accept } from '../spec/flag-reader.ts';

export const PACKAGE_FLAG = ['--package <path>', "Skep's .deb, or a directory with one for each architecture"] as const;

export interface StepFlags {
  readonly timeout: string;
}

export function addTimeoutFlag(command: Command): Command {
  return command.option('--timeout <duration>', 'How long to wait at each step, such as for a lock or a node', '10m');
}

export function readSteps({ timeout }: StepFlags, terminal: Terminal): Steps {
  const timeoutMs = accept('timeout', timeout, parseDuration(timeout));
  if (timeoutMs > 0) return { progress: new ProgressLine(terminal.out), timeoutMs };
  throw new CliError('usage', `Invalid value "${timeout}" for --timeout. Expected a duration above zero, such as 5m.`);
}
