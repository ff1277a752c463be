import { ImageInventory } from '@skep/docker-api';
import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { computeRetainedImages, imageReferencesOf } from './image-retention.ts';

const idOf = (digit) => `sha256:${digit.repeat(64)}`;
const image = (digit, RepoTags, RepoDigests = []) => ({ Id: idOf(digit), Created: 1, RepoTags, RepoDigests });
const record = (id, digit, inRegistry) => ({ id, imageId: idOf(digit), inRegistry, staleNodeIds: [] });

const records = [record('built:latest', '1', false), record('pushed:1', '3', true)];
const nodes = [
  { nodeId: 'a', images: [image('1', ['built:latest']), image('3', ['pushed:1']), image('4', ['loaded:1'])] },
  { nodeId: 'b', images: [image('2', ['built:latest']), image('5', ['loaded:1']), image('6', [])] },
  { nodeId: 'c', images: [image('7', ['nginx:1'], [`nginx@${idOf('f')}`])] },
];
const scan = { inventory: new ImageInventory(nodes, records), records, silent: [] };

it.each([
  ['a built image, but not the one that it replaced', 'docker.io/library/built', ['1']],
  ["each node's image under a name that was loaded by hand", 'loaded:1', ['4', '5']],
  ['an image that is named by its ID', idOf('6'), ['6']],
  ['no image that was pushed', 'pushed:1', []],
  ['no image that was pulled', 'nginx:1', []],
  ['no image that was pulled by digest', `nginx:1@${idOf('f')}`, []],
])('retains %s', (_, reference, digits) => {
  const service = aService({ spec: { task: { container: { image: reference } } } });
  expect([...computeRetainedImages(imageReferencesOf([service], []), scan)].sort()).toEqual(digits.map(idOf));
});

it('retains the images to which a service or a revision is pinned, after their name has moved', () => {
  const service = aService({ spec: { task: { container: { image: 'built', imageId: idOf('2') } } } });
  const references = imageReferencesOf([service], [{ images: ['built', idOf('6')] }]);
  expect([...computeRetainedImages(references, scan)].sort()).toEqual(['1', '2', '6'].map(idOf));
});
