import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { mustRunCommand, runCommand } from './command.ts';
import { updatePackageLists } from './debian-packages.ts';
import { LAB_CACHE } from './debian-suite.ts';
import { withFileLock } from './file-lock.ts';
import { LabError } from './lab-error.ts';
import { findOnPath } from './lab-requirements.ts';

const DOWNLOAD_TIMEOUT_MS = 10 * 60_000;

const UNPACK = 'apt-get download busybox-static; dpkg-deb --extract *.deb .; [ -d bin ] || ln -s usr/bin bin';

/**
 * The path of a BusyBox that runs in an image without libraries. Debian installs a dynamically linked one by default,
 * which installing busybox-static would remove. That package is then unpacked into the lab's cache instead.
 */
export async function staticBusybox(): Promise<string> {
  const own = findOnPath('busybox');
  if (own !== undefined && !(await runCommand(['ldd', own])).stdout.includes('=>')) return own;
  if (findOnPath('apt-get') === undefined) {
    throw new LabError('unavailable', 'The test image needs a statically linked busybox. Put one on the PATH.');
  }
  const cached = `${LAB_CACHE}/busybox`;
  const download = async (): Promise<void> => {
    if (existsSync(cached)) return;
    process.stdout.write(`Downloading Debian's static BusyBox to ${cached}\n`);
    const cwd = `${cached}.download`;
    rmSync(cwd, { recursive: true, force: true });
    mkdirSync(cwd);
    await updatePackageLists();
    await mustRunCommand(['sh', '-ec', UNPACK], { cwd, timeoutMs: DOWNLOAD_TIMEOUT_MS });
    renameSync(`${cwd}/bin/busybox`, cached);
    rmSync(cwd, { recursive: true });
  };
  await withFileLock(`${cached}.lock`, download, DOWNLOAD_TIMEOUT_MS);
  return cached;
}
