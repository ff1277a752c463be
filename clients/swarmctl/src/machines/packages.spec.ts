import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { tarOf } from '../../testing/tar-archive.ts';
import { packageFor, runsPackage } from './install.ts';
import { parseFacts } from './machine-facts.ts';
import { compareVersions, Packages, parsePackage } from './packages.ts';

function aDeb({ name = 'skep', version = '0.3.0', architecture = 'amd64', level = '10' } = {}) {
  const fields = [`Package: ${name}`, `Version: ${version}`, `Architecture: ${architecture}`];
  const control = [...fields, ...(level === '' ? [] : [`Skep-Feature-Level: ${level}`])].join('\n');
  const members = {
    'debian-binary': Buffer.from('2.0\n'),
    'control.tar.gz': gzipSync(tarOf({ name: './control', text: control }, { name: './md5sums', text: 'sums' })),
    'data.tar.gz': Buffer.from('odd'),
  };
  const parts = Object.entries(members).flatMap(([member, data]) => [
    Buffer.from(`${member.padEnd(16)}1700000000  0     0     100644  ${String(data.length).padEnd(10)}\`\n`),
    data,
    Buffer.alloc(data.length % 2, '\n'),
  ]);
  return Buffer.concat([Buffer.from('!<arch>\n'), ...parts]);
}

async function directoryOf(...debs: Buffer[]) {
  const directory = await mkdtemp(path.join(tmpdir(), 'packages-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  for (const [index, deb] of debs.entries()) await writeFile(`${directory}/skep_${index}.deb`, deb);
  return directory;
}

const DIGEST = createHash('sha256').update('sums').digest('hex');
const factsOf = (lines: string) => parseFacts(`${lines}\nsystemd=yes\napt=yes\narchitecture=amd64\n`);

describe('packages', () => {
  it.each([
    ['0.2.0', '0.10.0'],
    ['0.3.0~rc.1', '0.3.0'],
    ['0.3.0~rc.2', '0.3.0~rc.10'],
    ['0.3.0', '0.3.0+next'],
    ['0.3', '0.3.1'],
  ])('have %s before %s', (older, newer) => {
    expect([compareVersions(older, newer), compareVersions(newer, older), compareVersions(newer, newer)]).toEqual([
      -1, 1, 0,
    ]);
  });

  it('are refused when cut off, or of another program', () => {
    const deb = aDeb();
    for (let length = 0; length < deb.length - 1; length += 1) {
      expect(() => parsePackage('x.deb', deb.subarray(0, length))).toThrow('not a complete package');
    }
    expect(() => parsePackage('x.deb', aDeb({ name: 'vim' }))).toThrow('not a package of Skep');
  });

  it('give every machine the newest release, or none', async () => {
    const older = aDeb({ version: '0.2.0', architecture: 'arm64' });
    const packages = await Packages.read(await directoryOf(aDeb({ version: '0.2.0' }), aDeb(), older));
    expect(packages.choose('amd64', 'm1').version).toBe('0.3.0');
    expect(() => packages.choose('arm64', 'm1')).toThrow(/m1 is an arm64 machine.* 0\.3\.0 for amd64.*deb-arm64/);
    await expect(Packages.read(await directoryOf())).rejects.toThrow('There is no skep_*.deb');
  });

  it.each([
    ['package=installed 0.4.0 11', {}, /has Skep 0\.4\.0, and the package has the older 0\.3\.0/],
    ['package=installed 0.3.0 10', { level: '' }, /supports feature level 10/],
    ['manifest={ "version": "0.4.0-rc.1" }', {}, /has Skep 0\.4\.0~rc\.1/],
    ['apt=', {}, /not a Debian or Ubuntu system/],
  ])('are refused for a machine with %s', async (lines, deb, message) => {
    const packages = await Packages.read(await directoryOf(aDeb(deb)));
    expect(() => packageFor('m1', factsOf(lines), packages)).toThrow(message);
  });

  it.each([
    [`package=installed 0.3.0 10\ndigest=${DIGEST}`, true],
    ['package=installed 0.3.0 10\ndigest=another', false],
    [`package=half-configured 0.3.0 10\ndigest=${DIGEST}`, false],
    [`package=installed 0.3.0 10\ndigest=${DIGEST}\nreplaced=/usr/lib/skep/bin/node (deleted)`, false],
    ['package=config-files 0.9.0 12', false],
  ])('count as running with %j: %s', async (lines, isRunning) => {
    const facts = factsOf(lines);
    expect(runsPackage(facts, packageFor('m1', facts, await Packages.read(await directoryOf(aDeb()))))).toBe(isRunning);
  });
});
