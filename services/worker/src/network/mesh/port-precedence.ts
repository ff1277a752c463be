import { isDeepStrictEqual } from 'node:util';
import type { PublishedPort } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import { type AddressFamily, IPV4 } from '../model/address-family.ts';
import type { SavedPrecedence } from '../model/state-file.ts';
import { type PublishedPortsInput, type PublishedPortsPlan, planPublishedPorts } from './published-ports.ts';

/**
 * How long a process may reclaim a port that it held. Programs restart, and after a reboot some start listening minutes
 * later than the worker.
 */
const RETURN_MS = 10 * 60_000;

/**
 * Remembers whether the mesh or a local process had each published port first. An open port stays open when a process
 * starts to listen on it. Otherwise any user of the node could hijack its traffic.
 */
export class PortPrecedence {
  private readonly clock: Clock;
  /** Published port -> the time, past or future, from which it stays open despite local listeners. */
  private staysOpenFromMs: ReadonlyMap<string, number> = new Map();
  private known: SavedPrecedence = {};

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** The state to save for a worker restart. It keeps its object identity until it changes. */
  get saved(): SavedPrecedence {
    return this.known;
  }

  recall(saved: SavedPrecedence): void {
    const nowMs = this.clock.monotonicMs();
    const entries = Object.entries(saved);
    this.staysOpenFromMs = new Map(entries.map(([key, staysOpen]) => [key, staysOpen ? nowMs : nowMs + RETURN_MS]));
  }

  /** Plans the ports of one address family, and records who holds each. */
  plan(input: Omit<PublishedPortsInput, 'openBefore'>): PublishedPortsPlan {
    const { family = IPV4 } = input;
    const nowMs = this.clock.monotonicMs();
    const fromMs = (port: PublishedPort): number | undefined => this.staysOpenFromMs.get(keyOf(port, family));
    const openBefore = new Set(input.ports.filter((port) => (fromMs(port) ?? Number.POSITIVE_INFINITY) <= nowMs));
    const plan = planPublishedPorts({ ...input, openBefore });
    const closed = plan.obstacles.filter(({ code }) => code !== 'late-listener').map(({ port }) => port);
    // A process keeps its claim to a port that is taken over, and gets it back when that ends.
    const contested = new Set([...closed, ...plan.takenOver]);
    const noted = input.ports.map((port): [string, number] => {
      return [keyOf(port, family), contested.has(port) ? nowMs + RETURN_MS : (fromMs(port) ?? nowMs)];
    });
    const others = [...this.staysOpenFromMs].filter(([key]) => !key.startsWith(`${family.name} `));
    this.staysOpenFromMs = new Map([...others, ...noted]);
    const known = Object.fromEntries([...this.staysOpenFromMs].map(([key, from]) => [key, from <= nowMs]));
    if (!isDeepStrictEqual(known, this.known)) this.known = known;
    return plan;
  }
}

/** The key includes the binding, because listeners on a newly bound address never conflicted with the port before. */
function keyOf({ protocol, publishedPort, hostAddress, hostInterface }: PublishedPort, family: AddressFamily): string {
  return `${family.name} ${protocol} ${publishedPort} ${hostAddress ?? hostInterface ?? 'everywhere'}`;
}
