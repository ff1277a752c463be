import type { AnyObject, Node, Service, WatchEvent } from '@skep/contracts';
import { type Filters, matchesLabels } from '../query.ts';

/** One line of `GET /events`, with the time by which lines are sorted. */
export interface EventLine {
  readonly timeNano: bigint;
  readonly text: string;
}

/** The kinds of cluster objects that Docker reports events of. */
export const CLUSTER_EVENT_TYPES = ['service', 'node', 'network', 'secret', 'config'] as const;

type Reported = Extract<AnyObject, { kind: (typeof CLUSTER_EVENT_TYPES)[number] }>;
type Tracked = Readonly<Record<string, string>>;

const ACTIONS = { created: 'create', updated: 'update', removed: 'remove' } as const;
const OBJECT_FILTERS = [...CLUSTER_EVENT_TYPES, 'container', 'image', 'volume', 'plugin', 'daemon'];
const NANOS_PER_MS = 1_000_000n;

/** Maps the changes of one watch to Docker's events. It remembers objects, to say what an update changed. */
export class ClusterEvents {
  private readonly filters: Filters;
  private readonly tracked = new Map<string, Tracked>();

  constructor(filters: Filters) {
    this.filters = filters;
  }

  /** Notes an object as it is before the first change. */
  remember(object: AnyObject): void {
    if (isReported(object)) this.tracked.set(object.object.id, trackedOf(object));
  }

  /** Undefined when Docker has no such event, or the filters exclude it. A removal has no time but `nowMs`. */
  toLine({ action, object }: WatchEvent, nowMs: number): EventLine | undefined {
    if (!isReported(object)) return undefined;
    const { id, meta } = object.object;
    const before = this.tracked.get(id);
    if (action === 'removed') this.tracked.delete(id);
    else this.remember(object);
    const attributes: Record<string, string> = { name: nameOf(object) };
    for (const [key, value] of Object.entries(action === 'updated' ? trackedOf(object) : {})) {
      if (before === undefined || before[key] === value) continue;
      if (before[key] !== '') attributes[`${key}.old`] = before[key] ?? '';
      attributes[`${key}.new`] = value;
    }
    if (!this.matches(object.kind, ACTIONS[action], id, attributes)) return undefined;
    const atMs = action === 'removed' ? nowMs : meta.updatedAtMs;
    const event = { Type: object.kind, Action: ACTIONS[action], Actor: { ID: id, Attributes: attributes } };
    const head = JSON.stringify({ ...event, scope: 'swarm', time: Math.floor(atMs / 1000) });
    // Nanoseconds do not fit a double.
    const timeNano = BigInt(Math.floor(atMs)) * NANOS_PER_MS;
    return { timeNano, text: `${head.slice(0, -1)},"timeNano":${timeNano}}\n` };
  }

  private matches(type: string, action: string, id: string, attributes: Tracked): boolean {
    const { filters } = this;
    const allows = (key: string, value: string): boolean => filters.get(key)?.includes(value) ?? true;
    const isNamed = (prefix: string): boolean => id.startsWith(prefix) || (attributes['name'] ?? '').startsWith(prefix);
    return (
      allows('type', type) &&
      allows('event', action) &&
      allows('scope', 'swarm') &&
      matchesLabels(attributes, filters.get('label')) &&
      OBJECT_FILTERS.every((key) => filters.get(key)?.some((prefix) => key === type && isNamed(prefix)) ?? true)
    );
  }
}

/** Whether any event of an engine could pass the filters. */
export function needsEngineEvents(filters: Filters): boolean {
  const isLocalType = (type: string): boolean => !['service', 'node', 'secret', 'config'].includes(type);
  return (filters.get('scope')?.includes('local') ?? true) && (filters.get('type')?.some(isLocalType) ?? true);
}

function isReported(object: AnyObject): object is Reported {
  return (CLUSTER_EVENT_TYPES as readonly string[]).includes(object.kind);
}

function nameOf({ kind, object }: Reported): string {
  return kind === 'node' ? (object.description?.hostname ?? '') : object.spec.annotations.name;
}

function trackedOf({ kind, object }: Reported): Tracked {
  if (kind === 'service') return trackedOfService(object);
  return kind === 'node' ? trackedOfNode(object) : {};
}

function trackedOfService({ spec, updateStatus }: Service): Tracked {
  return {
    image: spec.task.container.image,
    replicas: spec.mode.kind === 'replicated' ? String(spec.mode.replicas ?? 1) : '',
    updatestate: updateStatus?.state.replaceAll('-', '_') ?? '',
  };
}

function trackedOfNode({ spec, role, status }: Node): Tracked {
  return { state: status.state, availability: spec.availability, desiredrole: spec.role, role };
}
