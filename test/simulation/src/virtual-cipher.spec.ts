import { expect, it } from 'vitest';
import { VIRTUAL_CRYPTO } from './virtual-cipher.ts';

const { createCipheriv, createDecipheriv, createHash, createSecretKey, hkdfSync } = VIRTUAL_CRYPTO;
const CIPHER = 'aes-256-gcm';
const PIECE = { dataKey: 'key', nonce: 'nonce 000001', context: 'header', plain: 'the piece' };

function keyOf(dataKey: string) {
  return createSecretKey(new Uint8Array(hkdfSync('sha256', Buffer.from(dataKey), Buffer.from('salt'), 'log', 32)));
}

function seal({ dataKey, nonce, context, plain }: typeof PIECE): { readonly sealed: Uint8Array; readonly tag: Buffer } {
  const cipher = createCipheriv(CIPHER, keyOf(dataKey), Buffer.from(nonce));
  cipher.setAAD(Buffer.from(context));
  const sealed = cipher.update(Buffer.from(plain));
  cipher.final();
  return { sealed, tag: cipher.getAuthTag() };
}

function open({ dataKey, nonce, context }: typeof PIECE, sealed: Uint8Array, tag: Buffer): string {
  const decipher = createDecipheriv(CIPHER, keyOf(dataKey), Buffer.from(nonce));
  decipher.setAAD(Buffer.from(context));
  decipher.setAuthTag(tag);
  const plain = decipher.update(sealed);
  decipher.final();
  return Buffer.from(plain).toString();
}

it('opens what was sealed, in as many bytes as the real one', () => {
  const { sealed, tag } = seal(PIECE);
  expect(open(PIECE, sealed, tag)).toBe(PIECE.plain);
  expect([sealed.length, tag.length]).toEqual([PIECE.plain.length, 16]);
});

it.each([{ dataKey: 'other' }, { nonce: 'nonce 000002' }, { context: 'Header' }])('opens nothing with %j', (other) => {
  const { sealed, tag } = seal(PIECE);
  expect(() => open({ ...PIECE, ...other }, sealed, tag)).toThrow();
});

it('opens nothing that was changed', () => {
  const { sealed, tag } = seal(PIECE);
  sealed[3] = (sealed[3] ?? 0) ^ 4;
  expect(() => open(PIECE, sealed, tag)).toThrow();
});

it('hashes contents, however they are cut', () => {
  const digestOf = (...parts: string[]) =>
    parts.reduce((hash, part) => hash.update(Buffer.from(part)), createHash()).digest();
  expect(digestOf('the ', 'piece')).toEqual(digestOf('the piece'));
  expect(digestOf('the peace')).not.toEqual(digestOf('the piece'));
});
