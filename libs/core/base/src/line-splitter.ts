// Node.js and browsers both have it, but the core compiles without the types of either.
declare const TextDecoder: new () => { decode(bytes: Uint8Array, options: { stream: boolean }): string };

/** Splits a stream of UTF-8 into lines. A chunk may end inside a line or inside a character. */
export class LineSplitter {
  /** The text after the last line feed. The caller limits its length, by failing or by shortening it. */
  rest = '';
  private readonly decoder = new TextDecoder();

  /** Returns the lines that `chunk` completes, without their line feeds. */
  push(chunk: Uint8Array): string[] {
    const lines = this.decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = this.rest + lines[0];
    this.rest = lines.pop() ?? '';
    return lines;
  }
}
