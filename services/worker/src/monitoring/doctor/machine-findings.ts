import type { NetworkFinding } from '@skep/contracts';
import { finding } from '../../network/doctor/finding.ts';
import { MISSING_EXTENSIONS_REMEDY } from '../../network/host/firewall-failures.ts';

/** The oldest supported versions, those of Ubuntu 22.04. The install guide and deploy/debian/control repeat them. */
export const OLDEST_VERSIONS = {
  nft: '1.0.2',
  iptables: '1.8.7',
  iproute2: '5.15',
  wg: '1.0.20210914',
  Linux: '5.15',
} as const;

type Component = keyof typeof OLDEST_VERSIONS;

export interface Program {
  readonly name: string;
  /** The Debian package that has it. */
  readonly package: string;
}

/** A sample of the worker's rules that did not load. */
export interface RefusedRules {
  readonly program: 'nft' | 'iptables';
  readonly purpose: string;
  /** The consequence of running without these rules. Undefined if no task can start without them. */
  readonly loss: string | undefined;
  readonly error: string;
}

/** The programs and the kernel of a machine. */
export interface MachineFacts {
  readonly missingPrograms: readonly Program[];
  /** Empty where a version is not known. */
  readonly versions: Readonly<Record<Component, string>>;
  /** Kernel features that were tried and failed. */
  readonly missingFeatures: readonly { readonly feature: string; readonly modules: string; readonly error: string }[];
  readonly refusedRules: readonly RefusedRules[];
}

export function machineFindings(facts: MachineFacts): NetworkFinding[] {
  return [
    ...facts.missingPrograms.map(({ name, package: debianPackage }) => {
      const message = `The program "${name}" is not installed.`;
      return finding('tool-missing', 'error', message, `Install the package ${debianPackage}.`);
    }),
    ...versionFindings(facts.versions),
    ...facts.missingFeatures.map(({ feature, modules, error }) => {
      const remedy =
        `Run "modprobe -a ${modules}". If that fails, install the kernel's modules, ` +
        'or reboot after a kernel upgrade.';
      return finding('kernel-module', 'error', `The kernel does not provide ${feature}: ${error}`, remedy);
    }),
    ...facts.refusedRules.map(refusalFinding),
  ];
}

/** An old version is only a warning, because distributions backport. The trials show whether it works. */
function versionFindings(versions: MachineFacts['versions']): NetworkFinding[] {
  return (Object.keys(OLDEST_VERSIONS) as Component[]).flatMap((name) => {
    const [version, oldest] = [versions[name], OLDEST_VERSIONS[name]];
    if (version === '' || version.localeCompare(oldest, 'en', { numeric: true }) >= 0) return [];
    const severity = name === 'nft' && version.startsWith('0.') ? 'error' : 'warning';
    const message = `${name} ${version} is older than any version that Skep supports.`;
    return [finding('tool-version', severity, message, `Install ${name} ${oldest} or newer.`)];
  });
}

function refusalFinding({ program, purpose, loss, error }: RefusedRules): NetworkFinding {
  const message = `${program} refuses Skep's rules for ${purpose} (${error}). ${loss ?? 'No task can start.'}`;
  const remedy =
    program === 'iptables'
      ? MISSING_EXTENSIONS_REMEDY
      : `Use nft ${OLDEST_VERSIONS.nft} or newer, and Linux ${OLDEST_VERSIONS.Linux} or newer with all its netfilter ` +
        'modules. Reboot if the kernel was upgraded.';
  return finding('rules-refused', loss === undefined ? 'error' : 'warning', message, remedy);
}
