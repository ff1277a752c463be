import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { X509Signer } from '@skep/adapter-x509';
import type { RaftMethods } from '@skep/contracts';
import type { Entry, Message } from '@skep/raft';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { PeerLink } from './peer-link.ts';

const ENVELOPE = { from: 'a', to: 'b', term: 1 };

/** A member that counts what arrives. */
let server: RpcServer;
let credentials: NodeCredentials;
let address: string;
let arrivedCount = 0;
let batchSizes: number[] = [];
beforeAll(async () => {
  const signer = new X509Signer();
  const root = await signer.createRoot('swarm-ca', Date.now());
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const subject = { nodeId: 'n1', role: 'manager', clusterId: 'cluster1' } as const;
  const certificatePem = await signer.issue(root, requestPem, subject, { nowMs: Date.now(), durationMs: 3_600_000 });
  credentials = new NodeCredentials({ rootCertificatePem: root.certificatePem, certificatePem, privateKeyPem });
  server = new RpcServer({ logger: silentLogger() });
  const deliver: Parameters<typeof server.addService<RaftMethods>>[1]['deliver'] = async (requests) => {
    for await (const { messages } of requests) {
      arrivedCount += messages.length;
      batchSizes.push(messages.length);
    }
    return {};
  };
  const sendSnapshot = () => Promise.reject(new Error('not part of this'));
  server.addService<RaftMethods>('Raft', { deliver, sendSnapshot }, () => undefined);
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials });
  address = `127.0.0.1:${port}`;
});
afterAll(() => server.stop(0));

let link: PeerLink;
let droppedCount = 0;
beforeEach(async () => {
  droppedCount = 0;
  arrivedCount = 0;
  batchSizes = [];
  await new Promise<void>((onConnected) => {
    const events = { onConnected, onDisconnected: () => {}, onDropped: () => void (droppedCount += 1) };
    link = new PeerLink({ peer: 'b', address, selfAddress: 'a:2377', credentials, logger: silentLogger(), events });
  });
});
afterEach(() => link.close());

describe('the queue to a member that has taken nothing yet', () => {
  const heartbeat: Message = { kind: 'heartbeat', ...ENVELOPE, commit: 0, readContext: '' };
  const entry: Entry = { index: 1, term: 1, kind: 'normal', data: new Uint8Array(1024 * 1024) };
  const append: Message = { kind: 'append', ...ENVELOPE, prevIndex: 0, prevTerm: 0, commit: 0, entries: [entry] };

  it.each([
    { bound: 'number', message: heartbeat, pushedCount: 10_000, keptMax: 4_096 },
    { bound: 'bytes', message: append, pushedCount: 100, keptMax: 32 },
  ])('is bounded in $bound: what is beyond is dropped and told', async ({ message, pushedCount, keptMax }) => {
    for (let count = 0; count < pushedCount; count += 1) link.push(message);
    const keptCount = pushedCount - droppedCount;
    expect(keptCount).toBeGreaterThan(keptMax / 2);
    expect(keptCount).toBeLessThanOrEqual(keptMax);
    await expect.poll(() => arrivedCount).toBe(keptCount);
  });

  it("is sent in batches that fit HTTP/2's default window, so that the leader stays audible", async () => {
    const small = { ...append, entries: [{ ...entry, data: new Uint8Array(16 * 1024) }] };
    for (let count = 0; count < 30; count += 1) link.push(small);
    await expect.poll(() => arrivedCount).toBe(30);
    expect(Math.max(...batchSizes)).toBe(3);
  });
});
