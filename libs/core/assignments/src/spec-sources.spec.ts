import { aTask } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { omitKnownSpecs, restoreSpecs } from './spec-sources.ts';

const task = (id, image = 'web:1', parts = {}) => aTask({ id, spec: { container: { image } }, ...parts });
const specIn = (held) => (taskId) => held.find(({ id }) => id === taskId)?.spec;

describe('specs in assignments', () => {
  it.each([
    ['an earlier task of the message', [], [task('a'), task('b')], { b: 'a' }],
    ['a held task', [task('a')], [task('b')], { b: 'a' }],
    ['the task itself', [task('a')], [task('a', 'web:1', { desiredState: 'shutdown' })], { a: 'a' }],
    ['no task of another service', [task('a', 'web:1', { serviceId: 'other' })], [task('b')], undefined],
    ['no task with another spec of the same version', [task('a', 'web:0')], [task('b')], undefined],
  ])('come from %s', (_source, held, tasks, taskIds) => {
    const sent = omitKnownSpecs(tasks, held);
    expect(sent.specSources?.taskIds).toEqual(taskIds);
    const withoutSpec = sent.tasks.filter(({ spec }) => spec.container.image === '');
    expect(withoutSpec.map(({ id }) => id)).toEqual(Object.keys(taskIds ?? {}));
  });

  it('are restored exactly', () => {
    const anyTask = fc
      .tuple(fc.constantFrom('a', 'b', 'c', 'd'), fc.constantFrom('web:1', 'web:2'), fc.constantFrom(1, 2))
      .map(([id, image, specVersion]) => task(id, image, { specVersion }));
    const tasks = fc.uniqueArray(anyTask, { selector: ({ id }) => id });
    fc.assert(
      fc.property(tasks, tasks, (drawn, held) => {
        // A task's spec never changes.
        const updated = drawn.map((one) => held.find(({ id }) => id === one.id) ?? one);
        expect(restoreSpecs(omitKnownSpecs(updated, held), specIn(held))).toEqual(updated);
      }),
    );
  });

  it('are not restored from a task that is not held', () => {
    expect(restoreSpecs(omitKnownSpecs([task('b')], [task('a')]), specIn([]))).toBeUndefined();
  });
});
