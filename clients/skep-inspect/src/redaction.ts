import type { ObjectKind } from '@skep/store';

/** Fields that hold a secret wherever they stand. */
const SECRET_FIELDS: ReadonlySet<string> = new Set([
  'privateKey',
  'joinTokens',
  'registryAuth',
  'unlockKey',
  'pendingUnlockKey',
  'keyPem',
  'acmeKeyPem',
  'internalKeyPem',
]);
const REDACTED = '(redacted)';

/** A copy of the object without keys, join tokens, registry credentials, secret data or a receiver's URL. */
export function redact(kind: ObjectKind, object: unknown): unknown {
  // A revision's content has the registry credentials of its services.
  const own = { secret: ['data'], revision: ['content'], receiver: ['url'] }[kind as string] ?? [];
  return withoutFields(object, new Set([...SECRET_FIELDS, ...own]));
}

function withoutFields(value: unknown, hidden: ReadonlySet<string>): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutFields(item, hidden));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, hidden.has(name) ? REDACTED : withoutFields(inner, hidden)]),
  );
}
