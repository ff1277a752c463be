import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { readJson, ROOT } from './checkout.ts';

interface BundledPackage {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

/** The licenses of the npm packages that `inputs` (bundled files, relative to the checkout) belong to. */
export function thirdPartyNotices(inputs: readonly string[]): string {
  const folders = inputs.flatMap((input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input) ?? []);
  const notices = [...new Set(folders)].sort().map((folder) => noticeOf(path.resolve(ROOT, folder)));
  return ['Skep includes the following packages.', ...notices].join(`\n\n${'-'.repeat(79)}\n\n`);
}

function noticeOf(folder: string): string {
  const { name, version, license = 'see below' } = readJson<BundledPackage>(path.join(folder, 'package.json'));
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|copying|notice)/i.test(entry.name))
    .map((entry) => readFileSync(path.join(folder, entry.name), 'utf8').trim());
  return [`${name} ${version} (${license})`, ...texts].join('\n\n');
}
