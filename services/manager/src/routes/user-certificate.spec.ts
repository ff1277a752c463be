import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { createRouteRoot, X509Signer } from '@skep/adapter-x509';
import { checkParser, malformedText } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { findCertificateProblem, parsePair } from './user-certificate.ts';

const nowMs = Date.parse('2026-05-01T00:00:00Z');
const DAY_MS = 86_400_000;
const signer = new X509Signer();
const root = await createRouteRoot('user', nowMs);
const { privateKeyPem: keyPem, requestPem } = await signer.createRequest();
const leaf = await signer.issueForServer(root, requestPem, ['app.test', '*.app.test'], { nowMs, durationMs: DAY_MS });
const GOOD = { host: 'app.test', certificatePem: leaf + root.certificatePem, keyPem, nowMs };
const PKCS8 = { type: 'pkcs8', format: 'pem' };

it.each(['app.test', 'www.app.test', '*.app.test'])('accepts a pair that covers %s', (host) => {
  expect(findCertificateProblem({ ...GOOD, host })).toBeUndefined();
});

it('takes only the chain and the key from one file with other text', () => {
  const text = `Bag Attributes\n${keyPem}# comment\n${GOOD.certificatePem}`.replaceAll('\n', '\r\n');
  expect(parsePair({ ...GOOD, certificatePem: text, keyPem: text })).toMatchObject({
    chainPem: GOOD.certificatePem,
    keyPem,
    notAfterMs: nowMs + DAY_MS,
  });
});

it.each([
  ['does not cover other.test', { host: 'other.test' }],
  ['does not cover a.b.app.test', { host: 'a.b.app.test' }],
  ['does not cover *.www.app.test', { host: '*.www.app.test' }],
  ['expired at 2026-05-02', { nowMs: nowMs + DAY_MS }],
  ['not valid before', { nowMs: nowMs - DAY_MS }],
  ['does not match', { keyPem: root.privateKeyPem }],
  ["host's certificate first", { certificatePem: root.certificatePem + leaf }],
  ['not readable', { certificatePem: keyPem }],
  ['not readable', { certificatePem: leaf + root.certificatePem.slice(0, 200) }],
  ['more than 10', { certificatePem: leaf.repeat(11) }],
  ['no readable private key', { keyPem: leaf }],
  ['passphrase', { keyPem: createPrivateKey(keyPem).export({ ...PKCS8, cipher: 'aes-128-cbc', passphrase: 'x' }) }],
  ['at least 2048 bits', { keyPem: generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey.export(PKCS8) }],
])('refuses a pair with "%s"', (problem, change) => {
  expect(findCertificateProblem({ ...GOOD, ...change })).toContain(problem);
});

it('never throws for damaged text', () =>
  checkParser(malformedText(leaf + keyPem), (text) => {
    findCertificateProblem({ ...GOOD, certificatePem: text, keyPem: text });
  }));
