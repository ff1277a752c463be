/** A user of a route's basic authentication. */
export interface PasswordEntry {
  readonly user: string;
  readonly hash: string;
}

const PASSWORD_ENTRIES_MAX = 100;

/** HAProxy hashes passwords in its event loop, and aborts if that is stuck for two seconds. */
const BCRYPT_COST_MAX = 12;
const SHA_ROUNDS_MAX = 500_000;

const USER = /^[A-Za-z0-9_][A-Za-z0-9_.@+-]{0,63}$/;
/** What crypt(3) verifies on the supported systems: bcrypt, SHA-256 and SHA-512. */
const HASH = /^\$(2[aby]\$\d\d\$[./A-Za-z0-9]{53}|[56]\$(rounds=\d{1,7}\$)?[./A-Za-z0-9]{1,16}\$[./A-Za-z0-9]{43,86})$/;

/** Reads an htpasswd file. The problem never quotes the file, which is a secret. */
export function parsePasswordFile(text: string): { entries: readonly PasswordEntry[] } | { problem: string } {
  const entries: PasswordEntry[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const content = line.trim();
    if (content === '' || content.startsWith('#')) continue;
    const [user = '', hash = '', ...rest] = content.split(':');
    const place = `line ${index + 1}`;
    if (!USER.test(user)) return { problem: `${place} must start with a user name of letters, digits and _.@+-` };
    if (!HASH.test(hash) || rest.length > 0) return { problem: `${place} has no bcrypt, SHA-256 or SHA-512 hash` };
    const [, cost = 0, rounds = 0] = /^\$(?:2.\$(\d+)|.\$rounds=(\d+))/.exec(hash) ?? [];
    if (Number(cost) > BCRYPT_COST_MAX) return { problem: `${place} has a bcrypt cost above ${BCRYPT_COST_MAX}` };
    if (Number(rounds) > SHA_ROUNDS_MAX) return { problem: `${place} has more than ${SHA_ROUNDS_MAX} rounds` };
    if (entries.some((entry) => entry.user === user)) return { problem: `${place} repeats a user` };
    if (entries.push({ user, hash }) > PASSWORD_ENTRIES_MAX) {
      return { problem: `it has more than ${PASSWORD_ENTRIES_MAX} users` };
    }
  }
  return entries.length === 0 ? { problem: 'it has no users' } : { entries };
}
