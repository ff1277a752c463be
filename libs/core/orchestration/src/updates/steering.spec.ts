import type { Service, UpdateState, UpdateSteering } from '@skep/contracts';
import { aService } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { withSpec } from './service-versions.ts';
import { steerUpdate } from './steering.ts';

const NOW = 5_000;

function serviceIn(state: UpdateState | undefined): Service {
  const before = aService();
  const container = { ...before.spec.task.container, image: 'app:2' };
  const service = withSpec(before, { ...before.spec, task: { ...before.spec.task, container } }, { now: 1_000 });
  return state === undefined ? service : { ...service, updateStatus: { state, startedAtMs: 2_000, message: 'so' } };
}

const STATES = [
  undefined,
  ...(['updating', 'canary', 'paused', 'completed'] as const),
  ...(['rollback-started', 'rollback-paused', 'rollback-completed'] as const),
];

describe('steering an update', () => {
  it.each<{ steering: UpdateSteering; wants: Partial<Record<UpdateState, UpdateState>> }>([
    {
      steering: 'pause',
      wants: { updating: 'paused', canary: 'paused', 'rollback-started': 'rollback-paused' },
    },
    { steering: 'resume', wants: { paused: 'updating', 'rollback-paused': 'rollback-started' } },
    {
      steering: 'abort',
      wants: { updating: 'rollback-started', canary: 'rollback-started', paused: 'rollback-started' },
    },
    { steering: 'promote', wants: { canary: 'updating' } },
  ])('$steering changes the state only from the states that allow it', ({ steering, wants }) => {
    for (const state of STATES) {
      const verdict = steerUpdate(serviceIn(state), steering, NOW);
      const want = state === undefined ? undefined : wants[state];
      expect(verdict.kind === 'steered' ? verdict.service.updateStatus?.state : undefined, state).toBe(want);
      if (verdict.kind === 'refused')
        expect(verdict.reason).toMatch(/^The update of service web cannot be .*\. The state must be /);
    }
  });

  it('records when it is resumed or promoted, and keeps its start time', () => {
    for (const [steering, state] of [['resume', 'paused'] as const, ['promote', 'canary'] as const]) {
      const verdict = steerUpdate(serviceIn(state), steering, NOW);
      expect(verdict).toMatchObject({ service: { updateStatus: { startedAtMs: 2_000, resumedAtMs: NOW } } });
    }
  });

  it('aborts by rolling back to the previous spec as a new version', () => {
    const verdict = steerUpdate(serviceIn('canary'), 'abort', NOW);
    const spec = { task: { container: { image: 'nginx:latest' } } };
    expect(verdict).toMatchObject({ service: { specVersion: 3, spec, history: { version: 3, rolledBackTo: 1 } } });
  });

  it('cannot abort when there is no version to roll back to', () => {
    const { history: _, ...service } = serviceIn('updating');
    expect(steerUpdate(service, 'abort', NOW)).toMatchObject({
      kind: 'refused',
      reason: expect.stringContaining('Pause the update instead') as unknown,
    });
  });
});
