import { describe, expect, it } from 'vitest';
import { AppliedGeneration } from './applied-generation.ts';

describe('the generation a node carries', () => {
  it('is not known before its first acknowledgement', () => {
    const carried = new AppliedGeneration();
    carried.noteSent(1, 7);
    carried.noteUnchanged(8);
    expect(carried.generation).toBe(-1);
  });

  it('is the newest that the acknowledged version is right for', () => {
    const carried = new AppliedGeneration();
    carried.noteSent(1, 7);
    carried.noteUnchanged(8);
    carried.noteSent(2, 9);
    carried.noteAcknowledged(1);
    expect(carried.generation).toBe(8);
    carried.noteAcknowledged(2);
    expect(carried.generation).toBe(9);
  });

  it('follows at once when nothing changes for the node and all was acknowledged', () => {
    const carried = new AppliedGeneration();
    carried.noteSent(1, 7);
    carried.noteAcknowledged(1);
    carried.noteUnchanged(12);
    expect(carried.generation).toBe(12);
  });

  it('never falls, whatever comes late or twice', () => {
    const carried = new AppliedGeneration();
    carried.noteSent(1, 7);
    carried.noteSent(2, 9);
    carried.noteAcknowledged(2);
    carried.noteAcknowledged(1);
    carried.noteUnchanged(3);
    expect(carried.generation).toBe(9);
  });

  it('is found again after a long silence', () => {
    const carried = new AppliedGeneration();
    for (let version = 1; version <= 1_000; version += 1) carried.noteSent(version, version);
    carried.noteAcknowledged(1);
    expect(carried.generation).toBe(-1);
    carried.noteAcknowledged(1_000);
    expect(carried.generation).toBe(1_000);
  });
});
