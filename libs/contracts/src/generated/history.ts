// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { LogStream } from './logs.ts';
import type { SeriesSpan } from './series.ts';

/**
 * Takes output from nodes. Only the leader serves it; other managers return UNAVAILABLE.
 *
 * Callers: any node certificate, for the node's own tasks. NOT_FOUND for any other task.
 */
export interface TaskOutputMethods {
  /** Streams what the archive takes: at once, and again when that changes. */
  readonly watchArchiveMode: Rpc<'one-stream', WatchArchiveModeRequest, WatchArchiveModeResponse>;
  /** Where to resume a task's full log. */
  readonly getOutputPosition: Rpc<'one-one', GetOutputPositionRequest, GetOutputPositionResponse>;
  /** Appends lines. Those that the archive already has are skipped. UNAVAILABLE while the archive cannot take them. */
  readonly appendOutput: Rpc<'one-one', AppendOutputRequest, AppendOutputResponse>;
}

/**
 * Copies the last output of ended tasks, and the series of traffic and usage, between the managers' embedded archives.
 *
 * Callers: managers.
 */
export interface OutputCopiesMethods {
  /** Streams the tasks whose output this manager has, and then each new one. */
  readonly watchOutputs: Rpc<'one-stream', WatchOutputsRequest, WatchOutputsResponse>;
  /** NOT_FOUND if the output has expired. */
  readonly getOutput: Rpc<'one-one', GetOutputRequest, GetOutputResponse>;
  /** Streams this manager's entries of one span, and then each new one. */
  readonly watchSeriesEntries: Rpc<'one-stream', WatchSeriesEntriesRequest, WatchSeriesEntriesResponse>;
}

export interface OutputLine {
  /** The line's position: the latest timestamp so far, and the number of earlier lines with the same `position_ms`. */
  readonly positionMs: number;
  readonly positionCount: number;
  /** As in LogLine. */
  readonly timestampMs: number;
  readonly stream: LogStream;
  readonly data: Uint8Array;
  readonly details: string;
}

export type WatchArchiveModeRequest = Readonly<Record<never, never>>;

export interface WatchArchiveModeResponse {
  /** Send all output of running tasks, besides the last output of ended ones. */
  readonly keepsFullLogs: boolean;
}

export interface GetOutputPositionRequest {
  readonly taskId: string;
}

export interface GetOutputPositionResponse {
  /** Of the newest archived line; 0 if there is none. */
  readonly positionMs: number;
}

export interface AppendOutputRequest {
  readonly taskId: string;
  /** In ascending order of position. */
  readonly lines: readonly OutputLine[];
  /** The last output of an ended task, whole. Otherwise the next part of a full log. */
  readonly isLast: boolean;
}

export type AppendOutputResponse = Readonly<Record<never, never>>;

export type WatchOutputsRequest = Readonly<Record<never, never>>;

export interface StoredOutput {
  readonly taskId: string;
  /** The time of the last line. */
  readonly atMs: number;
}

export interface WatchOutputsResponse {
  readonly outputs: readonly StoredOutput[];
}

export interface GetOutputRequest {
  readonly taskId: string;
}

export interface GetOutputResponse {
  readonly taskName: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly nodeId: string;
  /** Empty for none. */
  readonly stack: string;
  readonly lines: readonly OutputLine[];
}

export interface WatchSeriesEntriesRequest {
  readonly span: SeriesSpan;
  /** The position of the caller's newest entry; 0 if it has none. */
  readonly afterPosition: number;
}

/** An entry as the archive has it. */
export interface WatchSeriesEntriesResponse {
  readonly position: number;
  readonly atMs: number;
  readonly data: Uint8Array;
}
