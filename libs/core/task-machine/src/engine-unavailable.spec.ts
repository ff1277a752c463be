import type { TaskState, TaskStatus } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { ENGINE_GRACE_MS, type EngineUnavailableFacts, judgeWithoutEngine } from './engine-unavailable.ts';

const SOON = 1_000;
const LATE = ENGINE_GRACE_MS;

function judge(desired: TaskState, state: TaskState, facts: Partial<EngineUnavailableFacts>): string {
  const status: TaskStatus = { state, timestampMs: 1, message: '', error: '' };
  const known: EngineUnavailableFacts = {
    unavailableMs: SOON,
    process: 'unknown',
    isSingle: false,
    mayComplete: false,
    ...facts,
  };
  return judgeWithoutEngine({ desired, status }, known, 5_000).state;
}

describe('a task whose engine does not answer', () => {
  it.each<[string, TaskState, TaskState, Partial<EngineUnavailableFacts>, TaskState]>([
    [
      'runs on with its process, however long',
      'running',
      'running',
      { process: 'runs', unavailableMs: 100 * LATE },
      'running',
    ],
    ['has failed when its process has ended', 'running', 'running', { process: 'ended' }, 'failed'],
    [
      'has failed also where there must be one only',
      'running',
      'running',
      { process: 'ended', isSingle: true },
      'failed',
    ],
    ['waits for the exit code of a job', 'running', 'running', { process: 'ended', mayComplete: true }, 'running'],
    [
      'does not wait for ever for that',
      'running',
      'running',
      { process: 'ended', mayComplete: true, unavailableMs: LATE },
      'failed',
    ],
    ['waits for an engine that answers otherwise', 'running', 'running', { process: 'ended', problem: 'x' }, 'running'],
    [
      'does not wait for ever for that either',
      'running',
      'preparing',
      { problem: 'x', unavailableMs: LATE },
      'rejected',
    ],
    ['is shut down when its process ends on order', 'shutdown', 'running', { process: 'ended' }, 'shutdown'],
    [
      'is not shut down while its process runs',
      'shutdown',
      'running',
      { process: 'runs', unavailableMs: LATE },
      'running',
    ],
    ['is shut down at once when it never started', 'shutdown', 'preparing', {}, 'shutdown'],
    ['waits for the engine to prepare it', 'running', 'preparing', {}, 'preparing'],
    ['goes elsewhere when that takes too long', 'running', 'preparing', { unavailableMs: LATE }, 'rejected'],
    ['goes elsewhere also when it was prepared', 'ready', 'ready', { unavailableMs: LATE }, 'rejected'],
    ['may have started, and is given up', 'running', 'starting', { unavailableMs: LATE }, 'failed'],
    [
      'may have started, and waits if there must be one only',
      'running',
      'starting',
      { unavailableMs: LATE, isSingle: true },
      'starting',
    ],
    ['that has ended stays as it ended', 'running', 'complete', { process: 'ended', unavailableMs: LATE }, 'complete'],
  ])('%s', (_title, desired, state, facts, want) => expect(judge(desired, state, facts)).toBe(want));
});
