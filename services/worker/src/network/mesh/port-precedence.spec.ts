import type { PublishedPort } from '@skep/contracts';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { IPV6 } from '../model/address-family.ts';
import { PortPrecedence } from './port-precedence.ts';
import type { PublishedPortsPlan } from './published-ports.ts';

const MINUTE_MS = 60_000;
const port: PublishedPort = { protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 'web', backends: [] };
const input = {
  ports: [port],
  peerIndexes: new Map(),
  localAddresses: new Map(),
  listeners: [],
  ownListeners: [],
  addressesOfDevice: new Map([['eth0', ['10.1.0.3']]]),
  hasSctp: true,
  relays: new Map(),
};
const program = { protocol: 'tcp', address: '0.0.0.0', port: 8080, inode: 7 } as const;
const withProgram = { ...input, listeners: [program] };

function isOpen({ ports }: PublishedPortsPlan): boolean {
  return ports.every(({ binding }) => binding === undefined);
}

describe('precedence on a published port', () => {
  it('stays with the mesh when a process listens after the port was opened, even across a worker restart', () => {
    const clock = new VirtualClock();
    const precedence = new PortPrecedence(clock);
    precedence.plan(input);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
    const restarted = new PortPrecedence(clock);
    restarted.recall(precedence.saved);
    expect(isOpen(restarted.plan(withProgram))).toBe(true);
  });

  it("stays with a process that had the port, through a few minutes' absence or a reboot", () => {
    const clock = new VirtualClock();
    let precedence = new PortPrecedence(clock);
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
    for (const restarts of [false, true]) {
      const { saved } = precedence;
      if (restarts) precedence = new PortPrecedence(clock);
      if (restarts) precedence.recall(saved);
      expect(isOpen(precedence.plan(input))).toBe(true);
      clock.stall(9 * MINUTE_MS);
      expect(isOpen(precedence.plan(withProgram))).toBe(false);
    }
    const { saved } = precedence;
    clock.stall(10 * MINUTE_MS);
    precedence.plan(input);
    expect(precedence.saved).not.toBe(saved);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
  });

  it('goes to a port that takes over while it has a backend, and back to the process afterwards', () => {
    const clock = new VirtualClock();
    const precedence = new PortPrecedence(clock);
    const served = { ...port, backends: [{ taskId: 't1', nodeId: 'n2' }] };
    const plan = (one: PublishedPort) =>
      precedence.plan({ ...withProgram, ports: [one], peerIndexes: new Map([['n2', 2]]) });
    expect(isOpen(plan({ ...port, takesOver: true }))).toBe(false);
    for (let minute = 0; minute < 15; minute += 1) {
      clock.stall(MINUTE_MS);
      const taken = plan({ ...served, takesOver: true });
      expect([isOpen(taken), taken.obstacles]).toEqual([true, []]);
    }
    const returned = plan(served);
    expect([isOpen(returned), returned.obstacles]).toMatchObject([false, [{ code: 'port-held' }]]);
  });

  it("is decided again when the port's binding changes or it was unpublished in between", () => {
    const precedence = new PortPrecedence(new VirtualClock());
    precedence.plan({ ...input, ports: [{ ...port, hostAddress: '10.1.0.3' }] });
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
    precedence.plan({ ...input, ports: [] });
    precedence.plan(input);
    precedence.plan({ ...input, ports: [] });
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
  });

  it('is decided separately for IPv4 and IPv6', () => {
    const precedence = new PortPrecedence(new VirtualClock());
    precedence.plan(input);
    const ipv6 = { ...input, family: IPV6, listeners: [{ ...program, address: '::' }] };
    expect(isOpen(precedence.plan(ipv6))).toBe(false);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
  });
});
