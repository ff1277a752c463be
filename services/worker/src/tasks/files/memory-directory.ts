import { mkdir, statfs } from 'node:fs/promises';
import type { CommandRunner } from '@skep/ports';

/** The statfs(2) types of tmpfs and ramfs. */
const IN_MEMORY: ReadonlySet<number> = new Set([0x0102_1994, 0x8584_58f6]);

const MOUNT_TIMEOUT_MS = 10_000;

/**
 * A directory for secrets, which must never reach a disk. On most machines /run is in memory already. Otherwise a tmpfs
 * is mounted, which works only if the engine sees this process's mounts.
 */
export class MemoryDirectory {
  readonly path: string;
  private readonly commands: CommandRunner;
  private ensuring: Promise<void> | undefined;

  constructor(path: string, commands: CommandRunner) {
    this.path = path;
    this.commands = commands;
  }

  /** Makes sure that it is there and in memory; rejects when it can't be. */
  ensure(): Promise<void> {
    // One at a time: a second mount would hide what lies in the first.
    this.ensuring ??= this.prepare().finally(() => {
      this.ensuring = undefined;
    });
    return this.ensuring;
  }

  private async prepare(): Promise<void> {
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    if (await this.isInMemory()) return;
    const argv = ['mount', '-t', 'tmpfs', '-o', 'mode=0700,nosuid,nodev,noexec', 'skep-secrets', this.path] as const;
    const { code, stderr } = await this.commands.run(argv, {
      timeoutMs: MOUNT_TIMEOUT_MS,
      signal: new AbortController().signal,
    });
    if (code === 0 && (await this.isInMemory())) return;
    throw new Error(
      `Cannot mount secrets: ${this.path} is on a disk, and mounting a tmpfs there failed ` +
        `(${stderr.trim() || `mount exited with code ${code}`}). Choose another --secrets-dir.`,
    );
  }

  private async isInMemory(): Promise<boolean> {
    return IN_MEMORY.has((await statfs(this.path)).type);
  }
}
