import type { Annotations } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import type { ChangeEvent, NamedKind, ObjectKind, StoredObject, StoredObjects } from './types.ts';

type Labels = Readonly<Record<string, string>>;

/** What the code that handles all kinds alike needs to know about one. */
interface KindTraits<T, HasUniqueName extends boolean> {
  /** What people call the object. Empty if it has no name yet. */
  readonly nameOf: (object: T) => string;
  /** Whether the store keeps names unique, without regard to case. */
  readonly hasUniqueName: HasUniqueName;
  readonly labelsOf: (object: T) => Labels;
  /** Whether it only records what callers did, so that no decision or plan depends on it. */
  readonly isBookkeeping: boolean;
}

type Annotated = { readonly spec: { readonly annotations: Annotations } };

const ANNOTATED: KindTraits<Annotated, true> = {
  nameOf: ({ spec }) => spec.annotations.name,
  hasUniqueName: true,
  labelsOf: ({ spec }) => spec.annotations.labels,
  isBookkeeping: false,
};

const PLAIN: KindTraits<{ readonly id: string }, false> = {
  nameOf: ({ id }) => id,
  hasUniqueName: false,
  labelsOf: () => ({}),
  isBookkeeping: false,
};

/** Every kind, in the order in which a snapshot lists them. Append only: a snapshot's bytes depend on the order. */
export const KIND_TRAITS: {
  readonly [K in ObjectKind]: KindTraits<StoredObjects[K], K extends NamedKind ? true : false>;
} = {
  cluster: ANNOTATED,
  node: { ...PLAIN, nameOf: ({ description }) => description?.hostname ?? '', labelsOf: ({ spec }) => spec.labels },
  network: ANNOTATED,
  service: ANNOTATED,
  task: { ...PLAIN, nameOf: ({ serviceName }) => serviceName, labelsOf: ({ spec }) => spec.container.labels },
  secret: ANNOTATED,
  config: ANNOTATED,
  volume: ANNOTATED,
  image: PLAIN,
  container: { ...PLAIN, nameOf: ({ name }) => name, labelsOf: ({ spec }) => spec.labels },
  pin: { ...PLAIN, labelsOf: ({ stack }) => (stack === undefined ? {} : { [STACK_LABEL]: stack }) },
  user: ANNOTATED,
  audit: { ...PLAIN, isBookkeeping: true },
  session: { ...PLAIN, isBookkeeping: true },
  revision: { ...PLAIN, labelsOf: ({ stack }) => ({ [STACK_LABEL]: stack }), isBookkeeping: true },
  certificate: { ...PLAIN, isBookkeeping: true },
  receiver: { ...PLAIN, isBookkeeping: true },
  maintenance: { ...PLAIN, labelsOf: ({ id }) => ({ [STACK_LABEL]: id }) },
  tag: { ...PLAIN, isBookkeeping: true },
  upgrade: { ...PLAIN, labelsOf: ({ id }) => ({ [STACK_LABEL]: id }), isBookkeeping: true },
};

export const OBJECT_KINDS = Object.keys(KIND_TRAITS) as readonly ObjectKind[];

export function isObjectKind(value: unknown): value is ObjectKind {
  return typeof value === 'string' && Object.hasOwn(KIND_TRAITS, value);
}

export function nameOf({ kind, object }: StoredObject): string {
  return KIND_TRAITS[kind].nameOf(object as never);
}

export function labelsOf({ kind, object }: StoredObject): Labels {
  return KIND_TRAITS[kind].labelsOf(object as never);
}

/** The events of some kinds. */
export type EventOf<K extends ObjectKind> = Extract<ChangeEvent, { readonly kind: K }>;

/** Makes one function from a handler for each kind that is followed. Events of other kinds give `otherwise`. */
export function followKinds<Result, Rest extends readonly unknown[] = []>(
  handlers: { readonly [K in ObjectKind]?: (event: EventOf<K>, ...rest: Rest) => Result },
  otherwise: NoInfer<Result>,
): (event: ChangeEvent, ...rest: Rest) => Result {
  return (event, ...rest) => {
    const handler = handlers[event.kind] as unknown as ((event: ChangeEvent, ...rest: Rest) => Result) | undefined;
    return handler === undefined ? otherwise : handler(event, ...rest);
  };
}
