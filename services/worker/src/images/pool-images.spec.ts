import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { Permits } from '@skep/adapter-system';
import { keepNameOf } from '@skep/objects';
import { EngineError, RpcError } from '@skep/ports';
import { expect, it, onTestFinished } from 'vitest';
import { ImageFetcher } from './image-fetcher.ts';
import { ImageRecord } from './image-record.ts';
import { PullTraffic } from './pull-traffic.ts';
import { prepareImage } from './prepare-image.ts';

const OWN = { name: 'app:latest', imageId: 'new', inRegistry: false };
const PULLED = { ...OWN, inRegistry: true };

/** `local`, `registry` and `pool` are the ids that each has for the name; an error is the manager's answer. */
function aNode(
  has: { local?: string; registry?: string; pool?: string | RpcError; ran?: string; kept?: string },
  record = new ImageRecord(''),
) {
  const asked: string[] = [];
  const fetchImage = async function* ({ acceptsUnnamed }) {
    asked.push('pool');
    if (has.ran !== undefined && acceptsUnnamed) return yield { copiedBytes: 0, imageId: has.ran };
    if (typeof has.pool !== 'string') throw has.pool ?? new RpcError('not-found', 'none');
    has.local = has.pool;
    yield { copiedBytes: 1 };
  };
  const fetcher = new ImageFetcher({ record, connect: () => ({ client: { fetchImage }, close: () => undefined }) });
  fetcher.followLeader('manager:2377');
  const engine = {
    findImage: async (reference) => (reference === keepNameOf('new') ? has.kept : has.local),
    pullImage: async () => {
      asked.push('registry');
      if (has.registry === undefined) throw new EngineError('image-not-found', 'not in the registry', 'terminal');
      has.local = has.registry;
    },
  };
  const turns = { pulls: new Permits(1), traffic: new PullTraffic({ monotonicMs: () => 0 }) };
  const parts = { engine, fetcher, images: record, ...turns, nowMs: () => 0, registryAuthOf: () => '' };
  const { signal } = new AbortController();
  const prepare = (image = 'app') => prepareImage(parts, { image, taskId: 't', serviceId: 's' }, signal, () => {});
  return { asked, fetcher, record, prepare };
}

it.each([
  { what: 'loaded by hand', meant: [], has: { local: 'old', pool: 'new' }, asked: [], runs: 'old', removable: 0 },
  {
    what: 'of a registry',
    meant: [],
    has: { registry: 'r', pool: 'new' },
    asked: ['registry'],
    runs: 'r',
    removable: 1,
  },
  { what: 'of one node', meant: [], has: { pool: 'new' }, asked: ['registry', 'pool'], runs: 'new', removable: 0 },
  { what: 'that is current', meant: [OWN], has: { local: 'new' }, asked: [], runs: 'new', removable: 0 },
  {
    what: 'that was rebuilt',
    meant: [OWN],
    has: { local: 'old', registry: 'r', pool: 'new' },
    asked: ['pool'],
    runs: 'new',
    removable: 0,
  },
  {
    what: 'copied before a restart',
    meant: [OWN],
    has: { local: 'alias', kept: 'alias' },
    asked: [],
    runs: 'alias',
    removable: 0,
  },
  { what: 'with another id here', meant: [OWN], has: { pool: 'alias' }, asked: ['pool'], runs: 'alias', removable: 0 },
  {
    what: 'pulled by a lost node',
    meant: [PULLED],
    has: { local: 'old', registry: 'r' },
    asked: ['pool', 'registry'],
    runs: 'r',
    removable: 1,
  },
])('gets an image $what, once for two tasks', async ({ meant, has, asked, runs, removable }) => {
  const node = aNode(has);
  node.fetcher.follow(meant);
  await Promise.all([node.prepare(), node.prepare()]);
  expect([node.asked, (has as { local?: string }).local, node.record.all.length]).toEqual([asked, runs, removable]);
});

it.each([
  { code: 'unavailable', retry: 'temporary' },
  { code: 'failed-precondition', retry: 'terminal' },
] as const)('uses neither an old image nor a registry for a name of the pool: $code', async ({ code, retry }) => {
  const node = aNode({ local: 'old', registry: 'stranger', pool: new RpcError(code, 'its node is down') });
  node.fetcher.follow([OWN]);
  await expect(node.prepare()).rejects.toMatchObject({ retry, message: expect.stringContaining('its node is down') });
  expect(node.asked).toEqual(['pool']);
});

it('keeps a pulled image from the collector once the pool owns its name, and remembers the name', async () => {
  const directory = await mkdtemp(`${tmpdir()}/skep-images-`);
  onTestFinished(() => rm(directory, { recursive: true }));
  const before = aNode({ registry: 'r' }, new ImageRecord(`${directory}/images.json`));
  await before.prepare();
  before.fetcher.follow([OWN]);
  await before.record.save();
  const restarted = aNode({ local: 'r', pool: 'new' }, new ImageRecord(`${directory}/images.json`));
  await restarted.record.load();
  expect(restarted.record.all).toEqual([]);
  await restarted.prepare();
  expect(restarted.asked).toEqual(['pool']);
});

it.each(['app', `app@sha256:${'b'.repeat(64)}`])(
  'uses what another node ran if the registry refuses %s',
  async (image) => {
    const node = aNode({ ran: 'sha256:copy' });
    expect([await node.prepare(image), node.asked]).toEqual(['sha256:copy', ['registry', 'pool']]);
  },
);

it.each([
  { what: 'the name, if that means it', here: { app: 'pin', pin: 'pin' }, want: 'app', fetches: 0 },
  { what: 'its ID, if the name has moved', here: { app: 'new', pin: 'pin' }, want: 'pin', fetches: 0 },
  { what: 'a copy from before a restart', here: { [keepNameOf('pin')]: 'alias' }, want: 'alias', fetches: 0 },
  { what: 'a copy, which is fetched once', here: { app: 'new' }, want: 'alias', fetches: 1 },
])('runs a pinned image by $what', async ({ here, want, fetches }) => {
  const requests = [];
  const fetchImage = async function* (request) {
    requests.push(request.pinnedId);
    here[keepNameOf('pin')] = 'alias';
    yield { copiedBytes: 0, imageId: 'alias' };
  };
  const record = new ImageRecord('');
  const fetcher = new ImageFetcher({ record, connect: () => ({ client: { fetchImage }, close: () => undefined }) });
  fetcher.followLeader('manager:2377');
  const turns = { pulls: new Permits(1), traffic: new PullTraffic({ monotonicMs: () => 0 }) };
  const parts = { engine: { findImage: async (reference) => here[reference] }, fetcher, ...turns };
  const need = { image: 'app', imageId: 'pin', taskId: 't', serviceId: 's' };
  const prepare = () => prepareImage(parts, need, new AbortController().signal, () => {});
  expect([await prepare(), await prepare()]).toEqual([want, want]);
  expect(requests).toEqual(Array(fetches).fill('pin'));
});
