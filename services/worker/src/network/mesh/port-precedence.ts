import { isDeepStrictEqual } from 'node:util';
import type { PublishedPort } from '@skep/contracts';
import type { Clock } from '@skep/ports';
import { type AddressFamily, IPV4 } from '../model/address-family.ts';
import type { SavedPrecedence } from '../model/state-file.ts';
import { type PublishedPortsInput, type PublishedPortsPlan, planPublishedPorts } from './published-ports.ts';

/**
 * For how long a port that a process had may be its again. Programs restart; and after a start of the machine some take
 * minutes to listen, when the worker has long begun.
 */
const RETURN_MS = 10 * 60_000;

/**
 * Remembers who was first on published ports. One that is open here stays so, whoever begins to listen on it: else any
 * user of the node could take its traffic.
 */
export class PortPrecedence {
  private readonly clock: Clock;
  /** Published port -> since when, or from when on, it stays open. */
  private staysOpenFromMs: ReadonlyMap<string, number> = new Map();
  private known: SavedPrecedence = {};

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** What a worker that starts again has to know; the same object until that is something else. */
  get saved(): SavedPrecedence {
    return this.known;
  }

  recall(saved: SavedPrecedence): void {
    const nowMs = this.clock.monotonicMs();
    const entries = Object.entries(saved);
    this.staysOpenFromMs = new Map(entries.map(([key, staysOpen]) => [key, staysOpen ? nowMs : nowMs + RETURN_MS]));
  }

  /** Plans a family's ports, and notes who has them. */
  plan(input: Omit<PublishedPortsInput, 'openBefore'>): PublishedPortsPlan {
    const { family = IPV4 } = input;
    const nowMs = this.clock.monotonicMs();
    const fromMs = (port: PublishedPort): number | undefined => this.staysOpenFromMs.get(keyOf(port, family));
    const openBefore = new Set(input.ports.filter((port) => (fromMs(port) ?? Number.POSITIVE_INFINITY) <= nowMs));
    const plan = planPublishedPorts({ ...input, openBefore });
    const contested = new Set(plan.obstacles.filter(({ code }) => code !== 'late-listener').map(({ port }) => port));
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

/** A port that is to be open elsewhere than before is another one: who listens there was not in its way. */
function keyOf({ protocol, publishedPort, hostAddress, hostInterface }: PublishedPort, family: AddressFamily): string {
  return `${family.name} ${protocol} ${publishedPort} ${hostAddress ?? hostInterface ?? 'everywhere'}`;
}
