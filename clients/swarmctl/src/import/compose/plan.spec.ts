import { aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { findDifferingFiles } from './compare-files.ts';
import { findDifferences } from './differences.ts';
import { keptImageOf } from './images.ts';
import { dataObstacles, planImport } from './plan.ts';

const ID = `sha256:${'ab'.repeat(32)}`;
const NETWORKS = { Networks: { shop_default: {} } };

function container({ Config, State, ...rest } = {}) {
  return {
    ...{ name: 'shop-web-1', service: 'shop_web', runs: true, Image: ID, Mounts: [], NetworkSettings: NETWORKS },
    HostConfig: { PortBindings: {} },
    image: { RepoDigests: [], Config: { Env: ['PATH=/bin'], Entrypoint: ['start'], Cmd: ['serve'] } },
    Config: { Image: 'app', Env: ['PATH=/bin'], Entrypoint: ['start'], Cmd: ['serve'], Labels: {}, ...Config },
    State: { Running: true, ExitCode: 0, ...State },
    ...rest,
  };
}

const specOf = (own = {}, rest = {}) =>
  aService({ spec: { annotations: { name: 'shop_web' }, task: { container: own }, ...rest } }).spec;
const projectOf = (containers, others = []) => ({
  ...{ name: 'shop', folder: '/srv/shop', engine: { name: 'n1', nodeId: 'id1' }, containers, others },
  networks: [{ Name: 'shop_default' }],
});
const bind = (Source, Destination, RW = true) => ({ Type: 'bind', Source, Destination, RW });
const volume = (Name, Destination = '/data') => ({ Type: 'volume', Name, Source: '/volumes/x', Destination, RW: true });
const named = (source, target = '/data') => ({ type: 'volume', source, target, readOnly: false });
const folder = (source, target, subpath = '') => ({
  ...named(source, target),
  volume: { labels: {}, driver: '', driverOptions: {}, subpath },
  project: { path: `./${source}`, isFile: false },
});
const planOf = (Mounts, mounts, others) => planImport(projectOf([container({ Mounts })], others), [specOf({ mounts })]);

describe('the differences of a container', () => {
  const ports = (hostAddress) => ({ endpoint: { ports: [{ targetPort: 5432, publishedPort: 5432, hostAddress }] } });
  const HostConfig = { PortBindings: { '5432/tcp': [{ HostIp: '127.0.0.1', HostPort: '5432' }] } };

  it.each([
    ["the image's defaults", specOf(), {}, []],
    ['a value with "="', specOf({ env: ['A=b=c'] }), { Config: { Env: ['A=b=c', 'PATH=/bin'] } }, []],
    ['a variable without a value', specOf(), { Config: { Env: ['A', 'PATH=/bin'] } }, []],
    [
      'an entry point, which drops the command',
      specOf({ command: ['sh'] }),
      { Config: { Entrypoint: ['sh'], Cmd: null } },
      [],
    ],
    ['a port on the same address', specOf({}, ports('127.0.0.1')), { HostConfig }, []],
    [
      'a missing .env',
      specOf({ env: ['A='] }),
      { Config: { Env: ['A=secret', 'PATH=/bin'] } },
      [/A only has a value on the server/],
    ],
    ['a password in the command', specOf({ args: ['serve', 'secret'] }), {}, [/^the command differs$/]],
    [
      'a port that would become public',
      specOf({}, ports()),
      { HostConfig },
      [/5432\/tcp is only published here/, /127\.0\.0\.1/],
    ],
  ])('with %s', (_, spec, old, want) => {
    expect(findDifferences(spec, 'docker.io/library/app:latest', container(old))).toEqual(
      want.map((one) => expect.stringMatching(one)),
    );
  });
});

describe('the data of a project', () => {
  it('copies a folder once, and without the inner one that has a volume of its own', () => {
    const Mounts = [bind('/srv/shop', '/app'), bind('/srv/shop/public', '/public'), bind('/srv/shop/db', '/db')];
    const plan = planOf(Mounts, [folder('app', '/app'), folder('app', '/public', 'public'), folder('db', '/db')]);
    expect(plan).toMatchObject({ obstacles: [], differences: [], pinned: ['app', 'db'] });
    expect(plan.copies).toMatchObject([
      { source: '/srv/shop', volume: 'app', spared: ['db'] },
      { source: '/srv/shop/db', volume: 'db', spared: [] },
    ]);
  });

  it.each([
    ['another volume', [volume('shop_data')], [named('shop_new')], /is shop_new here, and shop_data on the server/],
    ['no mount', [bind('/srv/shop/db', '/data')], [], /is not mounted here/],
    ['a name for an anonymous volume', [volume('a'.repeat(64))], [named('shop_data')], /is shop_data here/],
    [
      'one folder for two',
      [bind('/a', '/a'), bind('/b', '/b')],
      [folder('db', '/a'), folder('db', '/b')],
      /several paths/,
    ],
  ])('must not be replaced by %s', (_, Mounts, mounts, want) => {
    expect(planOf(Mounts, mounts).obstacles).toEqual([expect.stringMatching(want)]);
  });

  it('names a container that would go on using an old folder, and refuses one on its network', () => {
    const other = { Names: ['/backup'], State: 'running', Labels: {}, Mounts: [bind('/srv', '/srv', false)] };
    const plan = planOf(
      [bind('/srv/shop/db', '/db')],
      [folder('db', '/db')],
      [{ ...other, NetworkSettings: NETWORKS }],
    );
    expect(plan.differences).toEqual([expect.stringContaining('backup: it mounts /srv/shop/db')]);
    expect(plan.obstacles).toEqual([expect.stringContaining('docker network disconnect shop_default backup')]);
  });

  it('names a container that nothing keeps from starting on its volume', () => {
    const old = container({ Mounts: [volume('shop_data')], NetworkSettings: { Networks: { host: {} } } });
    const { differences } = planImport(projectOf([old]), [specOf({ mounts: [named('shop_data')] })]);
    expect(differences).toEqual([expect.stringContaining('docker compose up')]);
  });

  it('needs room for all folders together', () => {
    const measured = (neededBytes) =>
      new Map(
        ['a', 'b'].map((path) => [
          { path, isFile: false },
          { isFile: false, neededBytes, roomBytes: 2048 },
        ]),
      );
    expect(dataObstacles(projectOf([]), measured(1024), [], [])).toEqual([]);
    expect(dataObstacles(projectOf([]), measured(1025), [], [])).toEqual([expect.stringContaining('2 KiB to spare')]);
  });
});

it('refuses an unhealthy container, unless the file has another check', () => {
  const old = container({
    State: { Health: { Status: 'unhealthy' } },
    Config: { Healthcheck: { Test: ['CMD', 'curl'] } },
  });
  const obstaclesOf = (test) => planImport(projectOf([old]), [specOf({ health: { test } })]).obstacles;
  expect(obstaclesOf(['CMD', 'curl'])).toEqual([expect.stringContaining('is unhealthy')]);
  expect(obstaclesOf(['NONE'])).toEqual([]);
});

it("compares a read-only folder whole, and a writable one apart from the server's data", () => {
  const file = (path, fields) => ({ path, kind: 'file', digest: 'here', size: 1, ...fields });
  const set = {
    entries: [file('same'), file('edited'), file('new'), file('db', { isData: true }), file('acme', { size: 0 })],
  };
  const found = new Map(Object.entries({ same: 'here', edited: 'x', db: 'x', acme: 'x', upload: 'unread' }));
  expect(findDifferingFiles(set, found, true)).toEqual(['acme', 'db', 'edited', 'new', 'upload']);
  expect(findDifferingFiles(set, found, false)).toEqual(['edited', 'new']);
});

it.each([
  ['a pulled image', 'postgres:15', ['mirror/postgres@sha256:2', 'postgres@sha256:1'], false, 'postgres:15@sha256:1'],
  ['a loaded image', 'app', [], false, 'app:latest'],
  ['a build in the containerd store', 'shop-web', ['shop-web@sha256:1'], true, 'shop-web:build-abababababab'],
  ['a build that the server has pulled', 'team/web:2', ['team/web@sha256:1'], true, 'team/web:2@sha256:1'],
])('keeps %s', (_, Image, RepoDigests, isBuilt, want) => {
  const build = { service: 'shop_web', image: Image, context: '/p', args: {}, labels: {}, additionalContexts: [] };
  const input = { stack: 'shop', folders: { project: '/p' }, builds: isBuilt ? [build] : [] };
  const { image, names } = keptImageOf(input, container({ Config: { Image }, image: { RepoDigests } }));
  expect([image, names.includes(image)]).toEqual([want, !want.includes('@')]);
});

it.each([
  ['is at work', {}, true, [expect.stringContaining('x-run-once: false')]],
  ['has ended', {}, false, []],
  ['is not meant to end', { runOnce: false }, true, []],
])('a container with restart: "no" that %s', (_, keys, Running, obstacles) => {
  const spec = specOf({}, { task: { restart: { condition: 'none' } }, ...keys });
  expect(planImport(projectOf([container({ State: { Running } })]), [spec]).obstacles).toEqual(obstacles);
});
