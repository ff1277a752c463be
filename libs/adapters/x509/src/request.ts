import { generateKeyPairSync, sign } from 'node:crypto';

const SEQUENCE = 0x30;
const BIT_STRING = 0x03;
const VERSION_AND_EMPTY_SUBJECT = Buffer.from('0201003000', 'hex');
const NO_ATTRIBUTES = Buffer.from('a000', 'hex');
const ECDSA_WITH_SHA256 = Buffer.from('300a06082a8648ce3d040302', 'hex');

/**
 * A new P-256 key and a PKCS #10 request (RFC 2986) that has only that key. It is written without the library, which
 * would stay in the memory of every node that has joined or renewed its certificate.
 */
export function createRequest(): { readonly privateKeyPem: string; readonly requestPem: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const info = der(
    SEQUENCE,
    VERSION_AND_EMPTY_SUBJECT,
    publicKey.export({ type: 'spki', format: 'der' }),
    NO_ATTRIBUTES,
  );
  const request = der(
    SEQUENCE,
    info,
    ECDSA_WITH_SHA256,
    der(BIT_STRING, Buffer.of(0), sign('sha256', info, privateKey)),
  );
  const lines = request.toString('base64').replace(/.{1,64}/g, '$&\n');
  return {
    privateKeyPem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    requestPem: `-----BEGIN CERTIFICATE REQUEST-----\n${lines}-----END CERTIFICATE REQUEST-----\n`,
  };
}

/** For contents of less than 256 bytes. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, ...(content.length < 0x80 ? [] : [0x81]), content.length), content]);
}
