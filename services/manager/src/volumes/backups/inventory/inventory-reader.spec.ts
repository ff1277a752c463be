import { deflateSync, gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { Inventory } from './inventory.ts';
import { InventoryReader } from './inventory-reader.ts';

async function inventoryOf(dump, chunkBytes = 65_536) {
  const data = Buffer.from(dump);
  const reader = new InventoryReader();
  for (let at = 0; at < data.length; at += chunkBytes) await reader.write(data.subarray(at, at + chunkBytes));
  return reader.conclude();
}
const itemsOf = (inventory) => inventory.missingFrom(Object.assign(new Inventory(), { format: inventory.format }));
const missing = async (dump, other) => (await inventoryOf(dump)).missingFrom(await inventoryOf(other));

const entry = (name, type) => `--\n-- Name: ${name}; Type: ${type}; Schema: public; Owner: app\n--\n`;
const dataEntry = (name) => entry(name, 'TABLE DATA').replace('Name', 'Data for Name');
const LARGE_OBJECT = `${entry('BLOBS', 'BLOBS')}SELECT pg_catalog.lo_open('16400', 131072);\n`;
const postgres = (data, rest = LARGE_OBJECT + entry('notes own', 'POLICY')) =>
  `--\n-- PostgreSQL database dump\n--\n${entry('f()', 'FUNCTION')}INSERT INTO log VALUES (1); -- don't\n` +
  `${entry('notes', 'TABLE')}${entry('TABLE notes', 'ACL')}${dataEntry('notes')}${data}${rest}`;
const copy = (...rows) => ['COPY public.notes (text) FROM stdin;', ...rows, '\\.\n'].join('\n');
const ROWS = ['', '\\\\.', 'x'.repeat(2_000)];
const INSERTS =
  `INSERT INTO public.notes (a, b) VALUES\n\t('\\', '''),(;\n${entry('quoted', 'TABLE')}'),\n\t(1, 2);\n` +
  'INSERT INTO public.notes DEFAULT VALUES;\n';
const POSTGRES_ITEMS = [
  '3 of 3 rows in public.notes',
  '1 of 1 rows in pg_largeobject_metadata',
  'the function public.f()',
  'the table public.notes',
  'the policy public.notes own',
];

const MYSQL = `/*M!999999\\- enable the sandbox mode */
-- MariaDB dump 10.19
CREATE DATABASE /*!32312 IF NOT EXISTS*/ \`notes\` /*!40100 DEFAULT CHARACTER SET latin1 */;
USE \`notes\`;
CREATE TABLE \`my notes\` (
/*!40000 ALTER TABLE \`my notes\` DISABLE KEYS */;
INSERT INTO \`my notes\` VALUES\n(1,'\\'),(;${'x'.repeat(600)}'),\n(2,'\\\\'),(3,NULL);
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=\`root\`@\`%\`*/ /*!50003 trigger stamp before insert on t for each row begin
INSERT INTO log VALUES (1); -- don't
end */;;
CREATE DEFINER=\`batch\`@\`%\` PROCEDURE \`purge\`()
DELIMITER ;
/*!50001 CREATE VIEW \`recent\` AS SELECT 1 */;
/*!50013 DEFINER=\`admin\`@\`%\` SQL SECURITY DEFINER */
/*!50001 VIEW \`recent\` AS select 1 */;
`;
const SQLITE = `PRAGMA foreign_keys=OFF;
CREATE TABLE IF NOT EXISTS "notes"(text);
INSERT INTO notes VALUES('\\');
CREATE UNIQUE INDEX once on notes(text);
CREATE TRIGGER echo after insert on notes begin
INSERT INTO notes VALUES(1); end;
`;

const int32 = (value) => Buffer.from(new Int32Array([value]).buffer);
const join = (...parts) => Buffer.concat(parts.flat(Infinity).map((part) => Buffer.from(part)));
const bson = (fields) => {
  const body = Object.entries(fields).map(([key, text]) => [`\x02${key}\0`, int32(text.length + 1), text, '\0']);
  return join(int32(join(body).length + 5), body, '\0');
};
const mongoBlock = (db, count) => [bson({ db, collection: 'notes' }), Array(count).fill(bson({ db: 'x' })), int32(-1)];
const INDEXES = JSON.stringify({ indexes: ['_id_', 'by_name'].map((name) => ({ key: { name: 'text' }, name })) });
const MONGO = join(
  Buffer.from('6de29981', 'hex'),
  [bson({ version: '0.1' }), bson({ db: 'app', collection: 'notes', metadata: INDEXES }), int32(-1)],
  [mongoBlock('app', 2), mongoBlock('admin', 1), mongoBlock('app', 1)],
);

function archive(minor, isCompressed) {
  const integer = (value) => [Buffer.of(value < 0 ? 1 : 0), int32(Math.abs(value))];
  const strings = (...texts) => texts.map((text) => [integer(text.length), text]);
  const tocEntry = (id, tag, type, statement = '') => [
    [integer(id), integer(0), strings('0', '0', tag, type), integer(0), strings('', '', statement, 'public', '')],
    [minor >= 14 ? strings('heap') : [], minor >= 16 ? integer(0) : []],
    [strings('app', 'false', '7'), integer(-1), Buffer.alloc(9)],
  ];
  const rows = `${ROWS.join('\n')}\n\\.\n\n\n`;
  const data = isCompressed ? deflateSync(rows) : Buffer.from(rows);
  const compression = minor >= 15 ? Buffer.of(Number(isCompressed)) : integer(isCompressed ? -1 : 0);
  return join(
    ['PGDMP', Buffer.of(1, minor, 0, 4, 8, 1), compression, Array(7).fill(integer(0)), strings('app', '15', '15')],
    [integer(4), tocEntry(1, 'f()', 'FUNCTION'), tocEntry(2, 'notes', 'TABLE')],
    [tocEntry(3, 'notes', 'TABLE DATA', 'COPY'), tocEntry(4, 'notes own', 'POLICY')],
    [Buffer.of(3), integer(9), integer(16_400), strings('blob', ''), integer(0)],
    [Buffer.of(1), integer(3), strings(data.subarray(0, 3), data.subarray(3), ''), 'Done.\n'],
  );
}

describe.each([
  ['plain', (dump) => dump],
  ['compressed', gzipSync],
])('a %s dump', (_, pack) => {
  it.each([
    ['pg_dump', postgres(copy(...ROWS)), POSTGRES_ITEMS],
    ['pg_dump --inserts', postgres(INSERTS), POSTGRES_ITEMS],
    ['pg_dump -Fc 11', archive(13, true), POSTGRES_ITEMS],
    ['pg_dump -Fc 15', archive(14, false), POSTGRES_ITEMS],
    ['pg_dump -Fc 17', archive(16, true), POSTGRES_ITEMS],
    [
      'mariadb-dump',
      MYSQL,
      [
        '3 of 3 rows in my notes',
        'the database notes',
        'the table my notes',
        'the trigger stamp',
        'the procedure purge',
        'the view recent',
      ],
    ],
    ['sqlite3', SQLITE, ['1 of 1 rows in notes', 'the table notes', 'the index once', 'the trigger echo']],
    ['mongodump', MONGO, ['3 of 3 documents in app.notes', 'the collection app.notes', 'the index app.notes by_name']],
  ])('of %s lists its objects and counts its rows', async (_name, dump, items) => {
    for (const size of [1, 50, 65_536]) expect(itemsOf(await inventoryOf(pack(dump), size))).toEqual(items);
  });

  it.each([
    ['an archive of a later version', archive(17, false)],
    ['an archive with SQL in it', `dump.sql\0\0\0${postgres(copy('a'))}`],
    ['a short text', 'a\n'],
  ])('that is %s has only a size', async (_name, dump) => {
    expect(await inventoryOf(pack(dump))).toMatchObject({ format: undefined, sizeBytes: dump.length });
  });
});

it('finds what another dump lacks, in either format, and ignores what it adds', async () => {
  expect(await missing(archive(16, true), postgres(copy('a'), ''))).toEqual([
    '2 of 3 rows in public.notes',
    '1 of 1 rows in pg_largeobject_metadata',
    'the policy public.notes own',
  ]);
  expect(await missing(postgres(copy('a'), ''), archive(16, true))).toEqual([]);
});

it('compares sizes if it cannot read a format, and allows for small differences', async () => {
  expect(await missing('x'.repeat(1_000), 'y'.repeat(960))).toEqual([]);
  expect(await missing('x'.repeat(1_000), gzipSync('y'.repeat(900)))).toEqual(['100 of 1000 bytes']);
});

it('names the accounts that objects run as, unless the dump has the accounts', async () => {
  expect([...(await inventoryOf(MYSQL)).definers]).toEqual(['root', 'batch', 'admin']);
  const whole = await inventoryOf(`${MYSQL}USE \`mysql\`;\nINSERT INTO \`innodb_table_stats\` VALUES (1);\n`);
  expect(whole.definers.size).toBe(0);
  expect(await missing(MYSQL, MYSQL)).toEqual(whole.missingFrom(await inventoryOf(MYSQL)));
});

it('names the roles that own an object or have a privilege', async () => {
  const grants = 'GRANT ALL ON TABLE public.notes TO "read-only";\nGRANT USAGE ON SCHEMA public TO PUBLIC;\n';
  expect([...(await inventoryOf(postgres('', grants))).roles]).toEqual(['app', 'read-only']);
  expect([...(await inventoryOf(archive(16, true))).roles]).toEqual(['app']);
});

it('keeps only the size of a dump with too many names', async () => {
  const tables = Array.from({ length: 100_001 }, (_, index) => `CREATE TABLE t${index}(a);\n`);
  expect((await inventoryOf(`${SQLITE}${tables.join('')}`)).format).toBeUndefined();
});
