import type { ServiceSpec } from '@skep/contracts';
import { aService, type DeepPartial } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { describeSpecChanges } from './spec-changes.ts';

const spec = (overrides: DeepPartial<ServiceSpec> = {}): ServiceSpec => aService({ spec: overrides }).spec;
const container = (part: object): ServiceSpec => spec({ task: { container: part } });

describe('what a spec changes', () => {
  it.each([
    ['nothing, when defaults are written out', spec(), spec({ update: { delayMs: 0, maxFailureRatio: 0 } }), ''],
    ['an image', spec(), container({ image: 'nginx:2' }), 'image nginx:latest -> nginx:2'],
    [
      'variables, by name alone',
      container({ env: ['A=1', 'B=secret', 'C=3'] }),
      container({ env: ['A=1', 'B=other', 'D=4'] }),
      'env +D ~B -C',
    ],
    ['words', container({ args: ['serve'] }), container({ args: ['serve', '--fast'] }), 'args +--fast'],
    ['a label', spec(), container({ labels: { team: 'blue' } }), 'labels.team (none) -> blue'],
    ['force', spec(), spec({ task: { forceUpdate: 1 } }), 'forced update'],
    ['a limit that was not there', spec(), spec({ task: { resources: { limits: { pids: 5 } } } }), 'resources changed'],
    [
      'several things',
      spec(),
      spec({
        task: { container: { image: 'a:1', user: 'web' } },
        update: { canary: 2, delayMs: 0, maxFailureRatio: 0 },
      }),
      'image nginx:latest -> a:1, user (none) -> web, update.canary 0 -> 2',
    ],
  ])('%s', (_what, before, after, want) => {
    expect(describeSpecChanges(before, after)).toBe(want);
  });
});
