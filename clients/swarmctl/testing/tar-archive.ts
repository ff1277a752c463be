/** A name that ends with a slash is a directory. */
interface Member {
  readonly name: string;
  readonly text?: string;
  readonly link?: string;
  readonly type?: string;
  readonly mode?: number;
}

/** An archive in which a long name has a PAX header. */
export function tarOf(...members: readonly Member[]): Buffer {
  return Buffer.concat([...members.flatMap(blocksOf), Buffer.alloc(1024)]);
}

function blocksOf({ name, text = '', link, type, mode = 0o644 }: Member): readonly Buffer[] {
  const header = Buffer.alloc(512);
  const size = Buffer.byteLength(text);
  header.write(name, 0, 100);
  header.write(mode.toString(8), 100);
  header.write(size.toString(8), 124);
  header.write(' '.repeat(8), 148);
  header.write(type ?? (link !== undefined ? '2' : name.endsWith('/') ? '5' : '0'), 156);
  header.write(link ?? '', 157);
  header.write(`${header.reduce((sum, byte) => sum + byte, 0).toString(8)}\0`, 148);
  const record = `${Buffer.byteLength(name) + 10} path=${name}\n`;
  const extension = name.length > 100 ? blocksOf({ name: 'pax', text: record, type: 'x' }) : [];
  return [...extension, header, Buffer.from(text), Buffer.alloc((512 - (size % 512)) % 512)];
}
