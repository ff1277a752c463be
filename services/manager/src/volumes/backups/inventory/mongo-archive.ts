// Reads "mongodump --archive": blocks of BSON documents, each with a terminator. The first block describes the
// collections. Each later one begins with a document that names the collection of its other documents.
import { type Parsing, readField } from './binary-reader.ts';
import type { Inventory } from './inventory.ts';

export const MONGO_MAGIC = '\x6d\xe2\x99\x81';
const LENGTH_BYTES = 4;
const TERMINATOR = -1;
const NAME_LENGTH_MAX = 255;
/** The server's own, and the oplog. mongorestore does not restore them as they are. */
const SYSTEM_DATABASES = ['admin', 'config', 'local', ''];
/** In a collection's metadata, which is JSON, an index's name follows its key. */
const INDEX_NAME = /\},"name":"(?!_id_")([^"]{1,256})"/g;

export function* readMongoArchive(inventory: Inventory): Parsing {
  yield MONGO_MAGIC.length;
  inventory.format = 'mongo';
  for (let document = yield* readDocument(); document !== undefined; document = yield* readDocument()) {
    const name = collectionOf(document);
    if (name === undefined) continue;
    inventory.addObject('collection', name);
    const indexes = stringOf(document, 'metadata').matchAll(INDEX_NAME);
    for (const [, index = ''] of indexes) inventory.addObject('index', `${name} ${index}`);
  }
  for (;;) {
    const name = collectionOf(yield* readDocument());
    let count = 0;
    while ((yield* readDocument()) !== undefined) count += 1;
    if (name !== undefined) inventory.addRows(name, count);
  }
}

/** The start of the next document, or undefined at a terminator. */
function* readDocument(): Parsing<Buffer | undefined> {
  const length = (yield LENGTH_BYTES).readInt32LE();
  return length === TERMINATOR ? undefined : yield* readField(length - LENGTH_BYTES);
}

function collectionOf(document: Buffer = Buffer.alloc(0)): string | undefined {
  const database = stringOf(document, 'db');
  const name = `${database}.${stringOf(document, 'collection')}`;
  return SYSTEM_DATABASES.includes(database) ? undefined : name.slice(0, NAME_LENGTH_MAX);
}

function stringOf(document: Buffer, key: string): string {
  const element = `\x02${key}\0`;
  const at = document.indexOf(element);
  const start = at + element.length + LENGTH_BYTES;
  return at === -1 ? '' : (document.toString('utf8', start).split('\0', 1)[0] ?? '');
}
