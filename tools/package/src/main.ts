import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { RELEASE } from './checkout.ts';
import { buildDebianPackage, debianPackageName } from './debian-package.ts';
import { ARCHITECTURES, linuxNode } from './node-runtime.ts';
import { buildNpmPackage, NPM_PACKAGE_NAME } from './npm-package.ts';
import { isInstalled } from './programs.ts';
import { buildTarball, tarballName } from './tarball.ts';

const HELP = `Usage: npm run package -- [--output DIRECTORY] [TARGET...]

Packages the release built by "npm run build", and writes SHA256SUMS. The default directory is deploy/dist.
The targets are deb-amd64, deb-arm64, tar-amd64, tar-arm64 and npm. The default is all of them.
`;

interface Target {
  readonly name: string;
  readonly fileName: string;
  /** `stage` is a new folder for the target's own use. */
  readonly build: (file: string, stage: string) => void;
}

function allTargets(scratch: string): Target[] {
  const forLinux = ARCHITECTURES.flatMap((architecture): Target[] => {
    let binary: string | undefined;
    const node = (): string => (binary ??= linuxNode(architecture, scratch));
    return [
      {
        name: `deb-${architecture}`,
        fileName: debianPackageName(architecture),
        build: (file, stage) => buildDebianPackage(file, stage, architecture, node()),
      },
      {
        name: `tar-${architecture}`,
        fileName: tarballName(architecture),
        build: (file, stage) => buildTarball(file, stage, node()),
      },
    ];
  });
  return [...forLinux, { name: 'npm', fileName: NPM_PACKAGE_NAME, build: buildNpmPackage }];
}

function selectTargets(targets: readonly Target[], names: readonly string[]): readonly Target[] {
  const unknown = names.find((name) => !targets.some((target) => target.name === name));
  if (unknown !== undefined) throw new Error(`Unknown target "${unknown}".\n\n${HELP}`);
  if (names.length > 0) return targets.filter(({ name }) => names.includes(name));
  if (isInstalled('dpkg-deb')) return targets;
  process.stderr.write('Skipping the .deb packages: dpkg-deb is not installed. Install dpkg to build them.\n');
  return targets.filter(({ name }) => !name.startsWith('deb-'));
}

function buildTargets(names: readonly string[], output: string, scratch: string): void {
  const targets = selectTargets(allTargets(scratch), names);
  if (!existsSync(RELEASE)) throw new Error(`${RELEASE} is missing. Run "npm run build" first.`);
  mkdirSync(output, { recursive: true });
  let sums = '';
  for (const { name, fileName, build } of targets) {
    const file = path.join(output, fileName);
    build(file, path.join(scratch, name));
    sums += `${createHash('sha256').update(readFileSync(file)).digest('hex')}  ${fileName}\n`;
    process.stdout.write(`${file}\n`);
  }
  writeFileSync(path.join(output, 'SHA256SUMS'), sums);
}

const scratch = mkdtempSync(path.join(tmpdir(), 'skep-package-'));
try {
  const { values, positionals } = parseArgs({
    options: { output: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
    allowPositionals: true,
  });
  if (values.help === true) process.stdout.write(HELP);
  else buildTargets(positionals, path.resolve(values.output ?? path.dirname(RELEASE)), scratch);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
