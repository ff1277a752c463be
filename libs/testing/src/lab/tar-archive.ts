import { Header, type HeaderData, Pax } from 'tar';

/** One member of an archive. Everything belongs to root and carries the same time, so equal input gives equal bytes. */
export type TarMember =
  | { readonly kind: 'directory'; readonly path: string; readonly mode?: number }
  | { readonly kind: 'file'; readonly path: string; readonly content: string | Uint8Array; readonly mode?: number }
  | { readonly kind: 'symlink'; readonly path: string; readonly target: string };

const BLOCK_BYTES = 512;
const OWNER = { uid: 0, gid: 0, uname: 'root', gname: 'root' };

/** Writes a tar archive in memory. Paths have no leading slash. */
export function writeTar(members: readonly TarMember[]): Uint8Array {
  const blocks: Uint8Array[] = [];
  for (const member of members) {
    const content = member.kind === 'file' ? Buffer.from(member.content) : Buffer.alloc(0);
    blocks.push(header(member, content.length), content, Buffer.alloc(paddingFor(content.length)));
  }
  blocks.push(Buffer.alloc(2 * BLOCK_BYTES)); // Two empty blocks end an archive.
  return Buffer.concat(blocks);
}

function header(member: TarMember, size: number): Uint8Array {
  const block = Buffer.alloc(BLOCK_BYTES);
  const entry: HeaderData =
    member.kind === 'symlink'
      ? { type: 'SymbolicLink', path: member.path, linkpath: member.target, mode: 0o777 }
      : member.kind === 'directory'
        ? { type: 'Directory', path: `${member.path}/`, mode: member.mode ?? 0o755 }
        : { type: 'File', path: member.path, mode: member.mode ?? 0o644 };
  const needsPax = new Header({ ...entry, ...OWNER, size, mtime: new Date(0) }).encode(block);
  return needsPax ? Buffer.concat([new Pax(entry).encode(), block]) : block;
}

function paddingFor(sizeBytes: number): number {
  return (BLOCK_BYTES - (sizeBytes % BLOCK_BYTES)) % BLOCK_BYTES;
}
