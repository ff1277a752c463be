import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import { stat, truncate } from 'node:fs/promises';
import path from 'node:path';
import { readIfPresent } from '@skep/adapter-state-dir';
import { PROXY_HTTP_PORT, PROXY_HTTPS_PORT } from '@skep/objects';
import { findHaproxy, startHaproxy } from './haproxy-process.ts';
import { ask } from './haproxy-socket.ts';
import type { NodeProxyOptions } from '../proxy-options.ts';
import { ADMIN_SOCKET, CONFIG_FILE } from '../render/render-files.ts';

const MASTER_SOCKET = 'master.sock';
/** deploy/stop-proxy.sh reads it too. */
const PID_FILE = 'haproxy.pid';
const MESSAGES_FILE = 'messages.log';
const MESSAGES_BYTES_MAX = 1024 * 1024;

const LOAD_TIMEOUT_MS = 60_000;
const STOP_TIMEOUT_MS = 5_000;
const POLL_PERIOD_MS = 10;

/** The processes that carry traffic. Old ones only finish what they had at a reload. */
export interface Processes {
  readonly reloadCount: number;
  readonly current: number | undefined;
  readonly old: readonly number[];
}

/** HAProxy's master process. It is found by its files, so it need not be a child of this worker. */
export class HaproxyMaster {
  private readonly options: NodeProxyOptions;

  constructor(options: NodeProxyOptions) {
    this.options = options;
  }

  /** Undefined if it is not running. */
  get pid(): number | undefined {
    return findHaproxy(this.pathOf(PID_FILE), this.pathOf(CONFIG_FILE));
  }

  /** HAProxy's objections to the files, or undefined if it has none. */
  async check(): Promise<string | undefined> {
    const { commands, runDirectory, signal } = this.options;
    const argv = ['haproxy', '-c', '-C', runDirectory, '-f', CONFIG_FILE] as const;
    const { code, stderr } = await commands.run(argv, { timeoutMs: LOAD_TIMEOUT_MS, signal });
    return code === 0 ? undefined : alertsIn(stderr);
  }

  /** Resolves with the ID of the process that serves the files. HAProxy writes its access log to `logPipe`. */
  async start(logPipe: string): Promise<number> {
    await this.refuseHeldPorts();
    const output = openSync(logPipe, constants.O_RDWR | constants.O_NONBLOCK);
    const messages = openSync(this.pathOf(MESSAGES_FILE), 'a', 0o600);
    try {
      await truncate(this.pathOf(MESSAGES_FILE));
      const args = ['-W', '-S', `unix@${MASTER_SOCKET},mode,600`];
      const child = await startHaproxy(this.pathOf(PID_FILE), this.pathOf(CONFIG_FILE), args, [output, messages]);
      return await this.awaitProcess(undefined, () => child.exitCode === null && child.signalCode === null);
    } finally {
      closeSync(output);
      closeSync(messages);
    }
  }

  /** Resolves with the ID of the new process. It takes the listening sockets over, so no connection is refused. */
  async reload(): Promise<number> {
    const isAlive = (): boolean => this.exists(pid);
    const pid = this.pid;
    const before = await this.poll(() => this.processes().catch(() => undefined), isAlive);
    await truncate(this.pathOf(MESSAGES_FILE));
    if (pid !== undefined) process.kill(pid, 'SIGUSR2');
    return await this.awaitProcess(before, isAlive);
  }

  /** Ends all processes and their connections. */
  async stop(): Promise<void> {
    const { clock, signal } = this.options;
    const pid = this.pid;
    if (pid === undefined) return;
    const deadlineMs = clock.monotonicMs() + STOP_TIMEOUT_MS;
    process.kill(pid, 'SIGTERM');
    while (this.exists(pid) && !signal.aborted) {
      // The master leads the process group.
      if (clock.monotonicMs() > deadlineMs) return void process.kill(-pid, 'SIGKILL');
      await clock.sleep(POLL_PERIOD_MS, signal);
    }
  }

  async processes(): Promise<Processes> {
    return parseProcesses(await ask(this.pathOf(MASTER_SOCKET), 'show proc'));
  }

  /** Sends a command to one process, which may be an old one. */
  async ask(pid: number, line: string): Promise<string> {
    return await ask(this.pathOf(MASTER_SOCKET), `@!${pid} ${line}`);
  }

  /** Empties HAProxy's message file once it is too large. It grows with every change of a server. */
  async trimMessages(): Promise<void> {
    const file = this.pathOf(MESSAGES_FILE);
    if ((await stat(file)).size > MESSAGES_BYTES_MAX) await truncate(file);
  }

  private async awaitProcess(before: Processes | undefined, isAlive: () => boolean): Promise<number> {
    const { current } = await this.poll(async () => {
      const now = await this.processes().catch(() => undefined);
      return now?.reloadCount === before?.reloadCount ? undefined : now;
    }, isAlive);
    if (current === undefined || current === before?.current) throw await this.failure();
    // The master lists a process before it has confined itself, which can fail, and from version 3.1 while it loads. A
    // command that it forwards that early can block one of its ten connections for good, so ask the admin socket first.
    for (const askInfo of [() => ask(this.pathOf(ADMIN_SOCKET), 'show info'), () => this.ask(current, 'show info')]) {
      await this.poll(
        async () => (await askInfo().catch(() => '')).includes(`Pid: ${current}\n`) || undefined,
        isAlive,
      );
    }
    return current;
  }

  private async poll<T>(look: () => Promise<T | undefined>, isAlive: () => boolean): Promise<T> {
    const { clock, signal } = this.options;
    const deadlineMs = clock.monotonicMs() + LOAD_TIMEOUT_MS;
    while (isAlive()) {
      const found = await look();
      if (found !== undefined) return found;
      if (clock.monotonicMs() > deadlineMs) {
        await this.stop();
        throw new Error(`HAProxy did not answer within ${LOAD_TIMEOUT_MS / 1000} s, and was stopped.`);
      }
      await clock.sleep(POLL_PERIOD_MS, signal);
      signal.throwIfAborted();
    }
    throw await this.failure();
  }

  private async failure(): Promise<Error> {
    const alerts = alertsIn((await readIfPresent(this.pathOf(MESSAGES_FILE))) ?? '');
    return new Error(`HAProxy did not start: ${alerts}`);
  }

  private async refuseHeldPorts(): Promise<void> {
    const { host } = this.options;
    const held = (await host.listeners(['ipv4', 'ipv6'])).find(
      ({ protocol, port }) => protocol === 'tcp' && (port === PROXY_HTTP_PORT || port === PROXY_HTTPS_PORT),
    );
    if (held === undefined) return;
    const owner = await host.ownerOf(held);
    const who = owner === undefined ? 'another process' : `${owner.name} (process ${owner.pid})`;
    throw new Error(`Port ${held.port} is in use by ${who}. Stop it, or exclude this node with a proxy constraint.`);
  }

  /** Unlike `pid`, this holds while the master replaces its program for a reload. */
  private exists(pid: number | undefined): boolean {
    try {
      return !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
    } catch {
      return false;
    }
  }

  private pathOf(name: string): string {
    return path.join(this.options.runDirectory, name);
  }
}

/** The distribution's user for HAProxy, or else "nobody". */
export async function findUser(): Promise<{ uid: number; gid: number }> {
  const [, uid = 65_534, gid = 65_534] =
    /^haproxy:[^:]*:(\d+):(\d+):/m.exec((await readIfPresent('/etc/passwd')) ?? '') ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

/** Reads "show proc". Version 2.4 has a column for the relative PID before the number of reloads. */
export function parseProcesses(answer: string): Processes {
  const [head = '', old = ''] = answer.split('# old workers');
  const reloads = new RegExp(`^\\d+\\s+master\\s+${answer.includes('<relative PID>') ? '\\d+\\s+' : ''}(\\d+)`, 'm');
  const reloadCount = reloads.exec(head)?.[1];
  if (reloadCount === undefined) throw new Error('HAProxy did not list its processes');
  const pidsIn = (part: string): number[] => [...part.matchAll(/^(\d+)\s+worker/gm)].map(([, pid]) => Number(pid));
  return { reloadCount: Number(reloadCount), current: pidsIn(head)[0], old: pidsIn(old) };
}

function alertsIn(messages: string): string {
  const alerts = [...messages.matchAll(/^\[ALERT\][^:]*: (.*)/gm)].map(([, alert]) => alert);
  return alerts.join(' ') || messages.trim() || 'it gave no reason.';
}
