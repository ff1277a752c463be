import { EMPTY_META } from '@skep/objects';
import { anId, aService } from '@skep/objects/testing';
import type { Caller } from '@skep/ports';
import type { ChangeEvent } from '@skep/store';
import type { SimLog } from './sim-log.ts';

/** An operator who may change only the stack "shop". */
export const LIMITED_CALLER = {
  kind: 'user',
  userId: anId('dev'),
  fingerprint: 'de5',
  address: '192.0.2.1:40000',
} as const satisfies Caller;

/** A service outside that stack. It has no replicas, so that checkers of containers see one stack. */
export const FOREIGN_SERVICE = 'foreign';

export function addLimitedUser(log: SimLog): void {
  const { userId: id, fingerprint: certificateFingerprint } = LIMITED_CALLER;
  const spec = { annotations: { name: 'dev', labels: {} }, role: 'operator', stacks: ['shop'] } as const;
  const foreign = aService({
    id: anId(FOREIGN_SERVICE),
    spec: { annotations: { name: FOREIGN_SERVICE, labels: {} }, mode: { kind: 'replicated', replicas: 0 } },
  });
  log.write(
    { action: 'create', kind: 'user', object: { id, meta: EMPTY_META, spec, certificateFingerprint } },
    { action: 'create', kind: 'service', object: foreign },
  );
}

/** Describes a change that only the limited user ever asks for, and may not make. */
export function findExcess({ kind, action, object }: ChangeEvent): string | undefined {
  if (kind !== 'service') return undefined;
  const { annotations, task } = object.spec;
  if (action === 'removed' && annotations.name === FOREIGN_SERVICE) return 'removes a service outside the stack';
  return task.container.capabilityAdd.length > 0 ? `gives ${annotations.name} a capability` : undefined;
}
