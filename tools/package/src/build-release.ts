// The last step of "npm run build". Usage: build-release.ts [DIRECTORY]
import path from 'node:path';
import { MANIFEST, RELEASE } from './checkout.ts';
import { buildRelease } from './release.ts';

const release = path.resolve(process.argv[2] ?? RELEASE);
try {
  await buildRelease(release);
  process.stdout.write(`Skep ${MANIFEST.version} was built in ${release}.\n`);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
