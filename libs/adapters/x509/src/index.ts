export { isIssuedBy, limitsPathLength } from './issuer.ts';
export {
  createJoinToken,
  isSameSecret,
  parseJoinToken,
  rootDigest,
  SECRET_BYTES,
} from './join-token.ts';
export {
  createHostRequest,
  createKey,
  createRouteRoot,
  createSelfSigned,
  renewalIdOf,
  thumbprintOf,
} from './route-keys.ts';
export { BACKDATE_MS, CertificateError, splitBundle, X509Signer } from './signer.ts';
export { type Validity, validityOf } from './validity.ts';
export { validityProblem } from './validity-problem.ts';
