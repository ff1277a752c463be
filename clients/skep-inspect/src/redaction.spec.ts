import { expect, it } from 'vitest';
import { redact } from './redaction.ts';

it("hides the keys of routes' certificates, of open orders and of the cluster's authorities", () => {
  const certificate = { issued: { chainPem: 'chain', keyPem: 'SECRET' }, acme: { order: { keyPem: 'SECRET' } } };
  const cluster = { proxyKeys: { acmeKeyPem: 'SECRET', internalCaPem: 'root', internalKeyPem: 'SECRET' } };
  const text = JSON.stringify([redact('certificate', certificate), redact('cluster', cluster)]);
  expect(text).toMatch(/"chain".*"root"/);
  expect(text).not.toContain('SECRET');
});

it("hides a receiver's URL", () => {
  const receiver = { id: 'team', url: 'https://chat.test/SECRET' };
  expect(redact('receiver', receiver)).toEqual({ id: 'team', url: '(redacted)' });
});
