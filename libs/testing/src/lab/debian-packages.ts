import { rmSync, writeFileSync } from 'node:fs';
import { mustRunCommand, runCommand } from './command.ts';
import { withFileLock } from './file-lock.ts';
import { LabError } from './lab-error.ts';

/** A download over a slow line; beyond that somebody should look. */
const APT_TIMEOUT_MS = 10 * 60_000;

/** Read by Debian's maintainer scripts before they start a service; 101 means "do not" (invoke-rc.d(8)). */
const POLICY_FILE = '/usr/sbin/policy-rc.d';

/** apt-get waits for dpkg's lock but not for that of the package lists, and there is only one policy file. */
const LOCK_FILE = '/run/lock/skep-lab-apt';

export interface EnsurePackagesOptions {
  /** Told in plain words what is missing and what is done about it. */
  readonly log?: (line: string) => void;
}

/**
 * Installs those of the Debian packages that are missing, without what they only recommend, and without letting them
 * start services: a Docker Engine of the machine's own is not wanted. Does nothing, quickly, when all are there.
 * Several processes may call it at once; they install in turn.
 */
export async function ensureDebianPackages(
  packages: readonly string[],
  options: EnsurePackagesOptions = {},
): Promise<readonly string[]> {
  const log = options.log ?? (() => undefined);
  const missing = await missingPackages(packages);
  if (missing.length === 0) {
    log(`Debian packages are installed: ${packages.join(', ')}`);
    return [];
  }
  if (process.getuid?.() !== 0) {
    const message =
      `Cannot install the Debian packages ${missing.join(' ')} without root. ` + 'Install them, or run as root.';
    throw new LabError('unavailable', message);
  }
  // Asked again under the lock: the process that held it may have installed some of them.
  return await withFileLock(LOCK_FILE, async () => install(await missingPackages(missing), log), 2 * APT_TIMEOUT_MS);
}

async function install(missing: readonly string[], log: (line: string) => void): Promise<readonly string[]> {
  if (missing.length === 0) return missing;
  log(`installing Debian packages that are missing: ${missing.join(' ')}`);
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  const waitForLock = ['-o', 'DPkg::Lock::Timeout=300'];
  await mustRunCommand(['apt-get', ...waitForLock, 'update', '-q'], { env, timeoutMs: APT_TIMEOUT_MS });
  await withoutServiceStarts(log, async () => {
    const command = ['apt-get', ...waitForLock, 'install', '-q', '-y', '--no-install-recommends', ...missing];
    await mustRunCommand(command, { env, timeoutMs: APT_TIMEOUT_MS });
  });
  const still = await missingPackages(missing);
  if (still.length > 0) throw new LabError('unavailable', `apt-get succeeded but did not install ${still.join(', ')}.`);
  log(`installed ${missing.join(', ')}`);
  return missing;
}

/** The packages of the list that dpkg does not call installed, from the output of `dpkg-query --show`. */
export function selectMissing(packages: readonly string[], queryOutput: string): string[] {
  const installed = new Set<string>();
  for (const line of queryOutput.split('\n')) {
    const [name, status] = line.split(' ');
    if (name !== undefined && status === 'installed') installed.add(name);
  }
  return packages.filter((name) => !installed.has(name));
}

async function missingPackages(packages: readonly string[]): Promise<string[]> {
  for (const name of packages) {
    if (!/^[a-z0-9][a-z0-9+.-]+$/.test(name)) {
      throw new LabError('bad-request', `Cannot install "${name}": want the name of a Debian package.`);
    }
  }
  // A package that dpkg has never heard of makes it end with 1, and is simply not in the output.
  const format = '${Package} ${db:Status-Status}\\n';
  const query = await runCommand(['dpkg-query', '--show', `--showformat=${format}`, ...packages]);
  return selectMissing(packages, query.stdout);
}

/**
 * A policy that is there already stays in force: it is the machine's, and a container's usually says "do not" anyway.
 */
async function withoutServiceStarts(log: (line: string) => void, work: () => Promise<void>): Promise<void> {
  let written = false;
  try {
    writeFileSync(POLICY_FILE, '#!/bin/sh\nexit 101\n', { mode: 0o755, flag: 'wx' });
    written = true;
    log(`services are not started meanwhile (${POLICY_FILE}, removed afterwards)`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  try {
    await work();
  } finally {
    if (written) rmSync(POLICY_FILE, { force: true });
  }
}
