import { describe, expect, it } from 'vitest';
import { AppliedGeneration } from './applied-generation.ts';

describe('the generation that a node has applied', () => {
  it('is -1 before its first acknowledgement', () => {
    const applied = new AppliedGeneration();
    applied.noteSent(1, 7);
    applied.noteUnchanged(8);
    expect(applied.generation).toBe(-1);
  });

  it('is the newest one that the acknowledged version covers', () => {
    const applied = new AppliedGeneration();
    applied.noteSent(1, 7);
    applied.noteUnchanged(8);
    applied.noteSent(2, 9);
    applied.noteAcknowledged(1);
    expect(applied.generation).toBe(8);
    applied.noteAcknowledged(2);
    expect(applied.generation).toBe(9);
  });

  it('advances at once if nothing changes for the node and every version is acknowledged', () => {
    const applied = new AppliedGeneration();
    applied.noteSent(1, 7);
    applied.noteAcknowledged(1);
    applied.noteUnchanged(12);
    expect(applied.generation).toBe(12);
  });

  it('never decreases on late or duplicate notifications', () => {
    const applied = new AppliedGeneration();
    applied.noteSent(1, 7);
    applied.noteSent(2, 9);
    applied.noteAcknowledged(2);
    applied.noteAcknowledged(1);
    applied.noteUnchanged(3);
    expect(applied.generation).toBe(9);
  });

  it('recovers after more unacknowledged versions than are tracked', () => {
    const applied = new AppliedGeneration();
    for (let version = 1; version <= 1_000; version += 1) applied.noteSent(version, version);
    applied.noteAcknowledged(1);
    expect(applied.generation).toBe(-1);
    applied.noteAcknowledged(1_000);
    expect(applied.generation).toBe(1_000);
  });
});
