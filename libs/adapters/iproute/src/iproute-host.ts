import { existsSync } from 'node:fs';
import { readFile, readlink, writeFile } from 'node:fs/promises';
import { CommandError, type CommandResult, type CommandRunner } from '@skep/ports';
import { type ChainRule, commentsIn, deletionsFor } from './chain-rules.ts';
import { type ConnectionMatch, conntrackWords, matchesAmong } from './connections.ts';
import { countTcpSockets, countWaiting, parseListeners } from './listeners.ts';
import type {
  ContainerDevice,
  ForwardingEntry,
  Listener,
  Neighbour,
  ObservedAddress,
  ObservedLink,
  ObservedRoute,
  PolicyRule,
  SocketOwner,
} from './observed.ts';
import {
  parseAddresses,
  parseContainerDevices,
  parseForwarding,
  parseLinks,
  parseNeighbours,
  parseRoutes,
  parseRules,
} from './parse-observed.ts';
import { findSocketOwner } from './socket-owner.ts';

/** 1 000 endpoints are programmed in 35 ms and read back in 10; whoever needs this long is stuck on a kernel lock. */
const COMMAND_TIMEOUT_MS = 15_000;
/**
 * `conntrack -D` reads what there is and then deletes one after the other. When one of them expires before its turn it
 * gives up, with the rest left.
 */
const FORGET_ATTEMPTS_MAX = 5;

/** The exit code of `nsenter` when the program it is to run is not installed. */
const NSENTER_NOT_FOUND = 127;

export type IpFamily = 4 | 6;

/** A chain of the filter table. */
export interface RuleChain {
  readonly program: 'iptables' | 'ip6tables';
  readonly chain: string;
}

/** The kernel's networking did not do what was asked. */
export class HostNetworkError extends Error {
  override readonly name = 'HostNetworkError';
  /** The kernel or a program said no. */
  readonly code: 'refused';

  constructor(code: HostNetworkError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/**
 * Devices, addresses, forwarding, neighbours, routes and rules of the network namespace this process runs in, by way of
 * `ip`, `bridge`, `iptables` and `conntrack`. Needs CAP_NET_ADMIN. Decides nothing: callers say what to do.
 */
export class IprouteHost {
  private readonly commands: CommandRunner;

  constructor(commands: CommandRunner) {
    this.commands = commands;
  }

  async links(signal: AbortSignal): Promise<ObservedLink[]> {
    return parseLinks(await this.mustRun(['ip', '-j', '-d', 'link', 'show'], signal));
  }

  async addresses(signal: AbortSignal): Promise<ObservedAddress[]> {
    return parseAddresses(await this.mustRun(['ip', '-j', 'address', 'show'], signal));
  }

  /** The devices in the network namespace of a process; none when it has ended. */
  async containerDevices(pid: number, signal: AbortSignal): Promise<ContainerDevice[]> {
    const argv = ['nsenter', '-t', String(pid), '-n', 'ip', '-j', 'address', 'show'] as const;
    const result = await this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code === 0) return parseContainerDevices(result.stdout);
    if (await this.hasEnded(pid)) return [];
    throw failureOf(argv.join(' '), result);
  }

  /** As `runIpBatch`, in the network namespace of a process; does nothing when it has ended. */
  async runIpBatchIn(pid: number, lines: readonly string[], signal: AbortSignal): Promise<void> {
    try {
      await this.runBatch(['nsenter', '-t', String(pid), '-n', 'ip'], lines, signal);
    } catch (error) {
      if (!(await this.hasEnded(pid))) throw error;
    }
  }

  /** Device -> its addresses of a family. */
  async addressesOfDevices(signal: AbortSignal, family: IpFamily = 4): Promise<ReadonlyMap<string, string[]>> {
    const found = new Map<string, string[]>();
    for (const { device, address } of await this.addresses(signal)) {
      if (address.includes(':') !== (family === 6)) continue;
      found.set(device, [...(found.get(device) ?? []), address]);
    }
    return found;
  }

  async forwarding(signal: AbortSignal): Promise<ForwardingEntry[]> {
    return parseForwarding(await this.mustRun(['bridge', '-j', 'fdb', 'show'], signal));
  }

  async neighbours(signal: AbortSignal): Promise<Neighbour[]> {
    return parseNeighbours(await this.mustRun(['ip', '-j', 'neighbour', 'show', 'nud', 'permanent'], signal));
  }

  /** The routes of a family through a device, of every table. The device must exist. */
  async routes(device: string, signal: AbortSignal, family: IpFamily = 4): Promise<ObservedRoute[]> {
    const argv = ['ip', '-j', `-${family}`, 'route', 'show', 'table', 'all', 'dev', device] as const;
    const routes = await this.mustRun(argv, signal);
    // With a device filter iproute2 leaves the device out of its answer.
    return parseRoutes(routes).map((route) => ({ ...route, device }));
  }

  /** The routes of the main table that lead to a range of their own: no default routes. */
  async mainRoutes(signal: AbortSignal, family: IpFamily = 4): Promise<ObservedRoute[]> {
    const argv = ['ip', '-j', `-${family}`, 'route', 'show', 'table', 'main'] as const;
    const routes = parseRoutes(await this.mustRun(argv, signal));
    return routes.filter(({ destination }) => /^[\da-f.:]+(\/\d+)?$/.test(destination));
  }

  async rules(signal: AbortSignal, family: IpFamily = 4): Promise<PolicyRule[]> {
    return parseRules(await this.mustRun(['ip', '-j', '-d', `-${family}`, 'rule', 'show'], signal));
  }

  /**
   * Runs lines of `ip`. A line that fails does not keep the others from running; the error names the first one. The
   * family is for lines without an address to tell it from: rules, and deletions of default routes.
   */
  async runIpBatch(lines: readonly string[], signal: AbortSignal, family?: IpFamily): Promise<void> {
    await this.runBatch(['ip', ...(family === undefined ? [] : [`-${family}`])], lines, signal);
  }

  /** As `runIpBatch`, for lines of `bridge`. */
  async runBridgeBatch(lines: readonly string[], signal: AbortSignal): Promise<void> {
    await this.runBatch(['bridge'], lines, signal);
  }

  /** Sets a kernel parameter given as a path below /proc/sys; writes only when it differs. */
  async ensureSysctl(path: string, value: string): Promise<void> {
    const file = `/proc/sys/${path}`;
    try {
      if ((await readFile(file, 'utf8')).trim() !== value) await writeFile(file, value);
    } catch (cause) {
      throw new HostNetworkError('refused', `Cannot set ${file} to ${value}: ${messageOf(cause)}.`, { cause });
    }
  }

  /** All rules of iptables' filter table, as `iptables -S` prints them. */
  async filterRules(signal: AbortSignal, program: RuleChain['program'] = 'iptables'): Promise<string> {
    return await this.mustRun([program, '-w', '5', '-S'], signal);
  }

  /**
   * Does commands of iptables on the filter table, without the program: ["-I", "INPUT", "-j", "ACCEPT"]. All at once or
   * none, so that nothing is refused between two of them.
   */
  async changeFilterRules(
    program: RuleChain['program'],
    commands: readonly (readonly string[])[],
    signal: AbortSignal,
  ): Promise<void> {
    if (commands.length === 0) return;
    const input = `*filter\n${commands.map((words) => words.join(' ')).join('\n')}\nCOMMIT\n`;
    const argv = [`${program}-restore`, '-w', '5', '--noflush'] as const;
    const result = await this.commands.run(argv, { input, timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code !== 0) throw failureOf(`${argv.join(' ')} (${commands.length} commands)`, result);
  }

  /**
   * Runs firewalld's command; undefined when it is not installed, firewalld does not run, or it says no, which is how
   * it answers queries too.
   */
  async askFirewalld(args: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    try {
      const result = await this.commands.run(['firewall-cmd', ...args], { timeoutMs: COMMAND_TIMEOUT_MS, signal });
      return result.code === 0 ? result.stdout.trim() : undefined;
    } catch (error) {
      if (isProgramMissing(error)) return undefined;
      throw error;
    }
  }

  /** Whether this network namespace has such a device. Cheaper than `links`. */
  async hasDevice(name: string): Promise<boolean> {
    const lines = (await readOrEmpty('/proc/self/net/dev')).split('\n');
    return lines.some((line) => line.trimStart().startsWith(`${name}:`));
  }

  /** Whether the kernel has IPv6 at all; each device may still have it switched off. */
  get hasIpv6(): boolean {
    return existsSync('/proc/sys/net/ipv6');
  }

  /** A kernel parameter given as a path below /proc/sys; undefined when there is none such. */
  async sysctl(path: string): Promise<string | undefined> {
    try {
      return (await readFile(`/proc/sys/${path}`, 'utf8')).trim();
    } catch {
      return undefined;
    }
  }

  /** Inserts those rules at the head of an iptables chain of the filter table that are not in it. */
  async ensureChainRules(
    { program, chain }: RuleChain,
    prefix: string,
    rules: readonly ChainRule[],
    signal: AbortSignal,
  ): Promise<void> {
    const present = commentsIn(await this.listChain({ program, chain }, signal), prefix);
    for (const rule of rules) {
      if (present.has(rule.comment)) continue;
      const comment = ['-m', 'comment', '--comment', rule.comment];
      await this.mustRun([program, '-w', '5', '-I', chain, ...comment, ...rule.match], signal);
    }
  }

  /** Removes all rules with such a comment from the chain. A missing chain has none. */
  async removeChainRules({ program, chain }: RuleChain, prefix: string, signal: AbortSignal): Promise<void> {
    for (const deletion of deletionsFor(await this.listChain({ program, chain }, signal), prefix)) {
      await this.mustRun([program, '-w', '5', ...deletion], signal);
    }
  }

  /** Removes a chain. Refused when it has rules, or a policy that drops. */
  async removeEmptyChain({ program, chain }: RuleChain, signal: AbortSignal): Promise<void> {
    await this.mustRun([program, '-w', '5', '-X', chain], signal);
  }

  /**
   * Forgets tracked connections, on the host or in the network namespace of a process. That there are none is fine, and
   * so is a process that has ended: its connections ended with it. The kernel's own list is read first, since a program
   * is only worth its start where there is something to forget.
   */
  async forgetConnections(
    where: { readonly kind: 'host' } | { readonly kind: 'process'; readonly pid: number },
    matches: readonly ConnectionMatch[],
    signal: AbortSignal,
  ): Promise<void> {
    if (matches.length === 0) return;
    const tracked = await readIfThere(`/proc/${where.kind === 'host' ? 'self' : where.pid}/net/nf_conntrack`);
    const conntrack = (verb: '-D' | '-L', match: ConnectionMatch): Promise<CommandResult> => {
      const own = ['conntrack', verb, ...conntrackWords(match)] as const;
      const argv = where.kind === 'host' ? own : (['nsenter', '-t', String(where.pid), '-n', ...own] as const);
      return this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    };
    // Not every kernel has that list.
    for (const match of tracked === undefined ? matches : matchesAmong(tracked, matches)) {
      for (let attempt = 1; ; attempt += 1) {
        const deletion = await conntrack('-D', match);
        if (deletion.code === 0) break;
        if (deletion.code === NSENTER_NOT_FOUND) throw new CommandError('not-found', 'conntrack is not installed.');
        // It ends with the same code when nothing matched as when it failed: what is left tells them apart.
        const left = await conntrack('-L', match);
        if (left.code === 0 && left.stdout.trim() === '') break;
        if (where.kind === 'process' && (await this.hasEnded(where.pid))) return;
        if (attempt === FORGET_ATTEMPTS_MAX)
          throw failureOf(`conntrack -D ${conntrackWords(match).join(' ')}`, deletion);
      }
    }
  }

  /** Ends TCP connections to these addresses in a process's network namespace: whoever has them is told at once. */
  async resetConnections(pid: number, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const match = addresses.flatMap((address, index) => (index === 0 ? ['dst', address] : ['or', 'dst', address]));
    const argv = ['nsenter', '-t', String(pid), '-n', 'ss', '--kill', '--tcp', '--numeric', ...match] as const;
    const result = await this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code !== 0 && !(await this.hasEnded(pid))) throw failureOf('ss --kill', result);
  }

  /**
   * Sockets of this network namespace that take connections or datagrams in these families. It is expensive: to list a
   * namespace's TCP sockets, the kernel scans a hash table of all namespaces, which grows with the machine's memory.
   */
  async listeners(families: readonly ('ipv4' | 'ipv6')[] = ['ipv4']): Promise<Listener[]> {
    const tables = [
      ['tcp', 'tcp'],
      ['tcp', 'tcp6'],
      ['udp', 'udp'],
      ['udp', 'udp6'],
    ] as const;
    const found = await Promise.all(
      tables.map(async ([protocol, file]) => {
        const table = await readOrEmpty(`/proc/self/net/${file}`);
        return families.flatMap((family) => parseListeners(protocol, table, family));
      }),
    );
    return found.flat();
  }

  /** The process that has a listener's socket; undefined when it cannot be told. */
  async ownerOf(listener: Listener): Promise<SocketOwner | undefined> {
    return listener.inode === 0 ? undefined : await findSocketOwner(listener.inode);
  }

  /**
   * TCP connections to the network namespace of a process that no program there has taken up yet; 0 when the process is
   * gone.
   */
  async waitingConnections(pid: number): Promise<number> {
    const tables = await Promise.all(['tcp', 'tcp6'].map((file) => readOrEmpty(`/proc/${pid}/net/${file}`)));
    return tables.reduce((sum, table) => sum + countWaiting(table), 0);
  }

  /** The number of TCP sockets in the network namespace of a process, which is cheap to read; 0 when it is gone. */
  async tcpSocketCount(pid: number): Promise<number> {
    const files = await Promise.all(['sockstat', 'sockstat6'].map((file) => readOrEmpty(`/proc/${pid}/net/${file}`)));
    return countTcpSockets(files.join('\n'));
  }

  /**
   * Whether a program in the network namespace of a process takes TCP connections from outside of it; undefined when
   * the process is gone.
   */
  async isListening(pid: number): Promise<boolean | undefined> {
    const tables = await Promise.all(['tcp', 'tcp6'].map((file) => readOrEmpty(`/proc/${pid}/net/${file}`)));
    if (tables.every((table) => table === '')) return undefined;
    const isOpen = ({ address }: Listener): boolean => !address.startsWith('127.') && address !== '::1';
    return tables.some((table) =>
      [...parseListeners('tcp', table), ...parseListeners('tcp', table, 'ipv6')].some(isOpen),
    );
  }

  /** Whether the kernel can show frames that a bridge forwards to the packet filter: br_netfilter is there. */
  async filtersBridges(): Promise<boolean> {
    return (await readOrEmpty('/proc/sys/net/bridge/bridge-nf-call-iptables')) !== '';
  }

  /** Whether this kernel can translate the addresses of SCTP. */
  async tracksSctp(): Promise<boolean> {
    return (await readOrEmpty('/proc/sys/net/netfilter/nf_conntrack_sctp_timeout_established')) !== '';
  }

  /** What tells a process's network namespace from every other; undefined when there is no such process. */
  async networkNamespace(pid: number): Promise<string | undefined> {
    try {
      return await readlink(`/proc/${pid}/ns/net`);
    } catch {
      return undefined;
    }
  }

  private async hasEnded(pid: number): Promise<boolean> {
    return (await this.networkNamespace(pid)) === undefined;
  }

  /** The rules of a chain; none when there is no such chain. */
  private async listChain({ program, chain }: RuleChain, signal: AbortSignal): Promise<string> {
    const lines = (await this.filterRules(signal, program)).split('\n');
    return lines.filter((line) => line.startsWith(`-A ${chain} `)).join('\n');
  }

  private async runBatch(program: readonly string[], lines: readonly string[], signal: AbortSignal): Promise<void> {
    if (lines.length === 0) return;
    const input = `${lines.join('\n')}\n`;
    const options = { input, timeoutMs: COMMAND_TIMEOUT_MS, signal };
    const [name = '', ...flags] = program;
    const result = await this.commands.run([name, ...flags, '-force', '-batch', '-'], options);
    if (result.code === 0) return;
    const number = Number(/Command failed -:(\d+)/.exec(result.stderr)?.[1] ?? Number.NaN);
    throw failureOf(`${program.join(' ')} ${lines[number - 1] ?? '-batch'}`, result);
  }

  private async mustRun(argv: readonly [string, ...string[]], signal: AbortSignal): Promise<string> {
    const result = await this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code !== 0) throw failureOf(argv.join(' '), result);
    return result.stdout;
  }
}

function failureOf(what: string, result: CommandResult): HostNetworkError {
  const said = result.stderr.trim().slice(0, 1000) || 'no output';
  return new HostNetworkError('refused', `"${what}" exited with code ${result.code}: ${said}`);
}

function messageOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}

/** A kernel without IPv6 has no tcp6. */
async function readOrEmpty(file: string): Promise<string> {
  return (await readIfThere(file)) ?? '';
}

async function readIfThere(file: string): Promise<string | undefined> {
  try {
    return await readFile(file, 'utf8');
  } catch {
    return undefined;
  }
}

/** Whether a failure says that the program itself is not installed. */
export function isProgramMissing(error: unknown): boolean {
  return error instanceof CommandError && error.code === 'not-found';
}
