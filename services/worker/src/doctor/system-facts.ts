import { access, constants } from 'node:fs/promises';
import { release } from 'node:os';
import type { NodeCertificates, StateDirectory } from '@skep/adapter-state-dir';
import { validityOf } from '@skep/adapter-x509';
import type { OptionalPrograms } from '@skep/contracts';
import type { Clock, CommandRunner, ContainerEngine, DiskUsage } from '@skep/ports';
import type { Program, SystemFacts } from './system-findings.ts';

/** For each program and each call to the engine. The leader waits somewhat longer for the whole report. */
const TIMEOUT_MS = 4_000;

const PROGRAMS: readonly Program[] = [
  { name: 'nft', package: 'nftables' },
  { name: 'ip', package: 'iproute2' },
  { name: 'bridge', package: 'iproute2' },
  { name: 'iptables', package: 'iptables' },
  { name: 'iptables-restore', package: 'iptables' },
  { name: 'conntrack', package: 'conntrack' },
  { name: 'nsenter', package: 'util-linux' },
  { name: 'unshare', package: 'util-linux' },
];

const OPTIONAL_PROGRAMS = ['rsync', 'restic'];

interface KernelFeature {
  readonly feature: string;
  readonly modules: string;
  /** Succeeds when the kernel has the feature. */
  readonly argv: readonly [string, ...string[]];
}

const link = (...type: string[]): KernelFeature['argv'] => ['ip', 'link', 'add', 'trial', 'type', ...type];
const rule = (hook: string, statement: string): KernelFeature['argv'] => {
  return ['nft', `add table ip t; add chain ip t c { type ${hook} priority 0; }; add rule ip t c ${statement}`];
};

/**
 * Each is tried in a network namespace of its own, which ends with the command. Lists of modules would miss what is
 * built in or loaded on demand. What filters bridged traffic is reported by the network checks.
 */
const KERNEL_FEATURES: readonly KernelFeature[] = [
  { feature: 'bridges', modules: 'bridge', argv: link('bridge') },
  { feature: 'veth devices', modules: 'veth', argv: link('veth') },
  { feature: 'VXLAN', modules: 'vxlan', argv: link('vxlan', 'id', '1', 'dstport', '7789') },
  { feature: 'connection tracking', modules: 'nf_tables nft_ct', argv: rule('filter hook output', 'ct state new') },
  {
    feature: 'load balancing in nftables',
    modules: 'nft_chain_nat nft_nat nft_numgen nft_hash',
    argv: rule('nat hook output', 'jhash ip saddr mod 2 0 dnat to numgen inc mod 1 map { 0 : 192.0.2.1 }'),
  },
  { feature: 'masquerading', modules: 'nft_chain_nat nft_masq', argv: rule('nat hook postrouting', 'masquerade') },
  {
    feature: 'route lookups and rejections in nftables',
    modules: 'nft_fib_ipv4 nft_reject_ipv4',
    argv: rule('filter hook prerouting', 'fib daddr type local reject'),
  },
];

export interface SystemFactsDependencies {
  readonly engine: Pick<ContainerEngine, 'describe' | 'diskUsage'>;
  readonly state: Pick<StateDirectory, 'space'>;
  readonly certificates: () => NodeCertificates;
  readonly commands: CommandRunner;
  readonly clock: Clock;
}

/** Reads what a node has. Changes nothing on it. */
export async function readSystemFacts(
  dependencies: SystemFactsDependencies,
  signal: AbortSignal,
): Promise<SystemFacts> {
  const { engine, state, commands, clock } = dependencies;
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const installed = await Promise.all(PROGRAMS.map(({ name }) => isOnPath(name)));
  const missingPrograms = PROGRAMS.filter((_, index) => !installed[index]);
  const has = (program: string): boolean => missingPrograms.every(({ name }) => name !== program);
  const triable = KERNEL_FEATURES.filter(({ argv }) => has('unshare') && has(argv[0]));
  const [described, stateDisk, imageDisk, nftVersion, failures] = await Promise.all([
    engine.describe(deadline).then((node) => ({ version: node.engine.version }), messageOf),
    state.space().then(toDiskUsage, messageOf),
    engine.diskUsage(deadline).catch(messageOf),
    has('nft') ? readNftVersion(commands, signal) : '',
    Promise.all(triable.map((feature) => tryFeature(feature, commands, signal))),
  ]);
  const { certificatePem, rootCertificatePem } = dependencies.certificates();
  return {
    nowMs: clock.wallTimeMs(),
    engine: described,
    missingPrograms,
    nftVersion,
    kernelRelease: release(),
    missingFeatures: failures.flat(),
    stateDisk,
    imageDisk,
    certificate: validityOf(certificatePem),
    rootCertificate: validityOf(rootCertificatePem),
  };
}

export async function findOptionalPrograms(): Promise<OptionalPrograms> {
  const installed = await Promise.all(OPTIONAL_PROGRAMS.map(isOnPath));
  return { missing: OPTIONAL_PROGRAMS.filter((_, index) => !installed[index]) };
}

async function tryFeature(
  { feature, modules, argv }: KernelFeature,
  commands: CommandRunner,
  signal: AbortSignal,
): Promise<SystemFacts['missingFeatures']> {
  const { code, stderr } = await commands.run(['unshare', '--net', ...argv], { timeoutMs: TIMEOUT_MS, signal });
  return code === 0 ? [] : [{ feature, modules, error: stderr.split('\n', 1)[0] ?? '' }];
}

async function readNftVersion(commands: CommandRunner, signal: AbortSignal): Promise<string> {
  const { stdout } = await commands.run(['nft', '--version'], { timeoutMs: TIMEOUT_MS, signal });
  return /\d+(\.\d+)+/.exec(stdout)?.[0] ?? '';
}

async function isOnPath(program: string): Promise<boolean> {
  const directories = (process.env['PATH'] ?? '').split(':');
  const tried = await Promise.allSettled(directories.map((one) => access(`${one}/${program}`, constants.X_OK)));
  return tried.some(({ status }) => status === 'fulfilled');
}

function toDiskUsage({ availableBytes, totalBytes }: Awaited<ReturnType<StateDirectory['space']>>): DiskUsage {
  return { usedBytes: totalBytes - availableBytes, totalBytes };
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
