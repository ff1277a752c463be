import { VirtualClock } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PortProber } from './port-prober.ts';

const OPEN = { open: [80], closed: [], listeners: [], lost: [] };
const CLOSED = { open: [], closed: [80], listeners: ['127.0.0.1:80'], lost: [] };

function begin(outcome, saved = {}) {
  const clock = new VirtualClock();
  const world = { clock, outcome, reports: [], connects: 0, listings: 0 };
  const task = {
    status: { state: 'running', container: { pid: 7 }, ...saved },
    notePorts: (routePorts) => {
      task.status = { ...task.status, routePorts };
      world.reports.push(routePorts);
    },
  };
  const probes = {
    targets: () => new Map([['t1', { address: '10.199.0.2', ports: [80], onHost: false }]]),
    connect: async () => {
      world.connects += 1;
      return world.outcome;
    },
    listeners: async () => {
      world.listings += 1;
      return ['127.0.0.11:40000', '127.0.0.1:80'];
    },
    openPaths: async () => {},
  };
  const stop = new AbortController();
  const running = new PortProber({ probes, taskOf: () => task, clock, logger: {} }).run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await running;
  });
  return world;
}

describe('the port prober', () => {
  it('reports where a task listens, and soon notices that the port has opened', async () => {
    const world = begin('refused');
    await world.clock.advance(1_000);
    world.outcome = 'accepted';
    await world.clock.advance(200);
    expect(world.reports).toEqual([CLOSED, OPEN]);
  });

  it.each([
    ['refused', 10_000],
    ['silent', 60_000],
  ])('closes an open port that is %s for %i ms on end', async (outcome, limitMs) => {
    const world = begin(outcome, { routePorts: OPEN });
    await world.clock.advance(limitMs - 3_000);
    world.outcome = 'accepted';
    await world.clock.advance(2_000);
    world.outcome = outcome;
    await world.clock.advance(limitMs);
    expect(world.reports).toEqual([]);
    await world.clock.advance(12_000);
    expect(world.reports).toEqual([CLOSED]);
  });

  it("does not judge a task that is busy at its worker's upgrade", async () => {
    const world = begin('silent');
    await world.clock.advance(30_000);
    expect(world.reports).toEqual([]);
  });

  it.each([
    ['accepted', 'running', 6, 0],
    ['refused', 'running', 30, 2],
    ['refused', 'starting', 0, 0],
  ])('costs little for a port that stays %s while its task is %s', async (outcome, state, connects, listings) => {
    const world = begin(outcome, { state });
    await world.clock.advance(400_000);
    Object.assign(world, { connects: 0, listings: 0 });
    await world.clock.advance(60_000);
    expect(world).toMatchObject({ connects, listings });
  });
});
