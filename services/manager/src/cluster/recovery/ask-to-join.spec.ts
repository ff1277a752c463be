import { NodeCredentials, RpcServer } from '@skep/adapter-grpc';
import { X509Signer } from '@skep/adapter-x509';
import type { RaftMembershipMethods } from '@skep/contracts';
import { mustExist } from '@skep/base';
import { RpcError } from '@skep/ports';
import { SimRandom } from '@skep/testing';
import { afterEach, expect, it } from 'vitest';
import { authoriseWithoutStore } from '../../api/operator/access.ts';
import { createClusterObjects } from '../ca/bootstrap.ts';
import { silentLogger } from '../../../testing/silent-logger.ts';
import { askToJoinOnce, isMemberRefusal } from './ask-to-join.ts';

const HOUR_MS = 60 * 60 * 1000;
const signer = new X509Signer();

let stop = (): Promise<void> => Promise.resolve();
afterEach(() => stop());

it.each([
  ['valid', true, 0],
  ['out of date', false, -2 * HOUR_MS],
])('a manager whose certificate is %s learns whether it was removed: %s', async (_state, isTold, issuedMs) => {
  const random = new SimRandom(1);
  const clock = { wallTimeMs: () => Date.now(), monotonicMs: () => 0, sleep: () => Promise.resolve() };
  const { identity, change, clusterId } = await createClusterObjects({ signer, clock, random });
  const created = mustExist(
    change.actions.find(({ kind }) => kind === 'cluster'),
    'the cluster',
  );
  if (created.kind !== 'cluster' || created.action !== 'create') throw new Error('no cluster is created');
  const { certificate, privateKey } = created.object.rootCa;
  const server = new RpcServer({ logger: silentLogger() });
  const joinRaft = (): Promise<never> => Promise.reject(new RpcError('failed-precondition', 'It was removed.'));
  server.addService<RaftMembershipMethods>('RaftMembership', { joinRaft }, authoriseWithoutStore('RaftMembership'));
  const { port } = await server.listenTls({ address: '127.0.0.1:0', credentials: new NodeCredentials(identity) });
  stop = () => server.stop(0);
  const { privateKeyPem, requestPem } = await signer.createRequest();
  const certificatePem = await signer.issue(
    { certificatePem: certificate, privateKeyPem: privateKey },
    requestPem,
    { nodeId: 'n2', role: 'manager', clusterId },
    { nowMs: Date.now() + issuedMs, durationMs: HOUR_MS },
  );
  const wish = {
    credentials: new NodeCredentials({ ...identity, certificatePem, privateKeyPem }),
    managerAddresses: [`127.0.0.1:${port}`],
    advertiseAddress: '127.0.0.1:2377',
    raftId: '00000000000000a2',
  };
  const failure: unknown = await askToJoinOnce(wish, new AbortController().signal).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(RpcError);
  expect(isMemberRefusal(failure)).toBe(isTold);
});
