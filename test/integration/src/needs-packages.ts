import { type SkipOptions, skipUnless, tryDebianPackages } from '@skep/testing';

/** Installs Debian packages, or skips the tests where that is refused, such as for the upgrade of another package. */
export async function needsPackages(packages: readonly string[]): Promise<SkipOptions> {
  const obstacle = await tryDebianPackages(packages);
  return obstacle === undefined ? {} : skipUnless(false, obstacle);
}
