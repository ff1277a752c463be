import { describe, expect, it } from 'vitest';
import {
  agentMayWrite,
  canAdvance,
  canRaiseDesired,
  compareTaskStates,
  isTerminal,
  TASK_STATE_RANK,
  TASK_STATES,
} from './task-state.ts';

describe('task states', () => {
  it('are listed lowest first, every one of them once', () => {
    expect([...TASK_STATES].sort(compareTaskStates)).toEqual(TASK_STATES);
    expect(new Set(TASK_STATES).size).toBe(Object.keys(TASK_STATE_RANK).length);
  });

  it('never go back, and never leave an end', () => {
    for (const from of TASK_STATES) {
      for (const to of TASK_STATES) {
        if (!canAdvance(from, to)) continue;
        expect(compareTaskStates(from, to)).toBeLessThan(0);
        expect(isTerminal(from)).toBe(false);
        expect(to).not.toBe('remove');
      }
    }
  });

  it('may be skipped by a worker that reports the last of several quick steps', () => {
    expect(canAdvance('assigned', 'failed')).toBe(true);
    expect(canAdvance('running', 'orphaned')).toBe(true);
  });

  it('are written by agents from the moment a node accepts the task', () => {
    expect(TASK_STATES.filter(agentMayWrite)).toEqual([
      'accepted',
      'preparing',
      'ready',
      'starting',
      'running',
      'complete',
      'shutdown',
      'failed',
      'rejected',
    ]);
  });

  it('as orders only rise, so that a stopped task is never told to run', () => {
    expect(canRaiseDesired('ready', 'running')).toBe(true);
    expect(canRaiseDesired('running', 'shutdown')).toBe(true);
    expect(canRaiseDesired('shutdown', 'remove')).toBe(true);
    expect(canRaiseDesired('shutdown', 'running')).toBe(false);
    expect(canRaiseDesired('running', 'failed')).toBe(false);
  });
});
