// The real apt and dpkg, with a repository, a package database and a root directory of the test's own.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { ensureDebianPackages, mustRunCommand, tryDebianPackages } from '@skep/testing';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

const root = mkdtempSync('/var/tmp/skep-apt-');
const installed = () => mustRunCommand(['dpkg-query', '--show', '--showformat=${Package}=${Version} ']);
const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true);

beforeAll(async () => {
  for (const folder of ['next/DEBIAN', 'lists/partial', 'archives/partial', 'var/lib/dpkg', 'repository', 'parts']) {
    mkdirSync(`${root}/${folder}`, { recursive: true });
  }
  const packages = [
    ['docker-ce', 1, ''],
    ['library', 1, ''],
    ['library', 2, ''],
    ['docker.io', 1, 'Conflicts: docker-ce\n'],
    ['rival', 1, 'Conflicts: docker-ce\n'],
    ['demanding', 1, 'Depends: library (>= 2)\n'],
    ['sibling', 2, 'Source: library\nDepends: extra\n'],
    ['extra', 1, ''],
  ];
  for (const [name, version, more] of packages) {
    const control = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: -\nDescription: -\n${more}`;
    writeFileSync(`${root}/next/DEBIAN/control`, control);
    const add = `dpkg-deb --build ../next $0
      dpkg-deb --field $0 >> Packages
      echo "Filename: ./$0\nSize: $(stat -c %s $0)\nSHA256: $(sha256sum $0 | cut -c -64)\n" >> Packages`;
    await mustRunCommand(['sh', '-ec', add, `${name}_${version}.deb`], { cwd: `${root}/repository` });
  }
  writeFileSync(`${root}/sources.list`, `deb [trusted=yes] file:${root}/repository ./\n`);
  writeFileSync(
    `${root}/apt.conf`,
    `Dir { Etc "${root}"; Etc::Parts "parts"; State "${root}"; Cache "${root}"; Log "${root}"; };
    Dir::State::status "${root}/var/lib/dpkg/status";
    DPkg::Options { "--root=${root}"; "--log=/dev/null"; };`,
  );
  vi.stubEnv('APT_CONFIG', `${root}/apt.conf`).stubEnv('DPKG_ADMINDIR', `${root}/var/lib/dpkg`);
  vi.stubEnv('SKEP_ALLOW_UPGRADES', undefined);
  const dpkg = ['dpkg', `--root=${root}`, '--log=/dev/null', '--install', 'docker-ce_1.deb', 'library_1.deb'];
  await mustRunCommand(dpkg, { cwd: `${root}/repository` });
});

afterAll(() => rmSync(root, { recursive: true }));

it('uses a dockerd that another package has brought', async () => {
  await ensureDebianPackages(['docker.io']);
  expect(await installed()).toBe('docker-ce=1 library=1 ');
});

it.each([
  ['rival', 'apt would remove docker-ce'],
  ['demanding', 'apt would upgrade library'],
])('installs nothing along with %s, for which %s', async (name, reason) => {
  await expect(ensureDebianPackages(['extra', name])).rejects.toThrow(reason);
  expect(await tryDebianPackages(['extra', name])).toMatch(reason);
  expect(await installed()).toBe('docker-ce=1 library=1 ');
});

it('says what it installs, and upgrades no package of the same source', async () => {
  await ensureDebianPackages(['sibling', 'library']);
  expect(await installed()).toBe('docker-ce=1 extra=1 library=1 sibling=2 ');
  expect(printed.mock.calls.join('')).toContain('packages: sibling\n  with their dependencies: extra\n');
});

it('upgrades if that is allowed, but still removes nothing', async () => {
  vi.stubEnv('SKEP_ALLOW_UPGRADES', 'true');
  await expect(ensureDebianPackages(['rival'])).rejects.toThrow('apt would remove docker-ce');
  await ensureDebianPackages(['demanding']);
  expect(await installed()).toBe('demanding=1 docker-ce=1 extra=1 library=2 sibling=2 ');
});
