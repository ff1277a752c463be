import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, type CommandResult, type CommandRunner } from '@skep/ports';
import { failureOf, HostNetworkError } from './iproute-host.ts';
import { type ObservedWireguard, parseWireguardDump } from './parse-wireguard.ts';

/** `wg` talks only to the local kernel or a local process, so a command this slow is stuck. */
const COMMAND_TIMEOUT_MS = 10_000;

/** How long userspace WireGuard may take to create its device. It normally takes about 50 ms. */
const START_TIMEOUT_MS = 5_000;
const START_CHECK_MS = 20;

/** Succeeds if the kernel has WireGuard. The device is in a temporary namespace, so it is never left behind. */
const KERNEL_PROBE = ['unshare', '--net', 'ip', 'link', 'add', 'trial', 'type', 'wireguard'] as const;

/** Which WireGuard implementation this machine has. */
export type WireguardSupport =
  | { readonly kind: 'kernel' }
  /** One `wireguard-go` process per device. */
  | { readonly kind: 'userspace' }
  /** `problem` says in one sentence what is missing. */
  | { readonly kind: 'none'; readonly problem: string };

/**
 * Manages the WireGuard devices of this process's network namespace, in the kernel or through `wireguard-go`. `wg`
 * configures both alike. It needs CAP_NET_ADMIN. Private keys never appear in an argument, an error or a log.
 */
export class WireguardHost {
  private readonly commands: CommandRunner;

  constructor(commands: CommandRunner) {
    this.commands = commands;
  }

  async support(signal: AbortSignal): Promise<WireguardSupport> {
    if (!(await this.hasProgram('wg', signal))) {
      return { kind: 'none', problem: 'The program wg (Debian package wireguard-tools) is not installed here.' };
    }
    if (await this.isInKernel(signal)) return { kind: 'kernel' };
    if (!(await this.hasProgram('wireguard-go', signal))) {
      const wanted = 'and the program wireguard-go (Debian package wireguard-go) is not installed';
      return { kind: 'none', problem: `The kernel here has no WireGuard, ${wanted}.` };
    }
    if (existsSync('/dev/net/tun')) return { kind: 'userspace' };
    return { kind: 'none', problem: 'The kernel here has no WireGuard, and no /dev/net/tun for wireguard-go.' };
  }

  /** Creates a device. A `wireguard-go` process is detached, so that it outlives this one. */
  async create(device: string, kind: 'kernel' | 'userspace', signal: AbortSignal): Promise<void> {
    if (kind === 'kernel') {
      const result = await this.run(['ip', 'link', 'add', device, 'type', 'wireguard'], signal);
      if (result.code !== 0) throw failureOf(`ip link add ${device}`, result);
      return;
    }
    const child = spawn('wireguard-go', ['--foreground', device], {
      cwd: '/',
      detached: true,
      stdio: 'ignore',
      env: { ...process.env, LOG_LEVEL: 'silent' },
    });
    let end: string | undefined;
    child.once('error', (error) => {
      end = error.message;
    });
    child.once('exit', (code, killedBy) => {
      end = `it exited with ${code ?? killedBy ?? 'an unknown status'}`;
    });
    child.unref();
    for (let waitedMs = 0; waitedMs < START_TIMEOUT_MS; waitedMs += START_CHECK_MS) {
      if ((await this.show(device, signal)) !== undefined) return;
      if (end !== undefined) break;
      await sleep(START_CHECK_MS, undefined, { signal });
    }
    child.kill('SIGKILL');
    const why = end ?? `it created no device within ${START_TIMEOUT_MS} ms`;
    throw new HostNetworkError('refused', `Cannot start wireguard-go for ${device}: ${why}.`);
  }

  /** A device's configuration. Undefined if it does not exist, or its userspace process does not respond. */
  async show(device: string, signal: AbortSignal): Promise<ObservedWireguard | undefined> {
    const result = await this.run(['wg', 'show', device, 'dump'], signal);
    return result.code === 0 ? parseWireguardDump(result.stdout) : undefined;
  }

  /**
   * Runs `wg set` on a device. Settings name a private key by its file. `wg` gets the key on its standard input,
   * because AppArmor on Ubuntu 25.04 and later lets it open files only in /etc/wireguard.
   */
  async set(device: string, settings: readonly string[], signal: AbortSignal): Promise<void> {
    if (settings.length === 0) return;
    const isKeyFile = (_word: string, index: number): boolean => settings[index - 1] === 'private-key';
    const keyFile = settings.find(isKeyFile);
    const input = keyFile === undefined ? '' : await readFile(keyFile, { encoding: 'utf8', signal });
    const words = settings.map((word, index) => (isKeyFile(word, index) ? '/dev/stdin' : word));
    const options = { input, timeoutMs: COMMAND_TIMEOUT_MS, signal };
    const result = await this.commands.run(['wg', 'set', device, ...words], options);
    if (result.code !== 0) throw failureOf(`wg set ${device}`, result);
  }

  private async isInKernel(signal: AbortSignal): Promise<boolean> {
    return (await this.run(KERNEL_PROBE, signal)).code === 0;
  }

  private async hasProgram(program: string, signal: AbortSignal): Promise<boolean> {
    try {
      await this.run([program, '--version'], signal);
      return true;
    } catch (error) {
      if (error instanceof CommandError && error.code === 'not-found') return false;
      throw error;
    }
  }

  private run(argv: readonly [string, ...string[]], signal: AbortSignal): Promise<CommandResult> {
    return this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
  }
}
