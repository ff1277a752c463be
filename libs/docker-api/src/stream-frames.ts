const HEADER_BYTES = 8;

/** The stream number of standard output. */
export const STDOUT_STREAM = 1;

/** A frame, or a part of one. */
export interface FramePiece {
  readonly stream: number;
  readonly data: Buffer;
}

/** Splits the multiplexed stream of an attach or an exec. A large frame is passed on in pieces. */
export class FrameSplitter {
  private partialHeader: Buffer = Buffer.alloc(0);
  private stream = STDOUT_STREAM;
  private leftBytes = 0;

  /** Takes the stream's next bytes. */
  split(chunk: Buffer): readonly FramePiece[] {
    const bytes = this.partialHeader.length === 0 ? chunk : Buffer.concat([this.partialHeader, chunk]);
    const pieces: FramePiece[] = [];
    let at = 0;
    while (bytes.length - at >= (this.leftBytes === 0 ? HEADER_BYTES : 1)) {
      if (this.leftBytes === 0) {
        this.stream = bytes.readUInt8(at);
        this.leftBytes = bytes.readUInt32BE(at + 4);
        at += HEADER_BYTES;
        continue;
      }
      const data = bytes.subarray(at, at + this.leftBytes);
      at += data.length;
      this.leftBytes -= data.length;
      pieces.push({ stream: this.stream, data });
    }
    this.partialHeader = bytes.subarray(at);
    return pieces;
  }
}

export async function* readFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<FramePiece> {
  const splitter = new FrameSplitter();
  for await (const chunk of chunks) yield* splitter.split(chunk);
}
