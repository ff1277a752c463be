import { createHash, randomBytes } from 'node:crypto';

/** A token for a login link or a browser session, with the ID under which its session is stored. */
export function createSessionToken(): { readonly token: string; readonly id: string } {
  const token = randomBytes(32).toString('base64url');
  return { token, id: sessionIdOf(token) };
}

export function sessionIdOf(token: string): string {
  return createHash('sha256').update(token).digest('hex');
}
