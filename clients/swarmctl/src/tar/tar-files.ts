import { Parser } from 'tar';

/** The complete files of an uncompressed archive, by path. */
export function filesOfTar(bytes: Uint8Array): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  const parser = new Parser({ strict: true });
  parser.push(bytes);
  parser.end();
  let path = '';
  let chunks: Uint8Array[] = [];
  try {
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === 'entry') [path, chunks] = [event.entry.path, []];
      else if (event.type === 'body') chunks.push(event.data);
      else if (event.type === 'entryEnd') files.set(path, Buffer.concat(chunks).toString());
    }
  } catch {
    // The caller reports the files that the damage has cut off.
  }
  return files;
}
