// @module-tag openssl
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { CliError } from '../cli/cli-error.ts';
import { parseExpiry } from '../spec/since.ts';
import { decodeBundle, encodeBundle } from './bundle.ts';

const directory = mkdtempSync(join(tmpdir(), 'skep-context-'));
afterAll(() => rmSync(directory, { recursive: true }));

const [key, certificate, file] = ['key.pem', 'cert.pem', 'ci.tar'].map((name) => join(directory, name));
const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ci'.split(' ');
let context;
let bundle;
beforeAll(() => {
  execFileSync('openssl', [...request, '-keyout', key, '-out', certificate], { stdio: 'pipe' });
  context = {
    ...{ user: 'ci', clusterId: 'c1', managerAddresses: ['127.0.0.1:1'] },
    rootCertificatePem: readFileSync(certificate, 'utf8'),
    certificatePem: readFileSync(certificate, 'utf8'),
    privateKeyPem: readFileSync(key, 'utf8'),
  };
  bundle = encodeBundle(context, '127.0.0.1:2376');
  writeFileSync(file, bundle);
});

function home() {
  const HOME = mkdtempSync(join(directory, 'home-'));
  const swarmctl = (line, environment = {}) =>
    runCommandLine(line.split(' '), { environment: { HOME, ...environment } });
  return { HOME, swarmctl };
}

describe('a bundle', () => {
  it('is read as it was written', () => {
    expect(decodeBundle('ci.tar', bundle)).toEqual(context);
  });

  it('is refused with an explanation, or still has its key, however it is damaged', () => {
    const position = fc.nat({ max: bundle.length - 1 });
    fc.assert(
      fc.property(fc.array(fc.tuple(position, fc.nat({ max: 255 })), { maxLength: 4 }), position, (changes, cut) => {
        const damaged = Buffer.from(bundle);
        for (const [at, byte] of changes) damaged[at] = byte;
        let result;
        try {
          result = decodeBundle('ci.tar', changes.length > 0 ? damaged : damaged.subarray(0, cut)).privateKeyPem;
        } catch (error) {
          result = error instanceof CliError ? error.message : String(error);
        }
        expect(result).toMatch(/^Cannot import ci\.tar: |PRIVATE KEY/);
      }),
      { numRuns: 300 },
    );
  });
});

describe('contexts', () => {
  it('are imported privately, made current, listed without their key, and removed', async () => {
    const { HOME, swarmctl } = home();
    expect((await swarmctl(`context import prod ${file}`)).code).toBe(0);
    expect(statSync(join(HOME, '.config/skep/contexts/prod.json')).mode & 0o777).toBe(0o600);
    expect((await swarmctl(`context import prod ${file}`)).err).toContain('already exists');
    await swarmctl('context use prod');
    expect(JSON.parse((await swarmctl('context ls --format json')).out)).toEqual([
      expect.objectContaining({ name: 'default', current: false }),
      { name: 'prod', current: true, user: 'ci', clusterId: 'c1', managerAddresses: ['127.0.0.1:1'] },
    ]);
    expect((await swarmctl('context rm prod')).err).toContain('Commands now use the local socket');
    expect((await swarmctl('context ls -q')).out).toBe('default\n');
  });

  it('rank below SKEP_HOST when current, and above it when given as a flag', async () => {
    const { swarmctl } = home();
    const SKEP_HOST = `unix://${directory}/none.sock`;
    await swarmctl(`context import prod ${file}`);
    await swarmctl('context use prod');
    const unreachable = (text) => ({ code: 4, err: expect.stringContaining(text) });
    expect(await swarmctl('node ls')).toMatchObject(unreachable('context prod (127.0.0.1:1)'));
    expect(await swarmctl('node ls', { SKEP_HOST })).toMatchObject(unreachable('none.sock'));
    expect(await swarmctl('node ls --context prod', { SKEP_HOST })).toMatchObject(unreachable('context prod'));
  });

  it.each([
    ['--context prod leave --force', 'cannot run remotely'],
    ['--context prod -H unix:///none node ls', 'Specify only one'],
    ['--context staging node ls', 'There is no context "staging"'],
    ['context use ../prod', 'Invalid context name'],
    ['context rm default', 'stands for the local socket'],
    [`context import other ${key}`, 'it is not a tar archive'],
  ])('refuse "%s"', async (line, problem) => {
    const { swarmctl } = home();
    await swarmctl(`context import prod ${file}`);
    expect(await swarmctl(line)).toMatchObject({ code: 2, err: expect.stringContaining(problem) });
  });
});

it.each([
  ['90d', 1_000 + 90 * 86_400_000],
  ['1d12h', 1_000 + 36 * 3_600_000],
  ['2030-01-02T03:04:05Z', Date.UTC(2030, 0, 2, 3, 4, 5)],
  ['never', undefined],
  ...['0', '90', '-1d', '1970-01-01T00:00:00Z', '99999999999d'].map((text) => [text, 'refused']),
])('reads --expires %s', (text, expected) => {
  const parsed = parseExpiry(text, 1_000);
  expect(parsed.kind === 'value' ? parsed.value : 'refused').toBe(expected);
});
