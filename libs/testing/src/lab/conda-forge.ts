import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { mustRunCommand } from './command.ts';
import { LAB_CACHE } from './debian-suite.ts';
import { withFileLock } from './file-lock.ts';
import { findOnPath } from './lab-requirements.ts';

const INSTALL_TIMEOUT_MS = 10 * 60_000;

/**
 * The path of a program that Debian does not have: from the PATH, else from its conda-forge package, which micromamba
 * installs into the lab's cache. With neither it says so and returns undefined, and `needsPrograms` skips the tests.
 * `ignoresPath` is for a name that Debian gives to an older program. The package may have a version: "postgresql=15".
 */
export async function condaForgeProgram(
  program: string,
  condaPackage: string,
  { ignoresPath } = { ignoresPath: false },
): Promise<string | undefined> {
  const onPath = ignoresPath ? undefined : findOnPath(program);
  if (onPath !== undefined) return onPath;
  const prefix = `${LAB_CACHE}/conda-forge/${condaPackage.replace('=', '-')}`;
  // Written last: an interrupted installation starts over.
  const complete = `${prefix}/complete`;
  if (!existsSync(complete) && findOnPath('micromamba') === undefined) {
    process.stderr.write(`${program} is missing. Install micromamba to get ${condaPackage} from conda-forge.\n`);
    return undefined;
  }
  const install = async (): Promise<void> => {
    if (existsSync(complete)) return;
    process.stdout.write(`Installing ${condaPackage} from conda-forge in ${prefix}\n`);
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
