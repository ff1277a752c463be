import { createReadStream } from 'node:fs';
import { formatBytes } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import { SshError } from '../ssh/root-process.ts';
import { quote } from '../ssh/root-shell.ts';
import type { Machine } from './machine.ts';
import { CACHE, INSTALL_UNIT, type MachineFacts } from './machine-facts.ts';
import { type DebianPackage, findDowngrade, type Packages } from './packages.ts';
import { type Steps, waitUntil } from './steps.ts';

/** Copying and apt depend on the links to the machine and to its mirror. A dead link ends the connection sooner. */
const TRANSFER = { timeoutMs: 60 * 60_000 };
const FILE = `${CACHE}/skep.deb`;
const LOG = `${CACHE}/install.log`;

/** needrestart, which Ubuntu has, would restart the Docker Engine and with it the containers. */
const APT =
  'env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get --yes --quiet=2 -o DPkg::Lock::Timeout=60 ' +
  '-o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold';
/** What other packages recommend includes a whole kernel. */
const APT_INSTALL = `${APT} install --no-remove --no-install-recommends`;

/** Prints what a new machine lacks and can get: what Skep recommends, and what Docker needs but only recommends. */
const LIST_EXTRAS = `
names="$(dpkg-deb --field ${FILE} Recommends | sed 's/([^)]*)//g; s/,//g') ca-certificates git xz-utils"
command -v docker > /dev/null || names="$names docker-cli"
! grep -qs Y /sys/module/apparmor/parameters/enabled || names="$names apparmor"
for name in $names; do
  policy=$(apt-cache policy "^$name\\$")
  case $policy in *'Installed: (none)'*'Candidate: '[0-9]*) printf '%s ' "$name" ;; esac
done`;

export interface StagedPackage extends DebianPackage {
  /** Installs it on the machine, without a download. */
  readonly command: string;
}

/** The package for a machine. Throws CliError if there is none, or if it is older than what the machine has. */
export function packageFor(name: string, facts: MachineFacts, packages: Packages): DebianPackage {
  if (facts.architecture === '' || !facts.hasSystemd) {
    const remedy = 'Install Skep there by hand, with the install.sh of a tarball.';
    throw new CliError('failed', `${name} is not a Debian or Ubuntu system with apt and systemd. ${remedy}`);
  }
  const chosen = packages.choose(facts.architecture, name);
  const downgrade = facts.installed && findDowngrade(facts.installed, chosen);
  if (downgrade === undefined) return chosen;
  throw new CliError('failed', `${name} ${downgrade}. Skep cannot be downgraded: use a newer package.`);
}

/** Whether the machine has this build, and runs no other. */
export function runsPackage({ installed, runsReplacedFiles }: MachineFacts, chosen: DebianPackage): boolean {
  return installed?.version === chosen.version && installed.digest === chosen.digest && !runsReplacedFiles;
}

/** A new machine often installs its updates in the first minutes. */
export function untilAptIsFree(machine: Machine, subject: string, steps: Steps): Promise<void> {
  return waitUntil(steps, {
    subject,
    look: async () => {
      const { lockHolder } = await machine.readFacts();
      return lockHolder === '' ? [] : [`The dpkg lock is held by ${lockHolder}.`];
    },
    failure: (missing) =>
      new CliError('failed', `${subject} is busy:\n${missing}\nLet that finish, or allow more time with --timeout.`),
  });
}

/** Puts the package and all that it needs on the machine, without installing anything. */
export async function stagePackage(
  machine: Machine,
  chosen: DebianPackage,
  { subject, isNew }: { readonly subject: string; readonly isNew: boolean },
  steps: Steps,
): Promise<StagedPackage> {
  await untilAptIsFree(machine, subject, steps);
  const isWhole = `echo '${chosen.sha256}  ${FILE}' | sha256sum --check --status`;
  if ((await machine.attempt(isWhole)).code !== 0) {
    // The whole input is read also if the disk is full: the shell would take the rest for commands.
    const store = `mkdir -p ${CACHE} && cat > ${FILE} || { cat > /dev/null; rm -f ${FILE}; exit 1; }`;
    const receive = `head -c ${chosen.sizeBytes} | { ${store}; }`;
    const check = `${isWhole} || { echo 'The copy is damaged.' >&2; exit 1; }`;
    const input = withProgress(chosen, subject, steps);
    await machine.run('store the package', `${receive}\n${check}`, { ...TRANSFER, input });
  }
  steps.progress.note(`${subject}: downloading the packages that Skep needs`);
  // A source that is broken need not be one that Skep's packages come from.
  const update = `${APT} update || true`;
  const extras = isNew
    ? await machine.run('update the lists of packages', `{ ${update}; } >&2${LIST_EXTRAS}`, TRANSFER)
    : '';
  const install = `${APT_INSTALL} --reinstall ${FILE} ${extras}`;
  const download = `${install} --download-only`;
  await machine.run(
    'prepare the installation',
    isNew ? download : `${download} || { ${update}; ${download}; }`,
    TRANSFER,
  );
  return { ...chosen, command: install };
}

async function* withProgress(chosen: DebianPackage, subject: string, { progress }: Steps): AsyncIterable<Buffer> {
  const { file, sizeBytes } = chosen;
  let sentBytes = 0;
  for await (const chunk of createReadStream(file, { end: sizeBytes - 1, highWaterMark: 1 << 18 })) {
    yield chunk as Buffer;
    sentBytes += (chunk as Buffer).length;
    const line = `${subject}: copying the package, ${formatBytes(sentBytes)} of ${formatBytes(sizeBytes)}`;
    // Without a terminal: the start, the middle and the end.
    progress.show(line, { phase: `${subject} copy`, share: sentBytes / sizeBytes / 5 });
  }
}

/** Installs the staged package, which restarts Skep's daemons. Throws CliError unless the machine then runs it. */
export async function installPackage(machine: Machine, chosen: StagedPackage): Promise<void> {
  // apt cannot reinstall a package whose last installation has failed halfway.
  const finish = `! dpkg -s skep | grep -Eq '^Status: .*(half-configured|unpacked)' || dpkg --configure skep`;
  await runApt(machine, `{ ${finish}; ${chosen.command}; }`);
  // A policy-rc.d can forbid the package to restart its units.
  const restart = (await machine.readFacts()).runsReplacedFiles ? '/usr/lib/skep/start-units.sh upgrade' : '';
  await machine.run('restart Skep', `rm -f ${FILE}; ${restart}`, { timeoutMs: 180_000 });
  if (runsPackage(await machine.readFacts(), chosen)) return;
  throw new CliError('failed', `${machine.name} does not run ${chosen.file} after its installation. See ${LOG} there.`);
}

/** Installs what encryption needs and the machine lacks. */
export async function installWireguard(machine: Machine): Promise<void> {
  const lacking = await machine.run(
    'look for WireGuard',
    `command -v wg > /dev/null || echo wireguard-tools
    unshare --net ip link add trial type wireguard || command -v wireguard-go > /dev/null || echo wireguard-go`,
  );
  if (lacking !== '') await runApt(machine, `${APT_INSTALL} ${lacking.replaceAll('\n', ' ')}`);
}

/** In a unit of its own, so that a lost connection does not leave dpkg half done. */
async function runApt(machine: Machine, command: string): Promise<void> {
  const unit = `systemd-run --quiet --wait --collect --unit ${INSTALL_UNIT} sh -c ${quote(`${command} > ${LOG} 2>&1`)}`;
  try {
    await machine.run('install packages', `mkdir -p ${CACHE}; ${unit} || { cat ${LOG} >&2; exit 1; }`, TRANSFER);
  } catch (cause) {
    if (!(cause instanceof SshError)) throw cause;
    throw new CliError('unreachable', `${cause.message} An installation that has begun finishes by itself.`, { cause });
  }
}
