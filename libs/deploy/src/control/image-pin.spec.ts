import { aService } from '@skep/objects/testing';
import { RpcError } from '@skep/ports';
import { expect, it } from 'vitest';
import { pinImage } from './image-pin.ts';

const [OLD, NEW] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
const [AMD, ARM] = ['amd64', 'arm64'].map((architecture) => ({ os: 'linux', architecture }));
const MOVED =
  'The tag db:17 has moved from aaaaaaaaaaaa to bbbbbbbbbbbb, so a deploy replaces the tasks of db. ' +
  "To keep a service's image, say so.";

const serviceOf = (image, platforms = []) =>
  aService({ spec: { annotations: { name: 'db' }, task: { container: { image }, placement: { platforms } } } });

async function deploy({
  image = 'db:17',
  stored = `db:17@${OLD}`,
  answer = { isSame: false },
  names = [],
  rolledBack = [],
  ...options
}) {
  const warnings = [];
  const before = { ...serviceOf(stored, [AMD]), rolledBackImages: { items: rolledBack } };
  const { task } = await pinImage(serviceOf(image).spec, before, {
    images: {
      listImageNames: async () => ({ names }),
      resolveImage: async () => (answer instanceof Error ? Promise.reject(answer) : answer),
    },
    findTag: async () => ({ digest: NEW, platforms: [AMD, ARM] }),
    remedy: 'say so',
    warn: (message) => warnings.push(message),
    ...options,
  });
  return {
    image: task.container.image,
    imageId: task.container.imageId,
    platforms: task.placement.platforms,
    warnings,
  };
}

it.each([
  ['the moved tag is the same image for all nodes', { answer: { isSame: true } }],
  ['the registry is not asked', { findTag: async () => undefined }],
  ['the pull policy says so', { keepsDigest: true }],
])('keeps the digest and its platforms if %s', async (_, given) => {
  expect(await deploy(given)).toEqual({ image: `db:17@${OLD}`, platforms: [AMD], warnings: [] });
});

it.each([
  [{ isSame: false }, ''],
  [new RpcError('failed-precondition', 'HTTP 429'), ' The two images could not be compared: HTTP 429.'],
])('follows a moved tag and says so, after the answer %j', async (answer, doubt) => {
  expect(await deploy({ answer })).toEqual({
    image: `db:17@${NEW}`,
    imageId: '',
    platforms: [AMD, ARM],
    warnings: [MOVED + doubt],
  });
});

it('says in a plan that a kept image is outdated, unless it is the same for all nodes', async () => {
  const plan = { keepsDigest: true, isPlan: true };
  expect(await deploy(plan)).toMatchObject({ image: `db:17@${OLD}`, warnings: [expect.stringContaining('newer')] });
  expect(await deploy({ ...plan, answer: { isSame: true } })).toMatchObject({ warnings: [] });
});

it.each(['db:18', `db:17@${NEW}`])('takes %s from the file, whatever the pull policy', async (image) => {
  const pinned = await deploy({ image, keepsDigest: true, answer: { isSame: true } });
  expect(pinned).toMatchObject({ image: expect.stringContaining(NEW), warnings: [] });
});

it('gives a running service its first digest only with a warning, and not against its pull policy', async () => {
  expect((await deploy({ stored: 'db:17' })).warnings).toEqual([expect.stringContaining('its first digest')]);
  expect(await deploy({ stored: 'db:17', keepsDigest: true })).toMatchObject({ image: 'db:17', warnings: [] });
});

it('announces no replacement for an image that the leader will hold back', async () => {
  expect(await deploy({ rolledBack: [`db:17@${NEW}`] })).toMatchObject({ imageId: '', warnings: [] });
});

it('drops the digest once the name has been built in the cluster', async () => {
  const names = [{ imageId: NEW, inRegistry: false }];
  expect(await deploy({ names, keepsDigest: true })).toMatchObject({ image: 'db:17', imageId: '' });
});

it.each([
  ['follows its own tag in the registry', 'db:17', false, {}, `db:17@${NEW}`],
  ["prefers the registry's image to a limited user's", 'db:18', true, {}, `db:18@${NEW}`],
  ['asks the leader for one that no registry has', 'db:18', true, { findTag: async () => undefined }, 'db:18'],
  ['promotes a build that it names', 'db:18', false, {}, 'db:18'],
])('once another stack has set a name, a service %s', async (_, image, byLimitedUser, options, want) => {
  const names = [{ id: image, imageId: OLD, owners: { stacks: ['blog'], byLimitedUser, images: [] } }];
  expect((await deploy({ image, names, ...options })).image).toBe(want);
});
