import type { Network } from '@skep/contracts';
import { GATEWAY_NETWORKS } from '../containers/container-networks.ts';
import { DockerError } from '../docker-error.ts';
import type { EventLine } from './cluster-events.ts';

const NANOS_PER_SECOND = 1_000_000_000n;

export interface EngineEvent {
  readonly Type?: string;
  readonly Action?: string;
  readonly Actor?: { readonly ID?: string | undefined; readonly Attributes?: Readonly<Record<string, string>> | null };
}

/** Where an engine's event comes from. */
export interface EventOrigin {
  readonly nodeId: string;
  readonly nodeName: string;
  /** The cluster's networks, by their names on the engines. */
  readonly networks: ReadonlyMap<string, Network>;
}

function parseLine(line: string): (EngineEvent & { readonly timeNano: number }) | undefined {
  try {
    return JSON.parse(line) as EngineEvent & { readonly timeNano: number };
  } catch {
    return undefined;
  }
}

/**
 * An engine's event for the cluster: with its node, as in classic Swarm, and with a network as clients know it.
 * Undefined for a gateway network, a node's copy of a cluster network coming or going, and a line that is not an event.
 * `present` can change the event, or drop it.
 */
export function toClusterEvent(
  line: string,
  origin: EventOrigin,
  present = (event: EngineEvent): EngineEvent | undefined => event,
): EventLine | undefined {
  const digits = /"timeNano":(\d+)\}\s*$/.exec(line)?.[1];
  const parsed = parseLine(line);
  if (digits === undefined || parsed === undefined) return undefined;
  const { timeNano: _rounded, ...event } = parsed;
  const attributes = event.Actor?.Attributes ?? {};
  const engineName = event.Type === 'network' ? (attributes['name'] ?? '') : '';
  const network = origin.networks.get(engineName);
  if (GATEWAY_NETWORKS.has(engineName)) return undefined;
  if (network !== undefined && (event.Action === 'create' || event.Action === 'destroy')) return undefined;
  const Actor = {
    ID: network?.id ?? event.Actor?.ID,
    Attributes: {
      ...attributes,
      ...(network && { name: network.spec.annotations.name }),
      'node.id': origin.nodeId,
      'node.name': origin.nodeName,
    },
  };
  const shown = present({ ...event, Actor });
  return (
    shown && {
      timeNano: BigInt(digits),
      text: `${JSON.stringify(shown).slice(0, -1)},"timeNano":${digits}}\n`,
    }
  );
}

/** Reads "1700000000" or "1700000000.25" as nanoseconds; undefined when the parameter is absent. */
export function parseTimestamp(name: string, text: string | null): bigint | undefined {
  if (text === null || text === '') return undefined;
  const [, seconds, fraction = ''] = /^(\d{1,11})(?:\.(\d{1,9}))?$/.exec(text) ?? [];
  if (seconds === undefined) {
    throw new DockerError(400, `invalid value for "${name}": "${text}". Expected seconds since 1970.`);
  }
  return BigInt(seconds) * NANOS_PER_SECOND + BigInt(fraction.padEnd(9, '0'));
}

export function formatTimestamp(nanos: bigint): string {
  return `${nanos / NANOS_PER_SECOND}.${String(nanos % NANOS_PER_SECOND).padStart(9, '0')}`;
}

/** The content type for a client's Accept header, and what comes before each event. */
export function eventFormat(accept: string): { readonly contentType: string; readonly separator: string } {
  const [contentType = 'application/json'] = /application\/(jsonl|x-ndjson|json-seq)\b/.exec(accept) ?? [];
  return { contentType, separator: contentType === 'application/json-seq' ? '\x1e' : '' };
}
