import { formatSubnet } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { foreignObstacles } from './obstacles.ts';

describe('foreign obstacles', () => {
  it("are the cluster's own reserved ranges", () => {
    const view = { cluster: () => ({ reservedRange: '10.64.0.0/14' }), list: () => [] };
    expect(foreignObstacles(view).map(formatSubnet)).toEqual([
      '10.64.0.0/15',
      '10.66.0.0/16',
      '10.67.0.0/20',
      '10.67.16.0/20',
    ]);
  });
});
