import { describe, expect, it } from 'vitest';
import { ResumePoint } from './resume-point.ts';

describe('a resume point', () => {
  it('begins with what the manager asked for', () => {
    expect(new ResumePoint({ taskId: 't', tail: 3, sinceAtMs: 5, skippedLines: 0 }).begin()).toEqual({
      tail: 3,
      sinceMs: 5,
    });
    expect(new ResumePoint({ taskId: 't', skippedLines: 0 }).begin()).toEqual({});
  });

  it('resumes at the last timestamp, and skips the lines already read with that timestamp', () => {
    const point = new ResumePoint({ taskId: 't', tail: 3, skippedLines: 0 });
    point.begin();
    expect([10, 20, 20].map((atMs) => point.take(atMs))).toEqual([true, true, true]);
    expect(point.begin()).toEqual({ sinceMs: 20 });
    expect([20, 20, 20, 30].map((atMs) => point.take(atMs))).toEqual([false, false, true, true]);
    expect(point.begin()).toEqual({ sinceMs: 30 });
    expect([30, 30].map((atMs) => point.take(atMs))).toEqual([false, true]);
  });

  it('skips the lines that the manager already has, across repeated interruptions', () => {
    const point = new ResumePoint({ taskId: 't', sinceAtMs: 20, skippedLines: 2 });
    expect(point.begin()).toEqual({ sinceMs: 20 });
    expect(point.take(20)).toBe(false);
    point.begin();
    expect([20, 20, 20].map((atMs) => point.take(atMs))).toEqual([false, false, true]);
    point.begin();
    expect([20, 20, 20, 20].map((atMs) => point.take(atMs))).toEqual([false, false, false, true]);
  });
});
