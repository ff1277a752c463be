import { parseJsonObject, StoreFormatError } from './format-error.ts';
import { isObjectKind } from './kinds.ts';
import type { Change, Precondition, StoreAction, Transaction } from './types.ts';

/** Raised when a transaction is written in a way that an older program would misread. */
const TRANSACTION_FORMAT = 1;

/**
 * Swarm: 1.5 MiB. Enough for a thousand ordinary tasks at once; a larger entry would delay every heartbeat behind it.
 */
export const TRANSACTION_BYTES_MAX = 1_536 * 1024;
/** One object may not fill a transaction, or it could never be changed together with another. */
export const OBJECT_BYTES_MAX = 1024 * 1024;
/** 1000 KiB in Base64, and as much for labels as is left. Nothing is ever changed together with a config. */
const CONFIG_BYTES_MAX = TRANSACTION_BYTES_MAX - 1024;

/** The transaction as it stands in the log. */
export function encodeTransaction(transaction: Transaction): string {
  const { atMs, preconditions, actions } = transaction;
  return JSON.stringify({ format: TRANSACTION_FORMAT, atMs, preconditions, actions });
}

/** The reverse of encodeTransaction. Throws StoreFormatError: the entry was committed, so it can't be passed over. */
export function decodeTransaction(text: string): Transaction {
  const { format, atMs, preconditions, actions } = parseJsonObject(text, 'A transaction');
  if (format !== TRANSACTION_FORMAT) {
    throw new StoreFormatError(
      'unknown-format',
      `A transaction has format ${String(format)}, but this version reads format ${TRANSACTION_FORMAT}. ` +
        'Upgrade Skep to the version that wrote it.',
    );
  }
  if (typeof atMs !== 'number' || !Array.isArray(preconditions) || !Array.isArray(actions)) {
    throw new StoreFormatError('malformed', 'A transaction lacks its time, preconditions or actions.');
  }
  for (const precondition of preconditions as unknown[]) checkKind(precondition);
  for (const action of actions as unknown[]) {
    checkKind(action);
    checkAction(action as Readonly<Record<string, unknown>>);
  }
  return { atMs, preconditions: preconditions as Precondition[], actions: actions as Transaction['actions'] };
}

function checkKind(item: unknown): void {
  const kind = (item as { readonly kind?: unknown } | null)?.kind;
  if (!isObjectKind(kind)) {
    throw new StoreFormatError(
      'unknown-kind',
      `A transaction refers to an object of the unknown kind "${String(kind)}".`,
    );
  }
}

function checkAction(action: Readonly<Record<string, unknown>>): void {
  switch (action['action']) {
    case 'create':
    case 'instantiate':
    case 'update': {
      const object = action['object'] as { readonly id?: unknown } | null | undefined;
      if (typeof object?.id === 'string') return;
      break;
    }
    case 'remove':
      if (typeof action['id'] === 'string') return;
      break;
    case 'patch':
      if (typeof action['id'] === 'string' && Array.isArray(action['changes'])) return;
      break;
    case 'copy':
      if (typeof action['id'] === 'string' && typeof action['of'] === 'string' && Array.isArray(action['changes'])) {
        return;
      }
      break;
    default:
      throw new StoreFormatError(
        'unknown-kind',
        `A transaction contains the unknown action "${String(action['action'])}".`,
      );
  }
  throw new StoreFormatError('malformed', 'A transaction contains an action without an ID.');
}

/** As ObjectSizes.findOversize, for a transaction of whole objects. */
export function findOversize(change: Change, encoded: string): string | undefined {
  if (isSurelyWithin(encoded, OBJECT_BYTES_MAX)) return undefined;
  const bytes = utf8Length(encoded);
  if (bytes > TRANSACTION_BYTES_MAX) {
    return (
      `The change is ${bytes} bytes, which exceeds the limit of ${TRANSACTION_BYTES_MAX}. ` +
      'Split it into smaller changes.'
    );
  }
  // No object is longer than the transaction it is in.
  if (bytes <= OBJECT_BYTES_MAX) return undefined;
  return change.actions.map(describeOversize).find((sentence) => sentence !== undefined);
}

/** A sentence when the object that is written is over its limit. */
export function describeOversize(action: StoreAction): string | undefined {
  if (action.action === 'remove') return undefined;
  const text = JSON.stringify(action.object);
  const bytesMax = action.kind === 'config' ? CONFIG_BYTES_MAX : OBJECT_BYTES_MAX;
  if (isSurelyWithin(text, bytesMax)) return undefined;
  const bytes = utf8Length(text);
  if (bytes <= bytesMax) return undefined;
  return (
    `The ${action.kind} ${action.object.id} is ${bytes} bytes, which exceeds the limit of ${bytesMax}. ` +
    'Reduce its size.'
  );
}

/** A unit of UTF-16 takes at most three bytes: most texts need no counting. */
function isSurelyWithin(text: string, bytesMax: number): boolean {
  return text.length * 3 <= bytesMax;
}

/** Bytes of a string in UTF-8. A lone surrogate counts as the three bytes of its replacement. */
export function utf8Length(text: string): number {
  let bytes = 0;
  for (let at = 0; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (unit < 0x80) bytes += 1;
    else if (unit < 0x800) bytes += 2;
    else if (unit >= 0xd800 && unit < 0xdc00 && isLowSurrogate(text.charCodeAt(at + 1))) {
      bytes += 4;
      at += 1;
    } else bytes += 3;
  }
  return bytes;
}

function isLowSurrogate(unit: number): boolean {
  return unit >= 0xdc00 && unit < 0xe000;
}
