import { aService, aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { tasksWithVolume, volumesBoundTogether } from './volume-users.ts';

const SLOT_COUNT = 200;

/** A service with these mounts, whose tasks count how often a template is expanded for them. */
function fixture(...sources: string[]) {
  const mounts = sources.map((source) => ({ type: 'volume', source, target: '/data', readOnly: false }));
  const services = [aService({ spec: { task: { container: { mounts } } } })];
  const counts = { expansions: 0 };
  const tasks = Array.from({ length: SLOT_COUNT }, (_, at) => ({
    ...aTask({ slot: at + 1, spec: services[0].spec.task, status: { state: 'running' } }),
    get serviceLabels() {
      counts.expansions += 1;
      return undefined;
    },
  }));
  return { view: { list: () => services, tasksOfService: () => tasks }, counts };
}

it("finds the task of every slot's volume with one expansion for each task", () => {
  const { view, counts } = fixture('data{{.Task.Slot}}');
  for (let slot = 1; slot <= SLOT_COUNT; slot += 1) {
    expect(tasksWithVolume(view, `data${slot}`).map(({ task }) => task.slot)).toEqual([slot]);
  }
  expect(counts.expansions).toBe(SLOT_COUNT);
});

it('binds the volumes of one slot, and those of all slots if they share a volume', () => {
  const perSlot = ['v{{.Task.Slot}}-a', 'v{{.Task.Slot}}{{if eq .Task.Slot "12"}}-x{{else}}-b{{end}}'];
  expect(volumesBoundTogether(fixture(...perSlot).view, 'v12-x')).toEqual(['v12-a', 'v12-x']);
  expect(volumesBoundTogether(fixture(...perSlot).view, 'v999-a')).toEqual(['v999-a']);
  expect(volumesBoundTogether(fixture(...perSlot, 'shared').view, 'v1-a')).toHaveLength(2 * SLOT_COUNT + 1);
});
