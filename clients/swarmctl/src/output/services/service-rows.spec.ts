import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { SERVICE_HEADER, serviceRows } from './service-rows.ts';

it.each([
  ['0/1 (incomplete)', { completedTasks: 0, desiredTasks: 1, runningTasks: 1 }],
  ['1/2 (incomplete)', { completedTasks: 1, desiredTasks: 2 }],
  ['0/0 (incomplete)', { completedTasks: 0, desiredTasks: 0 }],
  ['0/0 (completed)', { completedTasks: 0, desiredTasks: 0, completed: true }],
  ['2/2 (completed)', { completedTasks: 2, desiredTasks: 2 }],
])('shows a job as %s', (expected, counts) => {
  const service = aService({ spec: { mode: { kind: 'replicated-job' } } });
  const [row] = serviceRows([{ service, status: { runningTasks: 0, ...counts } }], { wholeIds: false });
  expect(row[SERVICE_HEADER.indexOf('REPLICAS')]).toBe(expected);
});
