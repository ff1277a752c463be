const PREFIX = 'SWMKEY-1-';
/** Of the secret in an unlock key. */
export const UNLOCK_KEY_BYTES = 32;

/** Docker's form: a prefix, and base64 without padding. */
export function formatUnlockKey(secret: Uint8Array): string {
  return PREFIX + Buffer.from(secret).toString('base64').replace(/=+$/, '');
}

/** The secret in a key that a person has pasted; undefined if the text is no unlock key. Whitespace is ignored. */
export function parseUnlockKey(text: string): Uint8Array | undefined {
  const key = text.replace(/\s/g, '');
  const secret = Buffer.from(key.slice(PREFIX.length), 'base64');
  return secret.length === UNLOCK_KEY_BYTES && formatUnlockKey(secret) === key ? secret : undefined;
}
