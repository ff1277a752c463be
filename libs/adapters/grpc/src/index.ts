export { noteMoved } from './buffer-garbage.ts';
export { ByteStream, NO_BYTES, splice } from './byte-stream.ts';
export { type ChannelState, RpcChannel, type RpcChannelOptions } from './channel.ts';
export { decode, digestOf, encode } from './codec.ts';
export { type ChannelCredentials, NodeCredentials, type NodeIdentity, subjectOfCertificate } from './credentials.ts';
export {
  type IssuedIdentity,
  JoinError,
  type JoinOptions,
  findCluster,
  joinCluster,
  type RenewalOptions,
  renewCertificate,
  type TokenReader,
} from './join.ts';
export {
  CONNECT_TIMEOUT_MS,
  KEEPALIVE_PERIOD_MS,
  KEEPALIVE_TIMEOUT_MS,
  MESSAGE_SIZE_BYTES_MAX,
  RECONNECT_BACKOFF_MS_MAX,
} from './limits.ts';
export { type RpcListener, RpcServer, type RpcServerOptions } from './server.ts';
export { prepareSocket, isServed, taskSocketBeside } from './unix-socket.ts';
export { userOfCertificate } from './caller.ts';
export { createRenewalProof, isProofOf } from './renewal-proof.ts';
