import { imageNameDenial, stackBuildDenial } from '@skep/access';
import { buildTagOf, EMPTY_META, emptyServiceSpec, imageNameFor, STACK_LABEL, withImageId } from '@skep/objects';
import { aCluster, aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { computeUnusedBuildTags } from '../../../engines/images/build-tag-collector.ts';
import { imageNames } from '../pipeline/response-filters.ts';
import { withCheckedImage } from '../services/service-draft.ts';
import { authorisePromotion, sharedImageWarnings, withPinnedImage } from '../services/service-image.ts';
import { computeOwners } from './image-owners.ts';

const [A, B, C] = ['a', 'b', 'c'].map((digit) => `sha256:${digit.repeat(64)}`);
const DAY_MS = 86_400_000;
const operator = (...stacks) => ({ name: 'ci', role: 'operator', stacks });
const buildOf = (imageId) => `app:${buildTagOf(imageId)}`;

function specOf(imageId, image = 'app:latest') {
  const annotations = { name: 'live_web', labels: { [STACK_LABEL]: 'live' } };
  return { ...withImageId(emptyServiceSpec('', image), imageId), annotations };
}

/** A cluster whose stack "live" runs `spec`. `older` are the names that an older release has recorded. */
function aWorld(spec = undefined, older = {}) {
  const service = spec && { ...aService(), spec };
  const recordOf = (id, imageId) => ({ id, imageId, meta: EMPTY_META, inRegistry: false });
  const records = new Map(Object.entries(older).map(([id, imageId]) => [id, recordOf(id, imageId)]));
  const view = {
    cluster: () => aCluster(),
    get: (_, id) => records.get(id),
    list: (kind) => ({ image: [...records.values()], service: service && [service] })[kind] ?? [],
    tasksOfService: () => [],
  };
  const set = (imageId, stacks, { name = 'app:latest', inRegistry = false, nowMs = 0, byLimitedUser = false } = {}) => {
    const facts = { inRegistry, platforms: { items: [] } };
    const owners = computeOwners(view, { name, imageId, ...facts, scope: { stacks, byLimitedUser } }, nowMs);
    records.set(name, { ...recordOf(name, imageId), ...facts, owners });
  };
  const meaning = (stack, name = 'app:latest') => imageNameFor(records.get(name), stack).imageId;
  return { view, service, set, meaning, pin: (given) => withPinnedImage(view, given, service).task.container };
}

it('gives each stack its own build, until the name is set for all', () => {
  const { set, meaning } = aWorld();
  set(A, ['live']);
  set(B, ['staging']);
  set(B, [], { inRegistry: true });
  expect([meaning('live'), meaning('staging'), meaning(undefined)]).toEqual([A, B, B]);
  set(B, []);
  set(C, ['staging']);
  expect([meaning('live'), meaning('staging')]).toEqual([B, C]);
});

it('keeps the build tag of each stack, and forgets a stack that has had no services for a day', () => {
  const { view, set } = aWorld(undefined, { [buildOf(A)]: A });
  set(A, ['preview']);
  set(B, ['staging']);
  expect(computeUnusedBuildTags(view, DAY_MS)).toEqual([]);
  set(C, ['staging'], { nowMs: DAY_MS });
  expect(computeUnusedBuildTags(view, DAY_MS)).toMatchObject([{ imageId: A }]);
});

it.each([
  ['keeps it', {}, A],
  ['can name that of another stack, if its own has another name', { 'app:live': A }, C],
])('a stack with a build from before the upgrade %s', (_, others, want) => {
  const { set, meaning } = aWorld(specOf(undefined, buildOf(A)), { 'app:latest': B, [buildOf(A)]: A, ...others });
  set(C, ['staging']);
  expect(meaning('live')).toBe(want);
});

it.each([
  ['a pushed image', specOf(A), { 'app:latest': A }],
  ["a registry's image", specOf(undefined, `app:latest@${A}`), {}],
])("a deploy keeps %s after another stack's build, and an update can promote that", (_, spec, older) => {
  const { view, service, set, pin } = aWorld(spec, older);
  set(B, ['staging']);
  expect(pin(specOf(''))).toEqual(spec.task.container);
  expect(sharedImageWarnings(view, specOf(''), service)[0]).toContain('service update --image app:latest live_web');
  expect(pin(specOf(B)).imageId).toBe(B);
  expect(sharedImageWarnings(view, specOf(B), service)[0]).toContain('for the stack staging');
  expect(() => authorisePromotion(view, operator('live'), specOf(B), service)).toThrow('may change both');
  expect(() => authorisePromotion(view, operator('live', 'staging'), specOf(B), service)).not.toThrow();
});

it('follows a name that starts with the name of the stack that builds it', () => {
  const name = 'staging-web:latest';
  const { set, pin } = aWorld(specOf(A, name), { [name]: A });
  set(B, ['staging'], { name });
  expect(pin(specOf('', name)).imageId).toBe(B);
});

it("lets a stack's user set a shared name, but not see who shares it", () => {
  const { view, set } = aWorld(specOf(undefined, buildOf(A)));
  const principal = operator('staging');
  set(A, ['live']);
  expect(imageNameDenial(view, principal, ['app'])).toBeUndefined();
  expect(JSON.stringify(imageNames({ names: view.list('image') }, { principal }))).not.toContain('live');
});

it('keeps operators from the name under which a service with root was built', () => {
  const spec = specOf(undefined, buildOf(A));
  const { view, set } = aWorld({
    ...spec,
    task: { ...spec.task, container: { ...spec.task.container, privileged: true } },
  });
  set(A, ['live']);
  expect(imageNameDenial(view, operator(), ['app'])).toContain('has root');
});

it('refuses a build under a name that another stack runs unpinned', () => {
  const denialOf = (spec, stack) =>
    stackBuildDenial({ ...aWorld(spec).view, tasksOfService: () => [{ status: { container: {} } }] }, stack, ['app']);
  expect(denialOf(specOf(undefined), 'staging')).toContain('without a digest');
  expect(denialOf(specOf(undefined), 'live')).toBeUndefined();
  expect(denialOf(specOf(A), 'staging')).toBeUndefined();
});

it('says when a deploy takes an image that was pushed for all stacks that share its name', () => {
  const { view, service, set } = aWorld(specOf(A), { 'app:latest': A });
  set(B, ['staging']);
  set(C, []);
  expect(sharedImageWarnings(view, specOf(''), service)[0]).toContain('for all stacks');
});

it.each([
  ['a new service', undefined, specOf(B), false],
  ['a deploy', specOf(A, 'app:1'), specOf(''), false],
  ["an update of a registry's image", specOf(undefined, `db:17@${A}`), specOf(B, 'db:18'), false],
  ['a registry that is named like the stack', undefined, specOf(B, 'staging-x.example/app:1'), false],
  ['an update of a pushed image', specOf(A, 'app:1'), specOf(B), true],
  ['a name that shows its stack', undefined, specOf(B, 'staging-web:latest'), true],
  ["a build's tag", undefined, specOf(undefined, buildOf(B)), true],
])("takes a limited user's image only if that is meant: %s", (_, stored, given, isMeant) => {
  const { view, service, set } = aWorld(stored);
  set(B, ['staging'], { name: given.task.container.image, byLimitedUser: true });
  const trusting = (stack) => () => {
    const labels = { ...given.annotations.labels, 'com.skep.image-from': stack };
    withCheckedImage(view, { ...given, annotations: { ...given.annotations, labels } }, service, operator());
  };
  if (isMeant) expect(trusting('blog')).not.toThrow();
  else expect(trusting('blog')).toThrow('com.skep.image-from=staging');
  expect(trusting('staging')).not.toThrow();
});
