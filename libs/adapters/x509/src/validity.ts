import { X509Certificate } from 'node:crypto';
import { BACKDATE_MS } from './signer.ts';

/** From when to when a certificate is valid, in ms since the epoch. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Caches the last result, because a node checks its own certificate every few seconds. */
let last: { readonly certificatePem: string; readonly validity: Validity } | undefined;

/** Counted from when it was issued: that a certificate begins an hour earlier is only for the sake of slow clocks. */
export function validityOf(certificatePem: string): Validity {
  if (last?.certificatePem !== certificatePem) {
    const { validFrom, validTo } = new X509Certificate(certificatePem);
    last = { certificatePem, validity: { fromMs: Date.parse(validFrom) + BACKDATE_MS, untilMs: Date.parse(validTo) } };
  }
  return last.validity;
}
