import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { mustRunCommand, runCommand } from './command.ts';
import { withFileLock } from './file-lock.ts';
import { LabError } from './lab-error.ts';
import { findOnPath, PACKAGE_PROGRAMS } from './lab-requirements.ts';

/** A download over a slow line; beyond that somebody should look. */
const APT_TIMEOUT_MS = 10 * 60_000;

/** Read by Debian's maintainer scripts before they start a service; 101 means "do not" (invoke-rc.d(8)). */
const POLICY_FILE = '/usr/sbin/policy-rc.d';

/** apt-get waits for dpkg's lock but not for that of the package lists, and there is only one policy file. */
const LOCK_FILE = '/run/lock/skep-lab-apt';

const APT_GET = ['apt-get', '-q', '-o', 'DPkg::Lock::Timeout=300'];
const APT_INSTALL = [
  ...[...APT_GET, 'install', '--yes', '--no-install-recommends'],
  // By default, apt also upgrades whatever is built from the same source as a new package.
  ...['-o', 'APT::Get::Upgrade-By-Source-Package=false', '-o', 'APT::Get::AutomaticRemove=false'],
];
const APT_OPTIONS = {
  // needrestart would restart the machine's services after an installation.
  env: { DEBIAN_FRONTEND: 'noninteractive', NEEDRESTART_SUSPEND: '1', SKEP_INSTALLING: '1', LC_ALL: 'C' },
  timeoutMs: APT_TIMEOUT_MS,
};

/** The packages that an installation would change. */
interface AptPlan {
  readonly added: readonly string[];
  readonly upgraded: readonly string[];
  readonly removed: readonly string[];
}

/**
 * Installs those of the Debian packages whose programs the machine lacks, and prints what it installs. It starts no
 * service. If apt would remove a package for that, or upgrade one without SKEP_ALLOW_UPGRADES=true, it changes nothing
 * and rejects. Several processes may call it at once; they install in turn.
 */
export async function ensureDebianPackages(packages: readonly string[]): Promise<void> {
  const missing = await missingPackages(packages);
  if (missing.length === 0) return;
  if (findOnPath('apt-get') === undefined) {
    const names = missing.flatMap((name) => PACKAGE_PROGRAMS[name] ?? name).join(', ');
    throw new LabError('unavailable', `This machine lacks ${names}. Install that with its package manager.`);
  }
  if (process.getuid?.() !== 0) {
    const message = `Cannot install the packages ${missing.join(' ')} without root. Install them, or run as root.`;
    throw new LabError('unavailable', message);
  }
  // Asked again under the lock: the process that held it may have installed some of them.
  await withFileLock(LOCK_FILE, async () => install(await missingPackages(missing)), 2 * APT_TIMEOUT_MS);
}

/** Like `ensureDebianPackages`, for work that can be skipped. Returns why they were not installed, or undefined. */
export async function tryDebianPackages(packages: readonly string[]): Promise<string | undefined> {
  try {
    await ensureDebianPackages(packages);
    return undefined;
  } catch (error) {
    if (!(error instanceof LabError) || error.code === 'bad-request') throw error;
    return error.message;
  }
}

async function install(missing: readonly string[]): Promise<void> {
  if (missing.length === 0) return;
  const names = missing.join(' ');
  await updatePackageLists();
  const plan = await mustRunCommand([...APT_INSTALL, '--simulate', ...missing], APT_OPTIONS);
  const { added, upgraded, removed } = parseAptPlan(plan);
  if (removed.length > 0) {
    const problem = `Did not install ${names}, because apt would remove ${removed.join(' ')}.`;
    throw new LabError('unavailable', `${problem} Put the missing programs on the PATH in another way.`);
  }
  if (upgraded.length > 0 && process.env['SKEP_ALLOW_UPGRADES'] !== 'true') {
    const problem = `Did not install ${names}, because apt would upgrade ${upgraded.join(' ')}.`;
    throw new LabError('unavailable', `${problem} Upgrade first, or set SKEP_ALLOW_UPGRADES=true.`);
  }
  process.stdout.write(`Installing Debian packages: ${names}\n`);
  const dependencies = added.filter((name) => !missing.includes(name));
  if (dependencies.length > 0) process.stdout.write(`  with their dependencies: ${dependencies.join(' ')}\n`);
  if (upgraded.length > 0) process.stdout.write(`  and upgrading: ${upgraded.join(' ')}\n`);
  await withoutServiceStarts(() => mustRunCommand([...APT_INSTALL, '--no-remove', ...missing], APT_OPTIONS));
  const still = await missingPackages(missing);
  if (still.length > 0) throw new LabError('unavailable', `apt-get succeeded but did not install ${still.join(', ')}.`);
}

/** One broken source fails the update although the others work, so the next command decides whether it mattered. */
export async function updatePackageLists(): Promise<void> {
  await runCommand([...APT_GET, 'update'], APT_OPTIONS);
}

/** Reads the output of `apt-get --simulate`, in which an upgrade has the installed version in brackets. */
function parseAptPlan(output: string): AptPlan {
  const namesOf = (line: RegExp): string[] => [...output.matchAll(line)].map(([, name = '']) => name);
  return {
    added: namesOf(/^Inst (\S+) \(/gm),
    upgraded: namesOf(/^Inst (\S+) \[/gm),
    removed: namesOf(/^(?:Remv|Purg) (\S+)/gm),
  };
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
  const wanted = [...new Set(packages)].filter((name) => PACKAGE_PROGRAMS[name]?.every(findOnPath) !== true);
  if (wanted.length === 0 || findOnPath('dpkg-query') === undefined) return wanted;
  // A package that dpkg has never heard of makes it end with 1, and is simply not in the output.
  const format = '${Package} ${db:Status-Status}\\n';
  const query = await runCommand(['dpkg-query', '--show', `--showformat=${format}`, ...wanted]);
  return selectMissing(wanted, query.stdout);
}

/**
 * A policy that is there already stays in force: it is the machine's, and a container's usually says "do not" anyway.
 * Ours applies only to our own apt-get, so one that an interrupted run leaves behind blocks nothing.
 */
async function withoutServiceStarts(work: () => Promise<unknown>): Promise<void> {
  const header = "#!/bin/sh\n# Written by Skep's tests. It is safe to delete.\n";
  const isOurs = !existsSync(POLICY_FILE) || readFileSync(POLICY_FILE, 'utf8').startsWith(header);
  if (isOurs) writeFileSync(POLICY_FILE, `${header}[ -z "$SKEP_INSTALLING" ] || exit 101\n`, { mode: 0o755 });
  try {
    await work();
  } finally {
    if (isOurs) rmSync(POLICY_FILE, { force: true });
  }
}
