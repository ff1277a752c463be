import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { link, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { readIfPresent } from '@skep/adapter-state-dir';
import { type CheckedPlan, passwordListsOf } from '../checked-plan.ts';
import { JAIL } from '../render/render-common.ts';
import { findHaproxy, isOutdated, startHaproxy } from './haproxy-process.ts';
import { type Machine, renderLoginConfig } from '../render/render-files.ts';
import { loginNameOf } from '../render/render-logins.ts';

const BACKLOG = 4_096;

/** The processes that check passwords, one for each list. Nothing waits for them to start, except their logins. */
export class LoginProcesses {
  private readonly directory: string;
  private wanted: readonly string[] = [];
  /** The names of those that have exited with an error, and have not been seen running since. */
  private readonly failed = new Set<string>();

  constructor(runDirectory: string) {
    this.directory = runDirectory;
  }

  /** Starts those that the plan needs. Resolves with the problems of its routes. */
  async start(plan: CheckedPlan, machine: Machine): Promise<readonly string[]> {
    const lists = passwordListsOf(plan);
    this.wanted = lists.map(loginNameOf);
    for (const list of lists) await this.ensure(loginNameOf(list), renderLoginConfig(list, machine));
    return plan.routes
      .filter(({ passwords }) => passwords && this.failed.has(loginNameOf(passwords)))
      .map(
        ({ name }) => `Route ${name} lets nobody log in: HAProxy cannot load its password file. Replace the secret.`,
      );
  }

  async needsRepair(): Promise<boolean> {
    for (const name of this.wanted) {
      if (this.failed.has(name) || !(await this.isCurrent(name))) return true;
    }
    return false;
  }

  /** Tells the processes that the plan no longer needs to finish their requests and exit. */
  async stopUnwanted(): Promise<void> {
    for (const name of await this.list()) {
      if (this.wanted.includes(name)) continue;
      this.signal(name, 'SIGUSR1');
      this.failed.delete(name);
      for (const file of [this.pidFileOf(name), this.configOf(name), this.socketOf(name)])
        await rm(file, { force: true });
    }
  }

  async stop(): Promise<void> {
    this.wanted = [];
    for (const name of await this.list()) this.signal(name, 'SIGTERM');
  }

  private async ensure(name: string, config: string): Promise<void> {
    if ((await this.isCurrent(name)) && (await readIfPresent(this.configOf(name))) === config) {
      this.failed.delete(name);
      return;
    }
    const previous = this.pidOf(name);
    await writeFile(this.configOf(name), config, { mode: 0o600 });
    const child = await this.startListening(name);
    child.on('exit', (code) => code === 1 && this.failed.add(name));
    if (previous !== undefined) process.kill(previous, 'SIGUSR1');
  }

  /** Opens the socket for the process, so that logins queue there while it loads its list. */
  private async startListening(name: string): Promise<ChildProcess> {
    const [bound, kept] = [this.socketOf('bound'), this.socketOf('kept')];
    for (const file of [bound, kept]) await rm(file, { force: true });
    const server = createServer().listen({ path: bound, writableAll: true, backlog: BACKLOG });
    try {
      await once(server, 'listening');
      // Closing the server removes the name that it was bound to.
      await link(bound, kept);
      // Node.js has no public way to pass a listening socket to another program.
      const { fd } = (server as unknown as { _handle: { fd: number } })._handle;
      // The process's messages would quote hashes.
      const stdio = ['ignore', 'ignore', fd] as const;
      const child = await startHaproxy(this.pidFileOf(name), this.configOf(name), ['-db'], stdio);
      server.close();
      await rename(kept, this.socketOf(name));
      return child;
    } finally {
      if (server.listening) server.close();
    }
  }

  private async isCurrent(name: string): Promise<boolean> {
    const pid = this.pidOf(name);
    return pid !== undefined && !(await isOutdated(pid));
  }

  private async list(): Promise<string[]> {
    const files = existsSync(this.directory) ? await readdir(this.directory) : [];
    return files.flatMap((file) => /^(login-\w+)\.pid$/.exec(file)?.[1] ?? []);
  }

  private signal(name: string, signal: NodeJS.Signals): void {
    const pid = this.pidOf(name);
    if (pid !== undefined) process.kill(pid, signal);
  }

  private pidOf(name: string): number | undefined {
    return findHaproxy(this.pidFileOf(name), this.configOf(name));
  }

  /** deploy/stop-proxy.sh reads it too. */
  private pidFileOf(name: string): string {
    return path.join(this.directory, `${name}.pid`);
  }

  private configOf(name: string): string {
    return path.join(this.directory, `${name}.cfg`);
  }

  private socketOf(name: string): string {
    return path.join(this.directory, JAIL, `${name}.sock`);
  }
}
