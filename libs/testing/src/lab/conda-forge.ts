import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { mustRunCommand } from './command.ts';
import { LAB_CACHE } from './debian-suite.ts';
import { withFileLock } from './file-lock.ts';
import { LabError } from './lab-error.ts';
import { findOnPath } from './lab-requirements.ts';

const INSTALL_TIMEOUT_MS = 10 * 60_000;

/**
 * The path of a program that Debian does not have: from the PATH, else from its conda-forge package, which micromamba
 * installs into the lab's cache. With neither it prints why and returns undefined, so that the caller skips its tests.
 * In CI (`CI=true`) it rejects instead. `ignoresPath` is for a name that Debian gives to an older program.
 */
export async function condaForgeProgram(
  program: string,
  condaPackage: string,
  { ignoresPath } = { ignoresPath: false },
): Promise<string | undefined> {
  const onPath = ignoresPath ? undefined : findOnPath(program);
  if (onPath !== undefined) return onPath;
  const prefix = `${LAB_CACHE}/conda-forge/${condaPackage}`;
  // Written last: an interrupted installation starts over.
  const complete = `${prefix}/complete`;
  if (!existsSync(complete) && findOnPath('micromamba') === undefined) {
    const problem =
      `${program} is ${ignoresPath ? 'missing. Install' : 'not on the PATH. Install it, or install'} ` +
      `micromamba to get ${condaPackage} from conda-forge.`;
    if (process.env['CI'] === 'true') throw new LabError('unavailable', problem);
    process.stderr.write(`Skipping tests: ${problem}\n`);
    return undefined;
  }
  const install = async (): Promise<void> => {
    if (existsSync(complete)) return;
    rmSync(prefix, { recursive: true, force: true });
    const create = [
      'create',
      '--yes',
      '--quiet',
      '--prefix',
      prefix,
      '--override-channels',
      '--channel',
      'conda-forge',
    ];
    await mustRunCommand(['micromamba', ...create, condaPackage], { timeoutMs: INSTALL_TIMEOUT_MS });
    writeFileSync(complete, '');
  };
  await withFileLock(`${prefix}.lock`, install, INSTALL_TIMEOUT_MS);
  return `${prefix}/bin/${program}`;
}
