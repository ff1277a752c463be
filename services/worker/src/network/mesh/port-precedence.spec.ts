import type { PublishedPort } from '@skep/contracts';
import { VirtualClock } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { IPV6 } from '../model/address-family.ts';
import { PortPrecedence } from './port-precedence.ts';
import type { PublishedPortsPlan } from './published-ports.ts';

const MINUTE_MS = 60_000;
const port: PublishedPort = { protocol: 'tcp', publishedPort: 8080, targetPort: 80, serviceId: 'web', backends: [] };
const parts = {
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
const withProgram = { ...parts, listeners: [program] };

function isOpen({ ports }: PublishedPortsPlan): boolean {
  return ports.every(({ binding }) => binding === undefined);
}

describe('who was first on a published port', () => {
  it('is the node, when a process begins to listen where the port is open, also while the worker is away', () => {
    const clock = new VirtualClock();
    const precedence = new PortPrecedence(clock);
    precedence.plan(parts);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
    const restarted = new PortPrecedence(clock);
    restarted.recall(precedence.saved);
    expect(isOpen(restarted.plan(withProgram))).toBe(true);
  });

  it('is a process that had it, also when it is away for some minutes or the machine starts again', () => {
    const clock = new VirtualClock();
    let precedence = new PortPrecedence(clock);
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
    for (const restarts of [false, true]) {
      const { saved } = precedence;
      if (restarts) precedence = new PortPrecedence(clock);
      if (restarts) precedence.recall(saved);
      expect(isOpen(precedence.plan(parts))).toBe(true);
      clock.stall(9 * MINUTE_MS);
      expect(isOpen(precedence.plan(withProgram))).toBe(false);
    }
    const { saved } = precedence;
    clock.stall(10 * MINUTE_MS);
    precedence.plan(parts);
    expect(precedence.saved).not.toBe(saved);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
  });

  it('is judged anew when the port is to be open elsewhere, or was closed meanwhile', () => {
    const precedence = new PortPrecedence(new VirtualClock());
    precedence.plan({ ...parts, ports: [{ ...port, hostAddress: '10.1.0.3' }] });
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
    precedence.plan({ ...parts, ports: [] });
    precedence.plan(parts);
    precedence.plan({ ...parts, ports: [] });
    expect(isOpen(precedence.plan(withProgram))).toBe(false);
  });

  it('is judged by IPv4 and IPv6 each for itself', () => {
    const precedence = new PortPrecedence(new VirtualClock());
    precedence.plan(parts);
    const ipv6 = { ...parts, family: IPV6, listeners: [{ ...program, address: '::' }] };
    expect(isOpen(precedence.plan(ipv6))).toBe(false);
    expect(isOpen(precedence.plan(withProgram))).toBe(true);
  });
});
