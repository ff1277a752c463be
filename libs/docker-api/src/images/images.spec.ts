import { keepNameOf } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { clusterDiskUsage } from './disk-usage.ts';
import { ImageInventory, type ImageSummary } from './image-inventory.ts';
import { listImages } from './image-list.ts';
import { pulledReference, targetName } from './image-parameters.ts';
import { isLastName, refuseDeletion } from './image-removal.ts';
import { parseUntil } from './until.ts';

const idOf = (digits: string) => `sha256:${digits.padEnd(64, '0')}`;
const DIGEST = idOf('dd');

function image(digits: string, Created: number, RepoTags: string[], more: Partial<ImageSummary> = {}) {
  return { Id: idOf(digits), Created, RepoTags, ...more };
}

function record(id: string, imageId: string, staleNodeIds: string[] = []) {
  return { id, imageId, staleNodeIds, inRegistry: false, meta: { versionIndex: 1, createdAtMs: 0, updatedAtMs: 0 } };
}

function inventoryOf(nodes: Record<string, ImageSummary[]>, ...records: ReturnType<typeof record>[]) {
  return new ImageInventory(
    Object.entries(nodes).map(([nodeId, images]) => ({ nodeId, images })),
    records,
  );
}

describe('a name', () => {
  const [old, fresh] = [image('a1', 1, ['app:latest']), image('a2', 2, ['app:latest'])];

  it.each([
    { n1: [old], n2: [fresh] },
    { n1: [fresh], n2: [old] },
  ])('without a record means the newest image, in any order of nodes', (nodes) => {
    expect(inventoryOf(nodes).find('docker.io/library/app')?.id).toBe(fresh.Id);
  });

  it('with a record means the recorded image, and no other if that is missing', () => {
    const rolledBack = inventoryOf({ n1: [old], n2: [fresh] }, record('app:latest', old.Id));
    expect(rolledBack.images.map(({ tags }) => tags)).toEqual([[], ['app:latest']]);
    expect(inventoryOf({ n1: [old] }, record('app:latest', fresh.Id)).find('app')).toBeUndefined();
  });

  it('that was removed is ignored only on the nodes that missed the removal', () => {
    expect(inventoryOf({ n1: [old], n2: [fresh] }, record('app:latest', '', ['n2'])).find('app')?.id).toBe(old.Id);
  });

  it('takes along the digest that the containerd image store derives from it', () => {
    const images = [old, fresh].map((one) => ({ ...one, RepoDigests: [`app@${one.Id}`] }));
    const inventory = inventoryOf({ n1: images.slice(0, 1), n2: images.slice(1) });
    expect(inventory.images.map(({ digests }) => digests)).toEqual([[`app@${fresh.Id}`], []]);
  });

  it('comes before an id prefix, which must be unique', () => {
    const inventory = inventoryOf({ n1: [old, image('b', 3, ['a1:latest'])], n2: [fresh] });
    expect(['a1', 'a2', 'sha256:a1', 'c'].map((text) => inventory.find(text)?.id)).toEqual([
      idOf('b'),
      fresh.Id,
      old.Id,
      undefined,
    ]);
    expect(() => inventory.find('a')).toThrow('several image IDs');
  });
});

describe('the image list', () => {
  const inventory = inventoryOf({
    n1: [
      image('1', 100, ['<none>:<none>'], { RepoDigests: ['<none>@<none>'] }),
      image('2', 200, ['app:1', 'acme/app:1'], { ParentId: idOf('1'), Labels: { tier: 'web' } }),
    ],
    n2: [image('2', 200, ['app:2'], { Labels: { tier: 'web' } }), image('3', 300, []), image('4', 400, ['db:1'])],
  });
  const list = (filters: Record<string, string[]>, all = false, apiMinor = 47) =>
    listImages(inventory, { all, apiMinor, nowMs: 500_000, filters: new Map(Object.entries(filters)) }).map(
      ({ Id, RepoTags }) => `${Id[7]} ${RepoTags?.join()}`.trim(),
    );

  it.each([
    [{}, ['4 db:1', '3', '2 acme/app:1,app:1,app:2']],
    [{ dangling: ['true'] }, ['3']],
    [{ dangling: ['false'], since: ['app:1'] }, ['4 db:1']],
    [{ before: ['db:1'], since: ['app:2'] }, ['3']],
    [{ until: ['2m30s'], label: ['tier=web', 'tier'] }, ['2 acme/app:1,app:1,app:2']],
    [{ until: ['6m'] }, []],
    [{ reference: ['app'] }, ['2 app:1,app:2']],
    [{ reference: ['*:1'] }, ['4 db:1', '2 app:1']],
    [{ reference: ['*/a?p', 'd[a-c]'] }, ['4 db:1', '2 acme/app:1']],
  ])('filters by %j', (filters, expected) => {
    expect(list(filters)).toEqual(expected);
  });

  it('has intermediate images on request, in the form of old API versions', () => {
    expect(list({ before: ['app:1'] }, true, 42)).toEqual(['1 <none>:<none>']);
  });

  it.each([
    [{ dangling: ['maybe'] }, "invalid filter 'dangling=[maybe]'"],
    [{ before: ['none'] }, 'No such image: none'],
    [{ reference: ['[a'] }, 'bad pattern'],
    [{ until: ['soon'] }, 'expected a duration'],
  ])('refuses %j', (filters, message) => {
    expect(() => list(filters)).toThrow(message);
  });
});

it.each([
  ['1700000000.5', 1_700_000_000_500],
  ['1h30m', 600_000],
  ['1970-01-02', 86_400_000],
  ['1970-01-01T02:00:01+01:00', 3_601_000],
])('reads the time %s', (text, atMs) => {
  expect(parseUntil(text, 6_000_000)).toBe(atMs);
});

describe('a removal', () => {
  const pulled = image('1', 1, ['app:1'], { RepoDigests: [`app@${DIGEST}`] });
  const single = inventoryOf({ n1: [pulled] }).images[0] ?? expect.unreachable();
  const double = inventoryOf({ n1: [pulled], n2: [image('1', 1, ['db:1'])] }).images[0] ?? expect.unreachable();

  it('counts the names on all nodes', () => {
    expect([isLastName(single, 'app:1'), isLastName(single, `app@${DIGEST}`), isLastName(double, 'app:1')]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it.each([
    { State: 'exited', isName: true, force: false, refusal: '(must force) - container c' },
    { State: 'running', isName: true, force: true, refusal: undefined },
    { State: 'running', isName: false, force: true, refusal: '(cannot be forced) - image is being used by running' },
    { State: 'exited', isName: false, force: false, refusal: '(must be forced) - image is being used by stopped' },
    { State: 'exited', isName: false, force: true, refusal: undefined },
  ])('of an image in use: $State, name $isName, force $force', ({ State, refusal, ...request }) => {
    const facts = { users: [{ Id: 'c', State }], isParent: false };
    const remove = () => refuseDeletion(single, facts, { reference: 'app:1', ...request });
    if (refusal === undefined) expect(remove).not.toThrow();
    else expect(remove).toThrow(refusal);
  });
});

it('reads the names in parameters as engines do', () => {
  const query = (text: string) => new URLSearchParams(text);
  expect(
    ['repo=docker.io/library/a&tag=', 'repo=h:1/a:2', 'repo=a:2&tag=3', 'tag=1'].map(query).map(targetName),
  ).toEqual(['a:latest', 'h:1/a:2', 'a:3', undefined]);
  expect(() => targetName(query('repo=A'))).toThrow('invalid reference format');
  expect(() => targetName(query(`repo=a@${DIGEST}`))).toThrow('digest reference');
  const pulls = ['fromImage=h:1/a', 'fromImage=a:2', `fromImage=a&tag=${DIGEST}`].map(query).map(pulledReference);
  expect(pulls.map(({ name }) => name)).toEqual([undefined, 'a:2', `a@${DIGEST}`]);
});

it('lists an image once in the disk usage, with the size and containers of all copies', () => {
  const Images = [image('1', 1, ['app:1'], { Size: 10, SharedSize: 4, Containers: 1 })];
  const node = { LayersSize: 10, Images, Volumes: [{}] };
  const usage = clusterDiskUsage([node, node], inventoryOf({ n1: Images, n2: Images }), {
    types: ['image'],
    apiMinor: 47,
  });
  expect(usage).toMatchObject({ LayersSize: 20, Images: [{ Size: 20, SharedSize: 8, Containers: 2 }], Volumes: null });
});

it('gives a name to the copy in another kind of image store, once the original is gone', () => {
  const [original, copy] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
  const nodeWith = (Id) => ({ nodeId: Id, images: [{ Id, Created: 1, RepoTags: [keepNameOf(original)] }] });
  const records = [{ id: 'app:1', imageId: original, staleNodeIds: [] }];
  const meaningAmong = (...ids) => new ImageInventory(ids.map(nodeWith), records).find('app:1').id;
  expect([meaningAmong(original, copy), meaningAmong(copy)]).toEqual([original, copy]);
});
