import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

/** Makes scrypt, which is slow on purpose, run at its least cost. Returns what undoes that. */
export function cheapenKeys(): () => void {
  const real = crypto.scrypt;
  crypto.scrypt = (secret, salt, length, options, done) =>
    real(secret, salt, length, { ...options, N: Math.min(options.N, 2), r: Math.min(options.r, 8) }, done);
  syncBuiltinESMExports();
  return () => {
    crypto.scrypt = real;
    syncBuiltinESMExports();
  };
}
