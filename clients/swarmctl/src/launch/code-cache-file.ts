import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;

export interface CodeCache {
  /** The commands that had run when the code was saved, such as "service ls". */
  readonly commands: readonly string[];
  readonly code: Buffer;
}

/**
 * The code cache of one installed bundle: a checksum, a line of JSON with the commands, and V8's data. An upgrade
 * overwrites it. V8 compares only the length of the source and trusts the data, so the checksum covers both.
 */
export class CodeCacheFile {
  private readonly file: string;
  private readonly sourceChecksum: number;

  constructor(directory: string, bundlePath: string, source: Uint8Array) {
    this.file = path.join(directory, `swarmctl-${crc32(bundlePath).toString(16)}.cache`);
    this.sourceChecksum = crc32(source, crc32(`${process.version} ${process.arch}`));
  }

  /** Undefined if the file is missing, damaged, or from another bundle or Node.js. */
  read(): CodeCache | undefined {
    try {
      const bytes = readFileSync(this.file);
      const body = bytes.subarray(CHECKSUM_BYTES);
      if (bytes.readUInt32BE() !== crc32(body, this.sourceChecksum)) return undefined;
      const lineEnd = body.indexOf('\n');
      return { commands: JSON.parse(body.toString('utf8', 0, lineEnd)) as string[], code: body.subarray(lineEnd + 1) };
    } catch {
      return undefined;
    }
  }

  /** Replaces the file atomically. Does nothing if that fails, as on a full or read-only disk. */
  write({ commands, code }: CodeCache): void {
    const bytes = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), Buffer.from(`${JSON.stringify(commands)}\n`), code]);
    bytes.writeUInt32BE(crc32(bytes.subarray(CHECKSUM_BYTES), this.sourceChecksum));
    const temporary = `${this.file}.${process.pid}`;
    try {
      writeFileSync(temporary, bytes, { mode: 0o600 });
      renameSync(temporary, this.file);
    } catch {
      if (existsSync(temporary)) rmSync(temporary, { force: true });
    }
  }
}
