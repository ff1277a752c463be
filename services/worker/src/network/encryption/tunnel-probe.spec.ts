// @module-tag linux
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Clock } from '@skep/ports';
import { expect, it } from 'vitest';
import { findSilentTunnels } from './tunnel-probe.ts';

it('reports silent peers, but not those whose kernel answers with port unreachable', async () => {
  // Swallows packets without replying, as a firewall does.
  const dropping = createSocket('udp4').bind(0, '127.0.0.2');
  await once(dropping, 'listening');
  const { port } = dropping.address();
  let nowMs = 0;
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallTimeMs: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms;
      await nextTurn();
    },
  };
  const destinations = new Map([
    ['closed', '127.0.0.3'],
    ['dropping', '127.0.0.2'],
  ]);
  const probe = { destinations, port, durationMs: 100_000 };
  expect(await findSilentTunnels(probe, clock, new AbortController().signal)).toEqual(['dropping']);
  dropping.close();
});
