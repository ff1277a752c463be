import type { Node, RootRotation } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { computeRotationStep, rotationWaitOf } from './root-rotation.ts';

const ROTATION: RootRotation = {
  certificate: '',
  privateKey: '',
  crossSignedCertificate: '',
  digest: 'new',
  startedAtMs: 0,
  switchedManagerIds: ['switched'],
  renewsWorkers: true,
  renewingNodeIds: [],
};

function node(id: string, role: string, state: string, rootDigest?: string): Node {
  const status = { state, address: state === 'unknown' ? '' : '10.0.0.1' };
  return { id, role, status, description: { rootDigest } } as unknown as Node;
}

describe('a root rotation', () => {
  it.each([
    ['a manager that has not switched', node('m', 'manager', 'ready', 'new'), 'manager'],
    ['a switched manager without a worker', node('switched', 'manager', 'unknown'), undefined],
    ['a switched manager whose worker is down', node('switched', 'manager', 'down', 'old'), undefined],
    ["a switched manager's worker", node('switched', 'manager', 'ready', 'old'), 'renewal'],
    ['a worker that is down', node('w', 'worker', 'down', 'old'), 'offline'],
    ['a worker that has joined and not registered', node('w', 'worker', 'unknown'), 'offline'],
    ['a worker that went down after it renewed', node('w', 'worker', 'down', 'new'), undefined],
  ])('knows whether it waits for %s', (_what, given, wait) => {
    expect(rotationWaitOf(given, ROTATION)).toBe(wait);
  });

  it('asks no worker before every manager has switched', () => {
    const nodes = [node('m', 'manager', 'unknown'), node('w', 'worker', 'ready', 'old')];
    expect(computeRotationStep({ ...ROTATION, renewsWorkers: false }, nodes)).toEqual({ kind: 'wait' });
  });

  it('asks 50 workers at a time, and more as they renew', () => {
    const workers = (done: number) =>
      Array.from({ length: 120 }, (_, at) => node(`w${at}`, 'worker', 'ready', at < done ? 'new' : 'old'));
    const asking = (from: number, to: number) => ({
      ...ROTATION,
      renewingNodeIds: workers(0)
        .slice(from, to)
        .map(({ id }) => id),
    });
    expect(computeRotationStep(ROTATION, workers(0))).toEqual({ kind: 'advance', rotation: asking(0, 50) });
    expect(computeRotationStep(asking(0, 50), workers(0))).toEqual({ kind: 'wait' });
    expect(computeRotationStep(asking(0, 50), workers(7))).toEqual({ kind: 'advance', rotation: asking(7, 57) });
    expect(computeRotationStep(asking(70, 120), workers(120))).toEqual({ kind: 'finish' });
  });

  it.each([node('w', 'worker', 'down', 'old'), node('m', 'manager', 'unknown')])(
    'does not finish while a node depends on the old root',
    (late) => expect(computeRotationStep(ROTATION, [late])).toEqual({ kind: 'wait' }),
  );
});
