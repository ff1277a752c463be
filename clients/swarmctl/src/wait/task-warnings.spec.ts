import { expect, it } from 'vitest';
import { TaskWarnings } from './task-warnings.ts';

it("reports each of the tasks' warnings once, without what the manager has said of this service", () => {
  const warnings = new TaskWarnings('db', ['service db: data ends; mount it', 'service web: options differ']);
  const given = ['data ends; mount it', 'options differ; data ends; mount it', 'options differ'];
  expect(warnings.newIn(given)).toEqual(['options differ']);
  expect(warnings.newIn(given)).toEqual([]);
});
