import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  randomBytes,
} from 'node:crypto';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** An X25519 public key in DER. */
const PUBLIC_KEY_BYTES = 44;
const BEGIN = '-----BEGIN SKEP LOCKED KEY-----\n';
const END = '\n-----END SKEP LOCKED KEY-----\n';

/** X25519, in DER. */
export interface KeyPair {
  readonly publicKey: Buffer;
  readonly privateKey: Buffer;
}

export function createKeyPair(): KeyPair {
  return generateKeyPairSync('x25519', {
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'der' },
  });
}

/** Returns nonce, tag and ciphertext. */
export function encrypt(secret: Uint8Array, plain: Uint8Array): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, derive(secret), nonce);
  const text = Buffer.concat([cipher.update(plain), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), text]);
}

/** Undefined if the secret is wrong or the bytes have changed. */
export function decrypt(secret: Uint8Array, bytes: Buffer): Buffer | undefined {
  try {
    const nonce = bytes.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(CIPHER, derive(secret), nonce, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}

export function isEnvelope(bytes: Uint8Array): boolean {
  return Buffer.from(bytes).toString('latin1').startsWith(BEGIN);
}

/** Encrypts for the holder of the private key, with a key pair that is used once. */
export function toEnvelope(publicKey: Buffer, plain: Uint8Array): Buffer {
  const once = createKeyPair();
  const body = Buffer.concat([once.publicKey, encrypt(agree(once.privateKey, publicKey), plain)]);
  return Buffer.from(BEGIN + body.toString('base64') + END);
}

/** Undefined if the envelope is for another key, or damaged. */
export function fromEnvelope(privateKey: Buffer, envelope: Uint8Array): Buffer | undefined {
  const body = Buffer.from(Buffer.from(envelope).toString('latin1').slice(BEGIN.length, -END.length), 'base64');
  try {
    return decrypt(agree(privateKey, body.subarray(0, PUBLIC_KEY_BYTES)), body.subarray(PUBLIC_KEY_BYTES));
  } catch {
    return undefined;
  }
}

function agree(privateKey: Buffer, publicKey: Buffer): Buffer {
  return diffieHellman({
    privateKey: createPrivateKey({ key: privateKey, type: 'pkcs8', format: 'der' }),
    publicKey: createPublicKey({ key: publicKey, type: 'spki', format: 'der' }),
  });
}

function derive(secret: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, '', 'skep autolock', KEY_BYTES));
}
