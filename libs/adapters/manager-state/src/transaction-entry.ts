import { decodeTransaction, encodeTransaction, StoreFormatError, type Transaction } from '@skep/store';

/**
 * First byte of a normal entry's data: what follows is a transaction as JSON in UTF-8. JSON because V8 reads and writes
 * it faster than any codec in JavaScript, and because fields that a manager does not know survive it. Every manager,
 * the leader too, applies what it parses from these bytes, so that all apply the same.
 */
const JSON_TRANSACTION = 1;

/** The data of an entry, with the text it holds (the store's limits are about the text). */
export function encodeTransactionEntry(transaction: Transaction): { readonly data: Uint8Array; readonly text: string } {
  const text = encodeTransaction(transaction);
  const bytes = Buffer.byteLength(text);
  const data = Buffer.allocUnsafe(1 + bytes);
  data[0] = JSON_TRANSACTION;
  data.write(text, 1);
  return { data, text };
}

/** Reads a committed entry. Throws on anything else: it can't be passed over, so this manager must stop. */
export function decodeTransactionEntry(data: Uint8Array): Transaction {
  if (data[0] !== JSON_TRANSACTION) {
    throw new StoreFormatError(
      'unknown-format',
      `A log entry has format ${data[0]}, and this program reads format ${JSON_TRANSACTION}. ` +
        'Upgrade Skep to the version that wrote it.',
    );
  }
  return decodeTransaction(Buffer.from(data.buffer, data.byteOffset + 1, data.length - 1).toString());
}
