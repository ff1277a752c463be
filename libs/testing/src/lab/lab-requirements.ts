import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';

/** Programs that every lab runs, with the Debian package each is in. */
const PROGRAMS: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  nsenter: 'util-linux',
  flock: 'util-linux',
  umount: 'mount',
};

/** Programs that a lab with engines runs too. */
const ENGINE_PROGRAMS: Readonly<Record<string, string>> = {
  dockerd: 'docker.io',
  containerd: 'containerd',
  runc: 'runc',
  iptables: 'iptables',
};

/** Debian packages that a lab with engines, and a cluster on it, need. For `ensureDebianPackages`. */
export const LAB_PACKAGES: readonly string[] = [
  'busybox-static',
  'conntrack',
  'docker.io',
  'iproute2',
  'iptables',
  'mount',
  'nftables',
];

/** The same with what encrypted networks and the accelerator want. */
export const DATA_PLANE_PACKAGES: readonly string[] = [
  ...LAB_PACKAGES,
  'bpftool',
  'clang',
  'wireguard-go',
  'wireguard-tools',
];

/**
 * What the build, the unit tests and any integration spec may take for granted. A spec that needs more, such as
 * Prometheus, installs that itself.
 */
export const TEST_PACKAGES: readonly string[] = [
  ...DATA_PLANE_PACKAGES,
  'ca-certificates',
  'chromium',
  'curl',
  'haproxy',
  'iputils-ping',
  'linux-libc-dev',
  'openssl',
  'pebble',
  'procps',
  'restic',
  'rsync',
  'tinyproxy-bin',
];

/** Why this machine cannot run a lab, as one sentence, or undefined if it can. */
export function requireLab(options: { readonly engines?: boolean } = {}): string | undefined {
  if (process.platform !== 'linux') return `A lab needs Linux network namespaces; this is ${process.platform}.`;
  if (process.getuid?.() !== 0) return 'A lab makes network namespaces and runs engines: it needs root.';
  const programs = { ...PROGRAMS, ...(options.engines === false ? {} : ENGINE_PROGRAMS) };
  const missing = Object.entries(programs).filter(([program]) => findOnPath(program) === undefined);
  if (missing.length > 0) {
    const names = missing.map(([program, debianPackage]) => `${program} (Debian package ${debianPackage})`);
    return `A lab needs programs that are not installed: ${names.join(', ')}.`;
  }
  const trial = spawnSync('unshare', ['--net', 'true'], { timeout: 5_000, encoding: 'utf8' });
  if (trial.status !== 0) return `A lab needs network namespaces, which are not allowed here: ${trial.stderr.trim()}`;
  return undefined;
}

/** The path of a program on the PATH; undefined when it is not there. */
export function findOnPath(program: string): string | undefined {
  for (const directory of (process.env['PATH'] ?? '').split(':')) {
    try {
      accessSync(`${directory}/${program}`, constants.X_OK);
      return `${directory}/${program}`;
    } catch {
      // Not in this directory.
    }
  }
  return undefined;
}
