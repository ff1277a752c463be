import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { X509Signer } from './signer.ts';

const NOW_MS = Date.UTC(2026, 10, 21);
const DAY_MS = 24 * 60 * 60 * 1000;
const HOUR_MS = 60 * 60 * 1000;
const manager = { nodeId: 'node1', role: 'manager', clusterId: 'cluster1' } as const;
const signer = new X509Signer();
const root = await signer.createRoot('default', NOW_MS);

async function issueFor(
  subject: { nodeId: string; role: 'worker' | 'manager'; clusterId: string },
  durationMs = DAY_MS,
) {
  const request = await signer.createRequest();
  const certificatePem = await signer.issue(root, request.requestPem, subject, { nowMs: NOW_MS, durationMs });
  return { ...request, certificatePem };
}

describe('X509Signer', () => {
  it('makes a self-signed root called swarm-ca that lasts 20 years', () => {
    const certificate = new X509Certificate(root.certificatePem);
    expect(certificate.subject).toBe('CN=swarm-ca');
    expect(certificate.ca).toBe(true);
    expect(certificate.verify(certificate.publicKey)).toBe(true);
    expect(Date.parse(certificate.validTo)).toBe(NOW_MS + 630_720_000_000);
  });

  it.each([
    { role: 'manager', unit: 'swarm-manager', names: 'DNS:swarm-manager, DNS:node1, DNS:swarm-ca' },
    { role: 'worker', unit: 'swarm-worker', names: 'DNS:swarm-worker, DNS:node1' },
  ] as const)('gives a $role the subject and names that Swarm gives it', async ({ role, unit, names }) => {
    const issued = await issueFor({ ...manager, role });
    const certificate = new X509Certificate(issued.certificatePem);
    expect(certificate.subject).toBe(`O=cluster1\nOU=${unit}\nCN=node1`);
    expect(certificate.subjectAltName).toBe(names);
    expect(certificate.checkPrivateKey(createPrivateKey(issued.privateKeyPem))).toBe(true);
    expect(Date.parse(certificate.validFrom)).toBe(NOW_MS - HOUR_MS);
    expect(Date.parse(certificate.validTo)).toBe(NOW_MS + DAY_MS);
    expect(certificate.ca).toBe(false);
  });

  it('makes certificates that openssl verifies', { tags: 'openssl' }, async () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'skep-x509-'));
    try {
      writeFileSync(path.join(directory, 'root.crt'), root.certificatePem);
      writeFileSync(path.join(directory, 'node.crt'), (await issueFor(manager)).certificatePem);
      const args = ['verify', '-x509_strict', '-attime', String(NOW_MS / 1000), '-CAfile', 'root.crt', 'node.crt'];
      expect(execFileSync('openssl', args, { cwd: directory, encoding: 'utf8' })).toBe('node.crt: OK\n');
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it('recognises what it signed, and reports subject and end', async () => {
    const { certificatePem } = await issueFor(manager);
    expect(await signer.verify(root.certificatePem, certificatePem, NOW_MS)).toEqual({
      subject: manager,
      notAfterMs: NOW_MS + DAY_MS,
    });
  });

  it('recognises a certificate under either root of a bundle', async () => {
    const other = await signer.createRoot('default', NOW_MS);
    const { certificatePem } = await issueFor(manager);
    const bundle = other.certificatePem + root.certificatePem;
    expect(await signer.verify(bundle, certificatePem, NOW_MS)).toMatchObject({ subject: manager });
  });

  it('does not recognise an expired, a not yet valid or a foreign certificate, nor the root as a node', async () => {
    const { certificatePem } = await issueFor(manager);
    const foreign = await signer.createRoot('default', NOW_MS);
    expect(await signer.verify(root.certificatePem, certificatePem, NOW_MS + 2 * DAY_MS)).toBeUndefined();
    expect(await signer.verify(root.certificatePem, certificatePem, NOW_MS - 2 * HOUR_MS)).toBeUndefined();
    expect(await signer.verify(foreign.certificatePem, certificatePem, NOW_MS)).toBeUndefined();
    expect(await signer.verify(root.certificatePem, root.certificatePem, NOW_MS)).toBeUndefined();
    expect(await signer.verify(root.certificatePem, 'no certificate', NOW_MS)).toBeUndefined();
  });

  it('refuses a request that is broken or not signed with its own key', async () => {
    const { requestPem } = await signer.createRequest();
    const der = Buffer.from(requestPem.replaceAll(/-----[^-]+-----|\n/g, ''), 'base64');
    // The last byte belongs to the signature.
    der[der.length - 1] = (der.at(-1) ?? 0) ^ 1;
    const forged =
      `-----BEGIN CERTIFICATE REQUEST-----\n${der.toString('base64')}\n` + '-----END CERTIFICATE REQUEST-----\n';
    const validity = { nowMs: NOW_MS, durationMs: DAY_MS };
    const refused = { name: 'CertificateError', code: 'invalid-request' };
    await expect(signer.issue(root, forged, manager, validity)).rejects.toMatchObject(refused);
    await expect(signer.issue(root, 'nonsense', manager, validity)).rejects.toMatchObject(refused);
  });
});
