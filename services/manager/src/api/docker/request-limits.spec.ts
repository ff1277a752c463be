import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { fakeEdge } from '../../../testing/fake-edge.ts';
import { IMAGE } from '../../../testing/fake-pool.ts';
import { OpenCalls } from './access/open-calls.ts';
import { ConnectionShares } from './connection-shares.ts';

const DEEP = `{"a":${'['.repeat(5_000)}${']'.repeat(5_000)}}`;
const keyed = (count: number, entry: (at: number) => [string, unknown]) =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => entry(at + 1)));
const labels = (count: number) => keyed(count, (at) => [`a${at}`, '1']);

describe('JSON in a request', () => {
  const service = { Name: 'web', TaskTemplate: { ContainerSpec: { Image: IMAGE } } };

  it.each([
    ['POST /services/create', DEEP, {}],
    ['POST /containers/create', DEEP, {}],
    ['GET /containers/json?filters=DEEP', undefined, {}],
    ['POST /build?buildargs=DEEP', undefined, {}],
    ['POST /services/create', service, { 'x-registry-auth': Buffer.from(DEEP).toString('base64url') }],
  ])('is refused if it is deeply nested (%#: %s)', async (route, body, headers) => {
    const answer = await fakeEdge().send('operator', route.replace('DEEP', encodeURIComponent(DEEP)), body, headers);
    expect(answer).toEqual({ status: 400, body: expect.stringContaining('nested more than 32 levels') });
  });

  it.each([
    ['POST /networks/create', { Name: 'net', Labels: labels(200_000) }, 'more than 10000 values'],
    ['POST /containers/create', { Image: IMAGE, Labels: labels(200_000) }, 'more than 70000 values'],
    ['POST /containers/create', { Image: IMAGE, Labels: labels(10_001) }, 'more than 10000 labels'],
    [
      'POST /containers/create',
      { Image: IMAGE, HostConfig: { Binds: Array(257).fill('v:/v') } },
      'more than 256 mounts',
    ],
    [`GET /tasks?filters=${JSON.stringify({ name: Array(1_001).fill('a') })}`, undefined, 'more than 1000 values'],
    [`GET /images/get?${'names=a&'.repeat(1_001)}`, undefined, 'more than 1000 values'],
  ])('is refused if it has too many values (%#)', async (route, body, problem) => {
    expect(await fakeEdge().send('operator', route, body)).toEqual({
      status: 400,
      body: expect.stringContaining(problem),
    });
  });

  it('is refused if it is larger than its operation can need', async () => {
    const answer = await fakeEdge().send('operator', 'POST /services/create', { Name: 'a'.repeat(2_000_000) });
    expect(answer).toEqual({ status: 413, body: expect.stringContaining('limit of 1048576 bytes') });
  });

  it('may have the largest config, brackets in strings, and a range of 10,000 ports', async () => {
    const { send } = fakeEdge();
    const config = {
      Name: 'large',
      Labels: { a: '"[,'.repeat(100) },
      Data: Buffer.alloc(1_024_000).toString('base64'),
    };
    expect((await send('operator', 'POST /configs/create', config)).status).toBe(201);
    const PortBindings = keyed(10_000, (at) => [`${10_000 + at}/udp`, [{ HostIp: '', HostPort: `${10_000 + at}` }]]);
    const ExposedPorts = keyed(10_000, (at) => [`${10_000 + at}/udp`, {}]);
    const container = { Image: IMAGE, ExposedPorts, HostConfig: { PortBindings } };
    expect(await send('operator', 'POST /containers/create', container)).toMatchObject({ status: 201 });
  });
});

it.each([
  ['viewer', 429, ['viewer api.call denied']],
  ['admin', 200, []],
] as const)('answers the 257th open call of one %s with %i, and serves other users', async (user, status, records) => {
  const { begin, send, takeAudit, clock } = fakeEdge();
  const streams = Array.from({ length: 256 }, () => begin(user, 'GET /events?filters={"type":["node"]}'));
  await Promise.all(streams.map((stream) => once(stream, 'response')));
  expect([(await send(user, 'GET /volumes')).status, takeAudit()]).toEqual([status, records]);
  expect((await send('operator', 'GET /volumes')).status).toBe(200);
  streams[0].destroy();
  await clock.settle();
  expect((await send(user, 'GET /volumes')).status).toBe(200);
});

it('limits the open calls of all tasks together', () => {
  const [calls, guard] = [new OpenCalls(), { onRightsChanged: () => undefined }];
  const open = (taskId: string, { signal } = new AbortController()) =>
    calls.add(guard, { principal: { role: 'viewer' }, context: { caller: { kind: 'task', taskId } }, signal });
  const first = new AbortController();
  open('first', first);
  expect(Array.from({ length: 1_024 }, (_, at) => open(`task${at}`)).findIndex(Boolean)).toBe(1_023);
  first.abort();
  expect(open('last')).toBeUndefined();
});

it('makes room on a full port by closing the oldest connection of whoever has the most', () => {
  const shares = new ConnectionShares(4);
  const connect = (key: string, user?: string) => {
    const socket = new PassThrough();
    shares.add(key, socket, 'the address of a proxy');
    shares.assign(key, user);
    return socket;
  };
  const sockets = [connect('a', 'admin'), ...['b', 'c', 'd', 'e'].map((key) => connect(key, 'viewer')), connect('f')];
  expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false, true, true, false, false, false]);
});
