import { access, constants } from 'node:fs/promises';
import { release } from 'node:os';
import type { CommandRunner } from '@skep/ports';
import type { BoundedChecks } from '../../network/doctor/bounded-checks.ts';
import { runKernelTrials } from './kernel-trials.ts';
import type { MachineFacts, Program } from './machine-findings.ts';

const COMMAND_TIMEOUT_MS = 30_000;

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

/** Reads which programs and kernel a machine has, and what they can do. Changes nothing on it. */
export async function readMachineFacts(commands: CommandRunner, checks: BoundedChecks): Promise<MachineFacts> {
  const installed = await Promise.all(PROGRAMS.map(({ name }) => isOnPath(name)));
  const missingPrograms = PROGRAMS.filter((_, index) => !installed[index]);
  const isInstalled = (program: string): boolean => missingPrograms.every(({ name }) => name !== program);
  const versionOf = async (program: string, flag: string): Promise<string> => {
    if (!(await isOnPath(program))) return '';
    const result = await checks.run(`the version of ${program}`, (signal) =>
      commands.run([program, flag], { timeoutMs: COMMAND_TIMEOUT_MS, signal }),
    );
    return /\d+(\.\d+)+/.exec(result?.stdout ?? '')?.[0] ?? '';
  };
  const [trials, nft, iptables, iproute2, wg] = await Promise.all([
    runKernelTrials(commands, isInstalled, checks),
    versionOf('nft', '--version'),
    versionOf('iptables', '--version'),
    versionOf('ip', '-V'),
    versionOf('wg', '--version'),
  ]);
  return { missingPrograms, versions: { nft, iptables, iproute2, wg, Linux: release() }, ...trials };
}

async function isOnPath(program: string): Promise<boolean> {
  const directories = (process.env['PATH'] ?? '').split(':');
  const tried = await Promise.allSettled(directories.map((one) => access(`${one}/${program}`, constants.X_OK)));
  return tried.some(({ status }) => status === 'fulfilled');
}
