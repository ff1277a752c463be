export {
  type AcmeAuthority,
  type AcmeAuthorityOptions,
  type AcmeAuthorization,
  type AcmeChallengeType,
  AcmeError,
  type AcmeOrders,
  type AcmeOrderState,
  type DnsLookups,
  type DnsProvider,
  type DnsProviderOptions,
  type RenewalWindow,
  type TxtRecord,
} from './acme.ts';
export type {
  Archive,
  ArchiveBatch,
  ArchivedTask,
  ArchivedTaskQuery,
  ArchiveEntry,
  ArchivePosition,
  ArchiveRange,
  ArchiveStream,
} from './archive.ts';
export { comparePositions, isFullRead } from './archive.ts';
export type { BootClock } from './boot-clock.ts';
export type { Clock } from './clock.ts';
export type { CommandOptions, CommandResult, CommandRunner } from './command-runner.ts';
export { CommandError } from './command-runner.ts';
export type {
  ContainerCreation,
  ContainerEngine,
  ContainerInspection,
  ContainerNetwork,
  FileOwner,
  MountedFile,
  ContainerUsage,
  DiskUsage,
  EngineEvent,
  EngineReach,
  SignalHistory,
  EngineImage,
  EngineNetwork,
  NetworkChange,
  PullProgress,
} from './container-engine.ts';
export { EngineError } from './container-engine.ts';
export type { DiskSpace, EngineDiagnostics } from './engine-diagnostics.ts';
export { type HttpClient, HttpError, type HttpFailure, type HttpRequest, type HttpResponse } from './http-client.ts';
export type { LogStore, LogWrite, OpenSnapshot, RecoveredLog, StagedSnapshot } from './log-store.ts';
export { LogStoreError } from './log-store.ts';
export type { LogFields, Logger } from './logger.ts';
export type { FilterNamespace, FilterTable, FilterTableChange, PacketFilter } from './packet-filter.ts';
export { PacketFilterError } from './packet-filter.ts';
export type { RaftTransport, RaftTransportEvents, SnapshotContent } from './raft-transport.ts';
export type { Random } from './random.ts';
export { isTransient, RpcError, type RpcErrorCode } from './rpc-error.ts';
export type {
  Authorise,
  CallContext,
  Caller,
  DuplexStream,
  RequestStream,
  RpcClient,
  RpcHandlers,
  StreamCallOptions,
  StreamOutput,
  UnaryCallOptions,
} from './rpc.ts';
export type { Runnable } from './runnable.ts';
export type { CertificateSubject, KeyAndCertificate, Signer } from './signer.ts';
export { ownCall } from './rpc.ts';
export { timeoutSignal } from './timeout-signal.ts';
