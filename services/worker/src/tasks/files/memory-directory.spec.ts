// @module-tag linux
import { mkdtemp, rm } from 'node:fs/promises';
import type { CommandResult, CommandRunner } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { MemoryDirectory } from './memory-directory.ts';

/** Notes what it is asked to run; each run fails. */
class FailingRunner implements CommandRunner {
  readonly lines: string[] = [];
  async run(argv: readonly string[]): Promise<CommandResult> {
    this.lines.push(argv.join(' '));
    return { code: 32, stdout: '', stderr: 'permission denied\n' };
  }
}

async function ensureBelow(parent: string): Promise<{ readonly ran: readonly string[]; readonly error: string }> {
  const folder = await mkdtemp(`${parent}/skep-memory-`);
  const runner = new FailingRunner();
  const directory = new MemoryDirectory(`${folder}/secrets`, runner);
  try {
    // Two tasks at once must not mount one file system over another.
    const outcomes = await Promise.allSettled([directory.ensure(), directory.ensure()]);
    const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [String(outcome.reason)] : []));
    return { ran: runner.lines, error: errors[0] ?? '' };
  } finally {
    await rm(folder, { recursive: true });
  }
}

describe('a directory in memory', () => {
  it('is used as it is', async () => {
    expect(await ensureBelow('/dev/shm')).toEqual({ ran: [], error: '' });
  });

  it('is mounted once where it is on a disk; where that fails, nothing is written', async () => {
    const { ran, error } = await ensureBelow(process.cwd());
    expect(ran).toHaveLength(1);
    expect(ran[0]).toContain('mount -t tmpfs');
    expect(error).toContain('is on a disk, and mounting a tmpfs there failed (permission denied)');
  });
});
