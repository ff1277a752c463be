import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { messageOf } from '@skep/base';
import { CommandError, type CommandResult, type CommandRunner } from '@skep/ports';
import { type ChainRule, commentsIn, deletionsFor } from './chain-rules.ts';
import { type ConnectionMatch, conntrackWords, matchesAmong } from './connections.ts';
import { countTcpSockets, countWaiting, parseListeners, parseListeningAddresses } from './listeners.ts';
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

/** 1,000 endpoints are programmed in 35 ms and read in 10 ms. A command this slow is stuck on a kernel lock. */
const COMMAND_TIMEOUT_MS = 15_000;
/**
 * `conntrack -D` lists the entries and then deletes them one by one. If one expires in between, it stops and leaves the
 * rest, so it is retried.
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

/** A network command or kernel setting failed. */
export class HostNetworkError extends Error {
  override readonly name = 'HostNetworkError';
  /** The kernel or a program refused the operation. */
  readonly code: 'refused';

  constructor(code: HostNetworkError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/**
 * Reads and changes the devices, addresses, forwarding entries, neighbours, routes and rules of this process's network
 * namespace, through `ip`, `bridge`, `iptables` and `conntrack`. It needs CAP_NET_ADMIN, and contains no policy.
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

  /** A family's routes through a device, from all tables. The device must exist. */
  async routes(device: string, signal: AbortSignal, family: IpFamily = 4): Promise<ObservedRoute[]> {
    const argv = ['ip', '-j', `-${family}`, 'route', 'show', 'table', 'all', 'dev', device] as const;
    const routes = await this.mustRun(argv, signal);
    // With a device filter iproute2 leaves the device out of its answer.
    return parseRoutes(routes).map((route) => ({ ...route, device }));
  }

  /** The routes of the main table, except default routes. */
  async mainRoutes(signal: AbortSignal, family: IpFamily = 4): Promise<ObservedRoute[]> {
    const argv = ['ip', '-j', `-${family}`, 'route', 'show', 'table', 'main'] as const;
    const routes = parseRoutes(await this.mustRun(argv, signal));
    return routes.filter(({ destination }) => /^[\da-f.:]+(\/\d+)?$/.test(destination));
  }

  async rules(signal: AbortSignal, family: IpFamily = 4): Promise<PolicyRule[]> {
    return parseRules(await this.mustRun(['ip', '-j', '-d', `-${family}`, 'rule', 'show'], signal));
  }

  /**
   * Runs `ip` commands as a batch. A failed line does not stop the others, and the error names the first failure.
   * `family` is needed for lines without an address: rules, and deletions of default routes.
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
   * Applies iptables commands such as ["-I", "INPUT", "-j", "ACCEPT"] to the filter table. They are applied atomically,
   * so that no packet meets a partial rule set.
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
   * Runs `firewall-cmd` and returns its output. Undefined if it is not installed, firewalld is not running, or it exits
   * with an error, which is also how it answers a query with "no".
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

  /** Reads a kernel parameter, given as a path below /proc/sys. Undefined if it does not exist. */
  sysctl(path: string): Promise<string | undefined> {
    return fromKernel(() => readFileSync(`/proc/sys/${path}`, 'utf8').trim());
  }

  /** Inserts the missing rules at the head of a chain of the filter table. */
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

  /** Removes all rules whose comment has this prefix from the chain. A missing chain is not an error. */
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
   * Deletes conntrack entries on the host or in a process's network namespace. It succeeds if there are none, or if the
   * process has ended. The kernel's list is read first, to avoid starting `conntrack` when nothing matches.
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
        // The exit code is the same for no match and for a failure, so list what is left to tell them apart.
        const left = await conntrack('-L', match);
        if (left.code === 0 && left.stdout.trim() === '') break;
        if (where.kind === 'process' && (await this.hasEnded(where.pid))) return;
        if (attempt === FORGET_ATTEMPTS_MAX)
          throw failureOf(`conntrack -D ${conntrackWords(match).join(' ')}`, deletion);
      }
    }
  }

  /** Kills the TCP sockets connected to these addresses in a process's network namespace. Their owners get an error. */
  async resetConnections(pid: number, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const match = addresses.flatMap((address, index) => (index === 0 ? ['dst', address] : ['or', 'dst', address]));
    const argv = ['nsenter', '-t', String(pid), '-n', 'ss', '--kill', '--tcp', '--numeric', ...match] as const;
    const result = await this.commands.run(argv, { timeoutMs: COMMAND_TIMEOUT_MS, signal });
    if (result.code !== 0 && !(await this.hasEnded(pid))) throw failureOf('ss --kill', result);
  }

  /**
   * The listening TCP and UDP sockets of this network namespace in these families. It is expensive: to list a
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

  /** The process that owns a listening socket. Undefined if it cannot be determined. */
  async ownerOf(listener: Listener): Promise<SocketOwner | undefined> {
    return listener.inode === 0 ? undefined : await findSocketOwner(listener.inode);
  }

  /** The number of TCP connections in a process's network namespace that are not accepted yet. 0 if it has ended. */
  async waitingConnections(pid: number): Promise<number> {
    const tables = await Promise.all(['tcp', 'tcp6'].map((file) => readOrEmpty(`/proc/${pid}/net/${file}`)));
    return tables.reduce((sum, table) => sum + countWaiting(table), 0);
  }

  /** The number of TCP sockets in the network namespace of a process, which is cheap to read; 0 when it is gone. */
  async tcpSocketCount(pid: number): Promise<number> {
    return (await socketCountIn(pid, 'sockstat')) + (await socketCountIn(pid, 'sockstat6'));
  }

  /** Where a process's network namespace listens for TCP, such as "[::1]:80". Empty if the process has ended. */
  async listeningAddresses(pid: number): Promise<string[]> {
    const tables = await Promise.all(['tcp', 'tcp6'].map((file) => readOrEmpty(`/proc/${pid}/net/${file}`)));
    return parseListeningAddresses(tables.join('\n'));
  }

  /** Whether a process's network namespace has a TCP listener on a non-loopback address. Undefined if it has ended. */
  async isListening(pid: number): Promise<boolean | undefined> {
    const isOpen = ({ address }: Listener): boolean => !address.startsWith('127.') && address !== '::1';
    // For each table, the kernel walks the connection hash of the whole machine. IPv4 always has the engine's resolver,
    // so it is read last, and IPv6 only if it has a socket.
    const files = (await socketCountIn(pid, 'sockstat6')) > 0 ? ['tcp6', 'tcp'] : ['tcp'];
    for (const file of files) {
      const table = await readOrEmpty(`/proc/${pid}/net/${file}`);
      if (table === '') return undefined;
      if ([...parseListeners('tcp', table), ...parseListeners('tcp', table, 'ipv6')].some(isOpen)) return true;
    }
    return false;
  }

  /** Whether br_netfilter is loaded, so that bridged frames can pass through the packet filter. */
  async filtersBridges(): Promise<boolean> {
    return (await this.sysctl('net/bridge/bridge-nf-call-iptables')) !== undefined;
  }

  /** Whether this kernel can translate the addresses of SCTP. */
  async tracksSctp(): Promise<boolean> {
    return (await this.sysctl('net/netfilter/nf_conntrack_sctp_timeout_established')) !== undefined;
  }

  /** The unique identity of a process's network namespace. Undefined if there is no such process. */
  networkNamespace(pid: number): Promise<string | undefined> {
    return fromKernel(() => readlinkSync(`/proc/${pid}/ns/net`));
  }

  /** Whether the process runs under userns-remap, or on a node that is an unprivileged container itself. */
  async isInUserNamespace(pid: number): Promise<boolean> {
    const map = await fromKernel(() => readFileSync(`/proc/${pid}/uid_map`, 'utf8'));
    return map !== undefined && !/^\s*0\s+0\s+4294967295\s*$/.test(map);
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

export function failureOf(what: string, result: CommandResult): HostNetworkError {
  const output = result.stderr.trim().slice(0, 1000) || 'no output';
  return new HostNetworkError('refused', `"${what}" exited with code ${result.code}: ${output}`);
}

/**
 * Reads one value from /proc, or undefined if it is missing. No disk is involved, so a synchronous read is much cheaper
 * than a trip through the thread pool. Every pass does this for every container.
 */
function fromKernel(read: () => string): Promise<string | undefined> {
  try {
    return Promise.resolve(read());
  } catch {
    return Promise.resolve(undefined);
  }
}

async function socketCountIn(pid: number, file: 'sockstat' | 'sockstat6'): Promise<number> {
  return countTcpSockets((await fromKernel(() => readFileSync(`/proc/${pid}/net/${file}`, 'utf8'))) ?? '');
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
