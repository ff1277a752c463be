import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { mustRunCommand } from './command.ts';
import { downloadSuitePackages, LAB_CACHE, NEWEST_SUITE } from './debian-suite.ts';
import { withFileLock } from './file-lock.ts';
import { LabError } from './lab-error.ts';

const CHOICES = ['system', 'current', 'containerd'] as const;

/**
 * Which Docker Engine and network tools the labs of this process run.
 * - `system`: those installed on this machine.
 * - `current`: those of Debian's newest suite.
 * - `containerd`: the same, configured like Engine 29: the containerd image store, and no API below 1.44.
 */
export type EngineChoice = (typeof CHOICES)[number];

const VARIABLE = 'SKEP_TEST_ENGINE';

const DIRECTORY = `${LAB_CACHE}/engine-${NEWEST_SUITE}`;
const ROOT = `${DIRECTORY}/root`;
const BIN = `${DIRECTORY}/bin`;
/** Written last: an interrupted download or unpacking starts over. */
const COMPLETE = `${DIRECTORY}/complete`;
const PROVISION_TIMEOUT_MS = 20 * 60_000;

/** Package -> the programs that it puts on the PATH. */
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  'docker.io': ['dockerd', 'docker-proxy'],
  containerd: ['containerd', 'containerd-shim-runc-v2'],
  runc: ['runc'],
  nftables: ['nft'],
  iproute2: ['ip', 'bridge', 'ss'],
  conntrack: ['conntrack'],
  iptables: ['xtables-nft-multi'],
};

/** The choice in `SKEP_TEST_ENGINE`; `system` when it is not set. */
export function chosenEngine(): EngineChoice {
  const given = process.env[VARIABLE] || 'system';
  const choice = CHOICES.find((one) => one === given);
  if (choice !== undefined) return choice;
  throw new LabError('bad-request', `${VARIABLE} is "${given}". Use one of: ${CHOICES.join(', ')}.`);
}

/**
 * Makes this process and its children run the chosen engine and tools, by way of the PATH. The newest suite's are
 * downloaded and unpacked at their first use; nothing is installed on the machine.
 */
export async function useEngine(choice: EngineChoice = chosenEngine()): Promise<void> {
  if (choice !== 'system') await provisionCurrentEngine();
  process.env['PATH'] = choice === 'system' ? systemPath() : `${BIN}:${systemPath()}`;
  process.env[VARIABLE] = choice;
}

/** The PATH that leads to this machine's own programs, whichever engine is chosen. */
export function systemPath(): string {
  return (process.env['PATH'] ?? '')
    .split(':')
    .filter((directory) => directory !== BIN)
    .join(':');
}

async function provisionCurrentEngine(): Promise<void> {
  if (existsSync(COMPLETE)) return;
  const provision = async (): Promise<void> => {
    if (existsSync(COMPLETE)) return;
    rmSync(DIRECTORY, { recursive: true, force: true });
    const archives = await downloadSuitePackages([...Object.keys(PROGRAMS), 'tini', 'patchelf'], `${DIRECTORY}/apt`);
    for (const archive of archives) await mustRunCommand(['dpkg-deb', '--extract', archive, ROOT]);
    rmSync(`${DIRECTORY}/apt`, { recursive: true });
    await linkPrograms();
    writeFileSync(COMPLETE, '');
  };
  await withFileLock(`${DIRECTORY}.lock`, provision, PROVISION_TIMEOUT_MS);
}

/**
 * The suite's programs need the suite's C library. They are patched to name it and its loader, because a wrapper script
 * would be bypassed when dockerd, the shim or runc re-execute themselves.
 */
async function linkPrograms(): Promise<void> {
  const libraries = findEntry(`${ROOT}/usr/lib`, /-linux-gnu$/);
  const loader = findEntry(libraries, /^ld-linux-/);
  const patchelf = [loader, '--library-path', libraries, findProgram('patchelf')];
  mkdirSync(BIN);
  for (const name of Object.values(PROGRAMS).flat()) {
    const program = findProgram(name);
    await mustRunCommand([
      ...patchelf,
      '--set-interpreter',
      loader,
      '--force-rpath',
      '--set-rpath',
      libraries,
      program,
    ]);
    symlinkSync(program, `${BIN}/${name}`);
  }
  symlinkSync(findProgram('tini-static'), `${BIN}/docker-init`);
  for (const name of ['iptables', 'ip6tables'].flatMap((base) => [base, `${base}-save`, `${base}-restore`])) {
    const script =
      `#!/bin/sh\nexport XTABLES_LIBDIR=${libraries}/xtables\n` + `exec ${BIN}/xtables-nft-multi ${name} "$@"\n`;
    writeFileSync(`${BIN}/${name}`, script, { mode: 0o755 });
  }
}

function findProgram(name: string): string {
  const paths = ['bin', 'sbin', 'libexec/docker'].map((directory) => `${ROOT}/usr/${directory}/${name}`);
  // An absolute symbolic link would lead to this machine's own program.
  const found = paths.find((path) => existsSync(path) && realpathSync(path).startsWith(ROOT));
  if (found === undefined) throw new LabError('unavailable', `Debian ${NEWEST_SUITE} has no program "${name}".`);
  return realpathSync(found);
}

function findEntry(directory: string, pattern: RegExp): string {
  const name = readdirSync(directory).find((entry) => pattern.test(entry));
  if (name === undefined) throw new LabError('unavailable', `Nothing in ${basename(directory)} matches ${pattern}.`);
  return `${directory}/${name}`;
}
