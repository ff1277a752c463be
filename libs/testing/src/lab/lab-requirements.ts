import { accessSync, constants } from 'node:fs';

/**
 * The programs that the tests use from each package. A machine that has them from elsewhere, such as dockerd from
 * docker-ce, does not get the package. For a package that is not listed, dpkg decides.
 */
export const PACKAGE_PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(
    [
      ...['bpftool', 'chromium', 'clang', 'conntrack', 'curl', 'gcc', 'git', 'haproxy', 'iptables', 'mount'],
      ...['bzip2', 'lz4', 'openssl', 'restic', 'rsync', 'shellcheck', 'tcpdump'],
    ].map((name) => [name, [name]]),
  ),
  'busybox-static': ['busybox'],
  'docker-cli': ['docker'],
  'docker.io': ['dockerd'],
  iproute2: ['ip', 'bridge', 'ss'],
  'iputils-ping': ['ping'],
  nftables: ['nft'],
  'openssh-client': ['ssh', 'ssh-keygen'],
  'systemd-container': ['systemd-nspawn'],
  'tinyproxy-bin': ['tinyproxy'],
  'wireguard-tools': ['wg'],
  'xz-utils': ['xz'],
  zstd: ['pzstd'],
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

/** What the full suite's specs may take for granted. One that needs more, such as Prometheus, installs it. */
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
