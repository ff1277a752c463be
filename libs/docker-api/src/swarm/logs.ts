import type { LogLine, SubscribeLogsRequest } from '@skep/contracts';
import { DockerError } from '../docker-error.ts';
import { parseFlag } from '../query.ts';
import { defined, omitEmpty, timestamp } from './go-json.ts';
import { parseMoment } from './moment.ts';

const STREAM_NUMBERS = { stdout: 1, stderr: 2, error: 3 } as const;

/** The query of a service's or a task's logs. */
export interface LogOptions {
  readonly request: Omit<SubscribeLogsRequest, 'services' | 'tasks'>;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly timestamps: boolean;
}

export function parseLogOptions(query: URLSearchParams, nowMs: number): LogOptions {
  const isSet = (name: string): boolean => parseFlag(query.get(name));
  if (!isSet('stdout') && !isSet('stderr')) {
    throw new DockerError(400, 'Bad parameters: you must choose at least one stream');
  }
  const tail = query.get('tail') || 'all';
  if (!/^(all|-?\d+)$/.test(tail)) throw new DockerError(400, 'tail value must be a positive integer or "all"');
  const request = defined({
    follow: isSet('follow'),
    details: isSet('details'),
    tail: Number(tail) >= 0 ? Math.min(Number(tail), 0xffff_ffff) : undefined,
    sinceAtMs: omitEmpty(Math.max(0, parseMoment('since', query.get('since') || '0', nowMs))),
  });
  return { request, stdout: isSet('stdout'), stderr: isSet('stderr'), timestamps: isSet('timestamps') };
}

/** The lines of the chosen streams: in frames, or as they are for a terminal. */
export function formatLogLines(lines: readonly LogLine[], options: LogOptions, isTerminal: boolean): Buffer {
  const parts = lines.flatMap((line) => {
    if (!options[line.stream]) return [];
    const time = options.timestamps ? `${timestamp(line.timestampMs).replace('Z', '000000Z')} ` : '';
    const prefix = Buffer.from(time + (options.request.details === true ? `${attributesOf(line)} ` : ''));
    const head = isTerminal ? [] : [frameHead(line.stream, prefix.length + line.data.length)];
    return [...head, prefix, line.data];
  });
  return Buffer.concat(parts);
}

/** The last output of a stream that lacks some logs. Clients stop at it, and show it as an error. */
export function formatLogFailure(reasons: readonly string[], isTerminal: boolean): Buffer {
  const summary = 'warning: incomplete log stream. some logs could not be retrieved for the following reasons';
  const sentence = Buffer.from(`Error grabbing logs: ${summary}: ${reasons.join(', ')}\n`);
  return isTerminal ? sentence : Buffer.concat([frameHead('error', sentence.length), sentence]);
}

/** The CLI makes each line's prefix from these. */
function attributesOf({ nodeId, serviceId, taskId, details }: LogLine): string {
  const ids = [`node.id=${nodeId}`, `service.id=${serviceId}`, `task.id=${taskId}`];
  const attributes = [...ids.map((id) => `com.docker.swarm.${id}`), ...(details ? details.split(',') : [])];
  return attributes.sort().join(',');
}

function frameHead(stream: keyof typeof STREAM_NUMBERS, sizeBytes: number): Buffer {
  const head = Buffer.alloc(8);
  head[0] = STREAM_NUMBERS[stream];
  head.writeUInt32BE(sizeBytes, 4);
  return head;
}
