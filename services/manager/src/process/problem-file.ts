import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isDiskFull } from '@skep/adapter-state-dir';
import { SettingsError } from '@skep/adapter-system';
import { messageOf, problemFileBeside } from '@skep/base';

/** The worker copies the text into its node's object. */
const CAUSE_LENGTH_MAX = 600;

/**
 * Leaves the reason for which this manager does not serve where swarmctl and the worker find it, even after the process
 * has ended. The socket's directory is normally in memory, so a full disk is no obstacle. Empty removes the file.
 */
export function writeProblem(socketPath: string, problem: string): void {
  const file = problemFileBeside(socketPath);
  try {
    if (problem === '') rmSync(file, { force: true });
    else writeFileSync(file, problem, { mode: 0o600 });
  } catch {
    // The log has the reason too.
  }
}

/** What was last written, also by an earlier process; empty if nothing. */
export function readProblem(socketPath: string): string {
  try {
    return readFileSync(problemFileBeside(socketPath), 'utf8');
  } catch {
    return '';
  }
}

/** The error that ends the process, with its remedy. */
export function describeFailure(error: unknown): string {
  const cause = messageOf(error).replace(/\s+/g, ' ').slice(0, CAUSE_LENGTH_MAX).replace(/\.$/, '');
  return `The manager failed: ${cause}. ${remedyFor(error)}`;
}

function remedyFor(error: unknown): string {
  if (error instanceof SettingsError) return 'Correct /etc/skep/manager.env, and run "systemctl restart skep-manager".';
  if (isDiskFull(error)) {
    return (
      'Its disk is full. Free some space on that machine, as with "docker builder prune --all" or ' +
      '"journalctl --vacuum-size=50M", but delete nothing in its state directory.'
    );
  }
  const message = messageOf(error);
  if (message.includes('EADDRINUSE')) return 'Stop the program that has the port; "ss -ltnp" names it.';
  if (message.includes('EADDRNOTAVAIL')) {
    return (
      'Its machine no longer has that address. Run "swarmctl set-address ADDRESS" there, and correct any address in ' +
      '/etc/skep/manager.env.'
    );
  }
  return 'See "journalctl -u skep-manager" on its machine.';
}
