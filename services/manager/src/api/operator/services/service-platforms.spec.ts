import { toImagePlatforms } from '@skep/objects';
import { aCluster, aNode, aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { refuseMisfit, withImagePlatforms } from './service-platforms.ts';

const [OLD, NEW] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
const ARM = [{ os: 'linux', architecture: 'arm64' }];

function nodeOf(id, architecture, others = {}) {
  return aNode({
    id,
    description: { hostname: id, platform: { os: 'linux', architecture }, engine: { version: '28' } },
    ...others,
  });
}

/** `app:latest` is an arm64 image, and the service runs on the amd64 node, which has the pinned volumes. */
function aView(others = []) {
  const objects = {
    image: [{ id: 'app:latest', imageId: NEW, platforms: { items: ARM } }],
    pin: ['data', 'shard-2'].map((id) => ({ id, nodeId: 'pc', hostname: 'pc' })),
    node: [nodeOf('pc', 'x86_64'), ...others],
  };
  return {
    cluster: () => aCluster(),
    get: (kind, id) => objects[kind]?.find((one) => one.id === id),
    list: (kind) => objects[kind] ?? [],
    byName: () => aService(),
    tasksOfService: () => [aTask({ nodeId: 'pc', status: { state: 'running' } })],
  };
}

function specOf(imageId, { mounts = [], constraints = [], ...others } = {}) {
  const task = { container: { image: 'app:latest', imageId, mounts }, placement: { constraints, platforms: [] } };
  return aService({ spec: { task, ...others } }).spec;
}

function update(view, spec, stored = specOf(OLD)) {
  const pinned = withImagePlatforms(view, spec, stored);
  refuseMisfit(view, pinned, stored);
  return pinned.task.placement.platforms;
}

const PI = nodeOf('pi', 'aarch64');
const shards = (replicas) => ({
  mode: { kind: 'replicated', replicas },
  mounts: [{ type: 'volume', source: 'shard-{{.Task.Slot}}', target: '/data' }],
});

it.each([
  ['no node fits', [], {}],
  ['the node that fits is down', [nodeOf('pi', 'aarch64', { status: { state: 'down' } })], {}],
  ['a constraint excludes it', [PI], { constraints: ['node.hostname==pc'] }],
  ['the data is elsewhere', [PI], { mounts: [{ type: 'volume', source: 'data', target: '/data' }] }],
  ["one slot's data is elsewhere", [PI], shards(2)],
  [
    'a host path is elsewhere',
    [PI],
    { mounts: [{ type: 'bind', source: '/srv', target: '/data', project: { pin: { volume: 'data' } } }] },
  ],
  ['a global service would leave a node', [PI], { mode: { kind: 'global' } }],
])('refuses a new image if %s', (_, nodes, options) => {
  expect(() => update(aView(nodes), specOf(NEW, options))).toThrow(/is for linux.arm64.*"--platform linux.amd64"/);
});

it('schedules by the platform in a mixed cluster', () => {
  expect(update(aView([PI]), specOf(NEW))).toEqual(ARM);
  expect(update(aView([PI]), specOf(NEW, shards(1)))).toEqual(ARM);
});

it('leaves alone a running image and an emulated one', () => {
  expect(update(aView(), specOf(NEW), specOf(NEW))).toEqual([]);
  expect(update(aView(), specOf(NEW, { annotations: { labels: { 'com.skep.any-platform': 'true' } } }))).toEqual([]);
});

it('reads the variants that an engine has, and knows that amd64 runs 386', () => {
  const variant = (architecture, Available) => ({ Available, ImageData: { Platform: { os: 'linux', architecture } } });
  expect(
    toImagePlatforms({ Manifests: [variant('arm64', true), variant('amd64', false), { Available: true }] }),
  ).toEqual(ARM);
  expect(toImagePlatforms({ Os: 'linux', Architecture: '386' }).map((one) => one.architecture)).toEqual([
    '386',
    'amd64',
  ]);
  expect(toImagePlatforms({ Os: '', Architecture: '' })).toEqual([]);
});
