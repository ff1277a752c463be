import { EMPTY_META, emptyServiceSpec, STACK_LABEL, withImageId } from '@skep/objects';
import { aCluster, aService, aTask } from '@skep/objects/testing';
import { withImageRecord, withRollback, withSpec } from '@skep/orchestration';
import { describe, expect, it } from 'vitest';
import { heldImageWarnings, withPinnedImage, withRestoredImage } from './service-image.ts';

const [OLD, NEW] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`);
const MOVED_AT_MS = 1_000;

/** `app:latest` means NEW. */
function aView({ tasks = [], inRegistry = false } = {}) {
  const record = { id: 'app:latest', meta: { ...EMPTY_META, updatedAtMs: MOVED_AT_MS }, imageId: NEW, inRegistry };
  return {
    cluster: () => aCluster(),
    get: (_, id) => (id === record.id ? record : undefined),
    list: () => [aService()],
    tasksOfService: () => tasks,
  };
}

const specOf = (imageId, image = 'app:latest') => withImageId(emptyServiceSpec('web', image), imageId);
const serviceOf = (spec) => ({ ...aService(), spec });
const forced = (spec) => ({ ...spec, task: { ...spec.task, forceUpdate: 1 } });
const edited = (spec) => ({ ...spec, task: { ...spec.task, container: { ...spec.task.container, env: ['A=1'] } } });
const pinOf = (...args) => withPinnedImage(...args).task.container.imageId;

it.each([
  ['a deploy', specOf(''), NEW],
  ['a forced update', forced(specOf(OLD)), NEW],
  ['an update that names the image', specOf(NEW), NEW],
  ['an unrelated update', edited(specOf(OLD)), OLD],
  ['an update by a client that drops the pin', specOf(undefined), OLD],
  ['an update with an ID of its own', specOf(`sha256:${'c'.repeat(64)}`), OLD],
  ['an update to an image of a registry', specOf(OLD, 'nginx:1'), undefined],
])('pins a service whose tag has moved, after %s', (_, given, want) => {
  expect(pinOf(aView(), given, serviceOf(specOf(OLD)))).toBe(want);
});

it('pins a new service, unless its image was pulled', () => {
  const views = [aView(), aView({ inRegistry: true })];
  expect(views.map((view) => pinOf(view, specOf(OLD), undefined))).toEqual([NEW, undefined]);
});

it.each([
  ['a deploy that changes nothing', specOf(''), MOVED_AT_MS + 1, undefined],
  ['scaling after a rebuild', specOf(undefined), MOVED_AT_MS - 1, undefined],
  ['a deploy after a rebuild', specOf(''), MOVED_AT_MS - 1, NEW],
  ['an update that replaces its tasks anyway', edited(specOf(undefined)), MOVED_AT_MS + 1, NEW],
])('restarts a service from before the upgrade only with a reason: %s', (_, given, createdAtMs, want) => {
  const tasks = [aTask({ desiredState: 'running', meta: { createdAtMs } })];
  expect(pinOf(aView({ tasks }), given, serviceOf(specOf(undefined)))).toBe(want);
});

it('keeps the pin of a restored spec, and refuses one that is no ID', () => {
  expect(withRestoredImage(specOf(OLD))).toEqual(specOf(OLD));
  expect(() => withRestoredImage(specOf('other:latest'))).toThrow('not an image ID');
});

describe('an image that was rolled back', () => {
  const rolledBack = (good, bad, status = { state: 'running', runningSinceMs: 1 }) => {
    const before = withSpec(serviceOf(good), bad, { now: 1 });
    const after = withRollback(before, { version: 1, spec: good }, { now: 2, message: '' });
    return withImageRecord(aView({ tasks: [{ spec: bad.task, status }] }), before, after);
  };
  const imageAfter = (given, service) => {
    const { image, imageId } = withPinnedImage(aView(), given, service).task.container;
    return { image, imageId, warnings: heldImageWarnings(aView(), given, service).length };
  };

  it.each([
    ['a moved tag', specOf(OLD), specOf(NEW)],
    ['a build', specOf(undefined, 'app:build-aaaaaaaaaaaa'), specOf(undefined, 'app:build-bbbbbbbbbbbb')],
    ["a registry's tag", specOf(undefined, `web:1@${OLD}`), specOf(undefined, `web:1@${NEW}`)],
  ])('stays away from a deploy, and returns when it is asked for: %s', (_, good, bad) => {
    const service = rolledBack(good, bad);
    const shown = ({ task: { container } }) => ({ image: container.image, imageId: container.imageId });
    expect(imageAfter(withImageId(bad, ''), service)).toEqual({ ...shown(good), warnings: 1 });
    expect(imageAfter(bad, service)).toEqual({ ...shown(bad), warnings: 0 });
  });

  it('stays away from a forced update', () => {
    const service = rolledBack(specOf(OLD), specOf(NEW));
    expect(imageAfter(forced(specOf(OLD)), service)).toMatchObject({ imageId: OLD, warnings: 1 });
  });

  it.each([
    ['was only prepared', { state: 'ready', container: { pid: 0 } }, NEW],
    ['could not be pulled', { state: 'rejected' }, NEW],
    ['could not be executed', { state: 'failed' }, OLD],
  ])('is held back only if a task has run it: %s', (_, status, imageId) => {
    expect(imageAfter(specOf(''), rolledBack(specOf(OLD), specOf(NEW), status))).toMatchObject({ imageId });
  });

  it('is forgotten once the service has had it again', () => {
    const service = rolledBack(specOf(OLD), specOf(NEW));
    const after = withImageRecord(aView(), service, withSpec(service, specOf(NEW), { now: 3 }));
    expect(after.rolledBackImages).toBeUndefined();
  });

  it('is deployed if the file names its tag', () => {
    const service = rolledBack(specOf(undefined, 'web:1'), specOf(undefined, 'web:2'));
    expect(imageAfter(specOf('', 'web:2'), service)).toMatchObject({ image: 'web:2', warnings: 0 });
  });

  it.each([
    ['its stack', 'shop', [`app:latest@${NEW}`]],
    ['another stack', 'blog', undefined],
  ])('counts as run or not after a migration of %s has run it', (_, stack, held) => {
    const inStack = (spec, name) => ({ ...spec, annotations: { name: 'web', labels: { [STACK_LABEL]: name } } });
    const [good, bad] = [OLD, NEW].map((id) => inStack(specOf(id), 'shop'));
    const before = withSpec(serviceOf(good), bad, { now: 1 });
    const view = {
      list: () => [before, { ...serviceOf(inStack(bad, stack)), id: 'migrate' }],
      tasksOfService: (id) => (id === 'migrate' ? [{ spec: bad.task, status: { state: 'failed' } }] : []),
    };
    const after = withRollback(before, { version: 1, spec: good }, { now: 2, message: '' });
    expect(withImageRecord(view, before, after).rolledBackImages?.items).toEqual(held);
  });

  it('is remembered for longer than the history', () => {
    let service = rolledBack(specOf(OLD), specOf(NEW));
    for (let now = 3; now < 20; now += 1) {
      const spec = { ...service.spec, annotations: { name: 'web', labels: { now: String(now) } } };
      service = withImageRecord(aView(), service, withSpec(service, spec, { now }));
    }
    expect(imageAfter(specOf(''), service)).toMatchObject({ imageId: OLD, warnings: 1 });
  });
});
