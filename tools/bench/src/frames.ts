import type { Duplex, Readable, Writable } from 'node:stream';

/**
 * Bytes of a message of the contract; or that the session is over, after which its worker registers again; or that the
 * machine is gone; or that a network state or change was sent.
 */
export type Message = Buffer | 'ended' | 'gone' | NetworkNews;

/**
 * Of a network state or change only the version goes over the pipe, and is acknowledged. For real each node has a
 * connection and a processor of its own for its bytes; here all would wait for those of one another.
 */
interface NetworkNews {
  readonly version: number;
}

/** What is said on one node's session. */
export interface Frame {
  /** Which of the nodes. */
  readonly node: number;
  readonly message: Message;
}

/**
 * Nodes are spread over so many pipes, which the workers' process has behind its three standard ones. One takes a few
 * hundred kilobytes in a turn of the event loop: orders would wait for it, as they do for no real node's connection.
 */
export const PIPE_COUNT = 16;
export const FIRST_PIPE = 3;

const KINDS = ['ended', 'gone'] as const;
const BYTES_KIND = KINDS.length;
const NETWORK_KIND = BYTES_KIND + 1;

/** Length of what follows it, number of the node, kind, and version. */
const HEADER_BYTES = 13;
const VERSION_AT = 9;
const NODE_AT = 4;
const KIND_AT = 8;

/** One end of all pipes: calls back for each frame that arrives, and returns the way to send. */
export function exchangeFrames(pipes: readonly Duplex[], take: (frame: Frame) => void): SendFrame {
  for (const pipe of pipes) readFrames(pipe, take);
  const writers = pipes.map((pipe) => new FrameWriter(pipe));
  return (node, message) => writers[node % writers.length]?.write(node, message);
}

export type SendFrame = (node: number, message: Message) => void;

/** Writes frames of many nodes to one pipe, those of a turn of the event loop together. */
class FrameWriter {
  private readonly pipe: Writable;
  private parts: Buffer[] = [];
  private isWriting = false;

  constructor(pipe: Writable) {
    this.pipe = pipe;
  }

  /** Frames keep their order. */
  write(node: number, message: Message): void {
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    const bytes = Buffer.isBuffer(message) ? message : undefined;
    header.writeUInt32LE(bytes?.length ?? 0);
    header.writeUInt32LE(node, NODE_AT);
    header[KIND_AT] =
      bytes !== undefined ? BYTES_KIND : typeof message === 'string' ? KINDS.indexOf(message) : NETWORK_KIND;
    header.writeUInt32LE(typeof message === 'object' && 'version' in message ? message.version : 0, VERSION_AT);
    this.parts.push(header);
    if (bytes !== undefined) this.parts.push(bytes);
    if (this.isWriting) return;
    this.isWriting = true;
    setImmediate(() => this.flush());
  }

  /** One write at a time, of one buffer: a list of thousands is refused by some kernels. */
  private flush(): void {
    const bytes = Buffer.concat(this.parts);
    this.parts = [];
    this.pipe.write(bytes, () => {
      if (this.parts.length > 0) this.flush();
      else this.isWriting = false;
    });
  }
}

function readFrames(pipe: Readable, take: (frame: Frame) => void): void {
  let parts: Buffer[] = [];
  let length = 0;
  /** Of the frame that has begun to arrive, as far as that is known. */
  let wanted = HEADER_BYTES;
  pipe.on('data', (chunk: Buffer) => {
    parts.push(chunk);
    length += chunk.length;
    // A large frame comes in many pieces, which are put together once.
    if (length < wanted) return;
    const bytes = parts.length === 1 ? chunk : Buffer.concat(parts);
    let at = 0;
    for (wanted = HEADER_BYTES; bytes.length - at >= HEADER_BYTES; wanted = HEADER_BYTES) {
      wanted += bytes.readUInt32LE(at);
      const end = at + wanted;
      if (end > bytes.length) break;
      const kind = bytes[at + KIND_AT] ?? BYTES_KIND;
      const content = bytes.subarray(at + HEADER_BYTES, end);
      const version = bytes.readUInt32LE(at + VERSION_AT);
      const message = KINDS[kind] ?? (kind === NETWORK_KIND ? { version } : content);
      take({ node: bytes.readUInt32LE(at + NODE_AT), message });
      at = end;
    }
    const rest = bytes.subarray(at);
    parts = rest.length === 0 ? [] : [rest];
    length = rest.length;
  });
}
