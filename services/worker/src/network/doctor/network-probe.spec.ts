// @module-tag linux
import { createServer } from 'node:net';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it, vi } from 'vitest';
import { NetworkProbe } from './network-probe.ts';

/** Puts the mesh at 127.0.0.0. */
const ranges = { meshBase: 0x7f_00_00_00 };
const DURATION_MS = 1_000;
/** More than the steps of one wait add up to. */
const PATIENCE_MS = 900_000;

async function freePort() {
  const server = createServer();
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Starts the probe of node 1 or 2, which targets the other. Each node has its own time, which `step` advances. */
function startProbe(meshIndex, port, patienceMs = PATIENCE_MS) {
  const clock = new VirtualClock();
  const targets = [{ nodeId: `n${3 - meshIndex}`, meshIndex: 3 - meshIndex, address: '' }];
  const request = { probeId: 'p', port, durationMs: DURATION_MS, targets, managerAddresses: [] };
  const origin = { ranges, nodeId: `n${meshIndex}`, meshIndex, meshMtuBytes: 1_400 };
  const sleep = vi.spyOn(clock, 'sleep');
  const probe = {
    clock,
    path: undefined,
    begun: () => until(() => sleep.mock.calls.length > 0),
    step: () => clock.advance(200),
  };
  void new NetworkProbe(clock, request, origin, clock.monotonicMs() + patienceMs)
    .run(new AbortController().signal)
    .then(({ paths }) => ([probe.path] = paths));
  return probe;
}

const until = (check) => vi.waitUntil(check, { timeout: 20_000, interval: 5 });

// Other systems have only one loopback address.
describe('the probe of the paths between nodes', { timeout: 60_000 }, () => {
  it('waits for a peer that begins after the duration, and no longer than until they are done', async () => {
    const port = await freePort();
    const early = startProbe(1, port);
    await early.begun();
    await early.clock.advance(2 * DURATION_MS);
    const late = startProbe(2, port);
    await until(async () => {
      await Promise.all([early.step(), late.step()]);
      return early.path && late.path;
    });
    for (const { path } of [early, late]) {
      expect(path).toMatchObject({ tcp: true, tcpError: '' });
      expect(Math.min(path.heardSmall, path.heardLarge)).toBeGreaterThan(0);
    }
  });

  it('reports a peer that never begins', async () => {
    const alone = startProbe(1, await freePort(), 3 * DURATION_MS);
    await alone.begun();
    await until(async () => {
      await alone.step();
      return alone.path;
    });
    expect(alone.path).toMatchObject({ heardSmall: 0, tcp: false, tcpError: expect.stringContaining('ECONNREFUSED') });
  });
});
