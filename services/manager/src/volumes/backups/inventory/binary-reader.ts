import type { FormatReader } from './inventory.ts';

const PIECE_BYTES_MAX = 64 * 1_024;

/** Yields a number of bytes, and is resumed with them. */
export type Parsing<T = void> = Generator<number, T, Buffer>;

/** Feeds a stream to a parser, and ignores what follows the parser's end. */
export class BinaryReader implements FormatReader {
  private readonly parser: Parsing;
  private step: IteratorResult<number, void>;
  private held: Buffer = Buffer.alloc(0);

  constructor(parser: Parsing) {
    this.parser = parser;
    this.step = parser.next();
  }

  read(chunk: Buffer): void {
    const data = this.held.length === 0 ? chunk : Buffer.concat([this.held, chunk]);
    let at = 0;
    while (this.step.done !== true && at + this.step.value <= data.length) {
      const start = at;
      at += this.step.value;
      this.step = this.parser.next(data.subarray(start, at));
    }
    this.held = data.subarray(this.step.done === true ? data.length : at);
  }
}

/** Passes a field of any length to `onPiece` in small pieces, and returns the first. */
export function* readField(length: number, onPiece?: (piece: Buffer) => void): Parsing<Buffer> {
  let first: Buffer | undefined;
  for (let left = length; left > 0; left -= PIECE_BYTES_MAX) {
    const piece = yield Math.min(left, PIECE_BYTES_MAX);
    first ??= piece;
    onPiece?.(piece);
  }
  return first ?? Buffer.alloc(0);
}
