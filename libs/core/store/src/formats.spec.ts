import { aConfig, aNode, anId, aService, aTask } from '@skep/objects/testing';
import { describe, expect, it } from 'vitest';
import { StoreFormatError } from './format-error.ts';
import { Store } from './store.ts';
import {
  decodeTransaction,
  encodeTransaction,
  findOversize,
  OBJECT_BYTES_MAX,
  TRANSACTION_BYTES_MAX,
  utf8Length,
} from './transaction-codec.ts';
import type { StoreAction, Transaction } from './types.ts';

function codeOf(act: () => unknown): string {
  try {
    act();
  } catch (error) {
    if (error instanceof StoreFormatError) return error.code;
    throw error;
  }
  return 'none';
}

describe('a snapshot', () => {
  const store = new Store();
  store.apply(4, { atMs: 1, preconditions: [], actions: [{ action: 'create', kind: 'node', object: aNode() }] });
  const [header = '', object = '', change = ''] = [...store.exportSnapshot().lines()];

  it('begins with format, version and counts', () => {
    expect(JSON.parse(header)).toEqual({ format: 4, versionIndex: 4, objectCount: 1, changesAfter: 0, changeCount: 1 });
    expect(Store.restore([header, object, change]).versionIndex).toBe(4);
  });

  it.each<[string, readonly string[], string]>([
    ['nothing', [], 'malformed'],
    ['a header that is not JSON', ['x'], 'malformed'],
    ['a later format', ['{"format":5}'], 'unknown-format'],
    ['a header of format 2 without its changes', ['{"format":2,"versionIndex":1,"objectCount":0}'], 'malformed'],
    ['changes missing', [header, object], 'malformed'],
    ['a change too many', [header, object, change, change], 'malformed'],
    ['an object missing at the end', [header], 'malformed'],
    ['an object too many', [header, object, object, change], 'malformed'],
    ['an object twice', [header.replace('"objectCount":1', '"objectCount":2'), object, object, change], 'malformed'],
    ['an unknown kind', [header, '{"kind":"gadget","object":{"id":"x"}}'], 'unknown-kind'],
    ['an object without an id', [header, '{"kind":"node","object":null}'], 'malformed'],
    ['half a line', [header, object.slice(0, 40)], 'malformed'],
  ])('is refused with %s', (_situation, lines, code) => {
    expect(codeOf(() => Store.restore(lines))).toBe(code);
  });
});

describe('a transaction in the log', () => {
  const transaction: Transaction = {
    atMs: 3,
    preconditions: [{ kind: 'task', id: 'a', versionIndex: 0 }],
    actions: [
      { action: 'create', kind: 'task', object: aTask() },
      { action: 'remove', kind: 'node', id: 'n' },
    ],
  };

  it('comes back as it was', () => {
    expect(decodeTransaction(encodeTransaction(transaction))).toEqual(transaction);
  });

  it.each([
    ['', 'malformed'],
    ['[]', 'malformed'],
    ['{"format":7}', 'unknown-format'],
    ['{"format":1,"atMs":1}', 'malformed'],
    ['{"format":1,"atMs":1,"preconditions":[],"actions":[{"action":"create","kind":"gadget"}]}', 'unknown-kind'],
    ['{"format":1,"atMs":1,"preconditions":[],"actions":[{"action":"merge","kind":"node"}]}', 'unknown-kind'],
    ['{"format":1,"atMs":1,"preconditions":[],"actions":[{"action":"update","kind":"node"}]}', 'malformed'],
    ['{"format":1,"atMs":1,"preconditions":[],"actions":[{"action":"patch","kind":"node","id":"n"}]}', 'malformed'],
    ['{"format":1,"atMs":1,"preconditions":[null],"actions":[]}', 'unknown-kind'],
  ])('is refused as %s', (text, code) => {
    expect(codeOf(() => decodeTransaction(text))).toBe(code);
  });

  it('is measured before it is proposed, object by object too', () => {
    const big = (bytes: number, id: string) =>
      ({
        action: 'create',
        kind: 'service',
        object: aService({ id: anId(id), spec: { annotations: { labels: { x: 'y'.repeat(bytes) } } } }),
      }) as const;
    const oversize = (...actions: readonly StoreAction[]) => {
      const given = { atMs: 1, preconditions: [], actions };
      return findOversize(given, encodeTransaction(given));
    };
    expect(oversize(big(1_000, 'a'))).toBeUndefined();
    expect(oversize(big(600_000, 'a'), big(600_000, 'b'))).toBeUndefined();
    expect(oversize(big(OBJECT_BYTES_MAX, 'a'))).toContain(`exceeds the limit of ${OBJECT_BYTES_MAX}`);
    expect(oversize(big(900_000, 'a'), big(900_000, 'b'))).toContain(`exceeds the limit of ${TRANSACTION_BYTES_MAX}`);
  });

  it('has room for a config of 1000 KiB', () => {
    const object = aConfig({ spec: { data: 'AAAA'.repeat((1000 * 1024) / 3 + 1) } });
    const given = { atMs: 1, preconditions: [], actions: [{ action: 'create', kind: 'config', object }] } as const;
    expect(findOversize(given, encodeTransaction(given))).toBeUndefined();
  });

  it('is measured in bytes of UTF-8', () => {
    for (const text of ['', 'abc', 'äß', '€', '🐝', '\ud800', 'a\udc00b']) {
      expect(utf8Length(text)).toBe(new TextEncoder().encode(text).length);
    }
  });
});
