import { RpcError } from '@skep/ports';
import { nameOf, type ObjectKind, type StoredObject, type StoreView } from '@skep/store';
import {
  resolveConfig,
  resolveNetwork,
  resolveNode,
  resolveSecret,
  resolveService,
  resolveTask,
  resolveUser,
  resolveVolume,
} from '../../../state/references.ts';

/** The object that a request names. */
export interface RequestTarget {
  /** Its name; the request's own words if there is no such object. Empty if the request names none. */
  readonly name: string;
  readonly stored: StoredObject | undefined;
}

/** The fields with which requests name their object. */
interface NamingFields {
  readonly reference?: string;
  readonly network?: string;
  readonly name?: string;
  readonly stack?: string;
  readonly spec?: { readonly annotations?: { readonly name: string } };
}

const RESOLVERS: Partial<Record<ObjectKind, (view: StoreView, reference: string) => StoredObject['object']>> = {
  service: resolveService,
  task: resolveTask,
  network: resolveNetwork,
  secret: resolveSecret,
  config: resolveConfig,
  volume: resolveVolume,
  user: resolveUser,
  node: (view, reference) => resolveNode(view, reference, ''),
};

export function targetOf(view: StoreView, kind: ObjectKind, request: unknown): RequestTarget {
  const fields = request as NamingFields & Partial<Record<`${ObjectKind}Id`, string>>;
  const reference = fields.reference ?? fields[`${kind}Id`] ?? fields.network;
  if (reference === undefined)
    return { name: fields.spec?.annotations?.name ?? fields.name ?? fields.stack ?? '', stored: undefined };
  const stored = findObject(view, kind, reference);
  return { name: (stored && nameOf(stored)) || reference, stored };
}

/** Undefined for a reference that is unknown or ambiguous, which the use case will report. */
export function findObject(view: StoreView, kind: ObjectKind, reference: string): StoredObject | undefined {
  try {
    const object = RESOLVERS[kind]?.(view, reference);
    return object && ({ kind, object } as StoredObject);
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}
