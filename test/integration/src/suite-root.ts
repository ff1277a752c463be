import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import {
  DEBIAN_KEYRING,
  debianMirror,
  ensureDebianPackages,
  LAB_CACHE,
  mustRunCommand,
  NEWEST_SUITE,
  withFileLock,
} from '@skep/testing';

/** Enough to boot and log in, and the clients that tests use. No Docker Engine and none of the tools that Skep runs. */
const BASE_PACKAGES = [
  'systemd',
  'systemd-sysv',
  'dbus',
  'openssh-server',
  'openssh-client',
  'sudo',
  'passwd',
  'docker-cli',
  'curl',
];

const BOOTSTRAP_TIMEOUT_MS = 15 * 60_000;

/**
 * A root file system of Debian's newest suite, built once and cached. The packages that a .deb needs or recommends are
 * downloaded but not installed, so apt can install them on a machine that has no route to a mirror.
 */
export async function suiteRoot(deb: string): Promise<string> {
  const fields = '--showformat=${Depends}, ${Recommends}, ca-certificates, git, xz-utils, wireguard-go, ufw';
  const depends = await mustRunCommand(['dpkg-deb', fields, '--show', deb]);
  const key = createHash('sha256').update(`${BASE_PACKAGES.join()} ${depends}`).digest('hex').slice(0, 12);
  const root = `${LAB_CACHE}/root-${NEWEST_SUITE}-${key}`;
  await withFileLock(`${root}.lock`, () => bootstrapIfMissing(root, depends), BOOTSTRAP_TIMEOUT_MS);
  return root;
}

async function bootstrapIfMissing(root: string, depends: string): Promise<void> {
  if (existsSync(root)) return;
  await ensureDebianPackages(['mmdebstrap', 'debian-archive-keyring']);
  const unfinished = mkdtempSync(`${root}.`);
  try {
    await mustRunCommand(
      [
        'mmdebstrap',
        // Its mounts are then in a namespace of its own, and cannot outlive it.
        '--mode=unshare',
        '--variant=apt',
        `--keyring=${DEBIAN_KEYRING}`,
        `--include=${BASE_PACKAGES.join()}`,
        ...(await downloadSettings()).map((setting) => `--aptopt=${setting}`),
        '--skip=cleanup/apt',
        '--customize-hook=APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get satisfy --yes --download-only "$DEPENDS"',
        NEWEST_SUITE,
        `${unfinished}/root`,
        await debianMirror(),
      ],
      { env: { DEPENDS: depends }, timeoutMs: BOOTSTRAP_TIMEOUT_MS },
    );
    renameSync(`${unfinished}/root`, root);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

/** How this machine's apt reaches its mirror (proxy, certificates, dates). mmdebstrap does not read that itself. */
async function downloadSettings(): Promise<string[]> {
  const settings = await mustRunCommand(['apt-config', 'dump', '--no-empty', 'Acquire']);
  return settings.split('\n').filter((line) => /^Acquire::(https?::|Check-)/i.test(line));
}
