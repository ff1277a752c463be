import { ensureDebianPackages, LabError, type SkipOptions, skipUnless } from '@skep/testing';

/** Installs Debian packages, or skips the tests where that is refused, such as for the upgrade of another package. */
export async function needsPackages(packages: readonly string[]): Promise<SkipOptions> {
  try {
    await ensureDebianPackages(packages);
    return {};
  } catch (error) {
    if (error instanceof LabError && error.code === 'unavailable') return skipUnless(false, error.message);
    throw error;
  }
}
