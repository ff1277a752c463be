import { aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { describeNode } from './node-description.ts';

it.each([
  [{}, /Skep:? +not reported\nReboot:? +not reported\n/],
  [
    { description: { skepVersion: '1.2.3', bootId: 'b1', rebootRequired: true } },
    /Skep:? +1\.2\.3\nBoot ID:? +b1\nReboot:? +required\n/,
  ],
  [{ evacuation: { bootId: 'b1', startedAtMs: 0, durationMs: 90_000 } }, /Evacuation.*rebooted or for another 30s\n/],
])('describes a node with %j', (given, want) => {
  expect(describeNode(aNode(given), [], 60_000)).toMatch(want);
});
