// "restic init" makes a key that takes half a second of CPU time to open, and one backup runs restic several times.
// This writes an empty repository whose key opens at once, in the format of restic's design document.
import { createCipheriv, createHash, randomBytes, scryptSync } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { LabCluster } from './lab-cluster.ts';

const COST = { N: 16, r: 1, p: 1 };
/** Any irreducible polynomial of degree 53 will do. */
const CHUNKER_POLYNOMIAL = '25b468838dcb75';

export function createRepository(directory: string, password: string): void {
  const [salt, master] = [randomBytes(64), keysOf(randomBytes(64))];
  const [encrypt, k, r] = [master.encrypt, master.k, master.r].map((key) => key.toString('base64'));
  const data = seal(keysOf(scryptSync(password, salt, 64, COST)), { encrypt, mac: { k, r } });
  const key = JSON.stringify({ kdf: 'scrypt', ...COST, salt: salt.toString('base64'), data: data.toString('base64') });
  for (const folder of ['data', 'index', 'keys', 'locks', 'snapshots']) {
    mkdirSync(`${directory}/${folder}`, { recursive: true });
  }
  writeFileSync(`${directory}/keys/${createHash('sha256').update(key).digest('hex')}`, key);
  const config = { version: 2, id: randomBytes(32).toString('hex'), chunker_polynomial: CHUNKER_POLYNOMIAL };
  writeFileSync(`${directory}/config`, seal(master, config));
}

/** Makes a new repository in that directory the cluster's, with the secret "password". */
export async function useLocalRepository(cluster: LabCluster, directory: string): Promise<void> {
  const [password, file] = ['a password', `${cluster.client.directory}/password`];
  createRepository(directory, password);
  writeFileSync(file, password);
  await cluster.mustSwarmctl(['secret', 'create', 'password', file]);
  const flags = ['--backup-repository', directory, '--backup-password-secret', 'password'];
  await cluster.mustSwarmctl(['cluster', 'update', ...flags]);
}

function keysOf(bytes: Buffer) {
  return { encrypt: bytes.subarray(0, 32), k: bytes.subarray(32, 48), r: bytes.subarray(48) };
}

/** AES-256 in counter mode, with Poly1305-AES. */
function seal({ encrypt, k, r }: ReturnType<typeof keysOf>, value: object): Buffer {
  const nonce = randomBytes(16);
  const text = createCipheriv('aes-256-ctr', encrypt, nonce).update(JSON.stringify(value));
  return Buffer.concat([nonce, text, poly1305(text, r, createCipheriv('aes-128-ecb', k, null).update(nonce))]);
}

function poly1305(text: Buffer, r: Buffer, s: Buffer): Uint8Array {
  const numberOf = (bytes: Iterable<number>) => [...bytes].reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  const factor = numberOf(r) & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
  let sum = 0n;
  for (let at = 0; at < text.length; at += 16) {
    sum = ((sum + numberOf([...text.subarray(at, at + 16), 1])) * factor) % (2n ** 130n - 5n);
  }
  const tag = sum + numberOf(s);
  return Uint8Array.from({ length: 16 }, (_, index) => Number((tag >> BigInt(8 * index)) & 0xffn));
}
