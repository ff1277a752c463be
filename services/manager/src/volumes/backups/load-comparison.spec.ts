import { afterEach, expect, it, vi } from 'vitest';
import * as dumps from './dump-output.ts';
import { InventoryReader } from './inventory/inventory-reader.ts';
import { compareLoad } from './load-comparison.ts';
import { LostRows } from './lost-rows.ts';
import * as scratch from './scratch-service.ts';
import * as staged from './staged-files.ts';

const HEAD = '--\n-- PostgreSQL database dump\n--\n';
const entry = (name, type) => `--\n-- Name: ${name}; Type: ${type}; Schema: public; Owner: app\n--\n`;
const rows = (count) =>
  `${entry('notes', 'TABLE DATA').replace('Name', 'Data for Name')}COPY public.notes (text) FROM stdin;\n` +
  `${'row\n'.repeat(count)}\\.\n`;
const TABLE = HEAD + entry('notes', 'TABLE');
const POLICY = entry('notes own', 'POLICY');
const DUMP = TABLE + rows(5) + POLICY;
const [HIDING, UNKNOWN] = ['psql 2>/dev/null', 'python3 /load.py'];

afterEach(() => vi.restoreAllMocks());

/**
 * The command `source` has loaded `dump` without a word. The dump command then prints `restored`, or `blank` on an
 * empty volume, and fails with `failure`. Returns the operation's notes.
 */
async function compare({ source = 'psql', dump = DUMP, restored = '', blank = HEAD, failure, hasFiles = true }) {
  const taskOf = (output) => ({ output, serviceName: 'db', slot: 1, id: 'task', nodeId: 'node', status: {} });
  vi.spyOn(scratch, 'startScratchService').mockResolvedValue(taskOf(blank));
  vi.spyOn(scratch, 'finishScratchTask').mockResolvedValue();
  vi.spyOn(scratch, 'stopScratchService').mockResolvedValue();
  vi.spyOn(staged, 'isIgnoredByRedis').mockResolvedValue(false);
  vi.spyOn(staged, 'hasStagedData').mockResolvedValue(hasFiles);
  vi.spyOn(dumps, 'dumpOutput').mockImplementation(async function* (_run, task) {
    yield Buffer.from(task.output);
    if (failure !== undefined) throw new dumps.DumpFailure(task, failure, '');
  });
  const notes = [];
  const run = {
    keepsRestoreRecords: true,
    operation: { volumes: ['data'], parameters: {} },
    signal: new AbortController().signal,
    node: () => ({ stateOf: async () => undefined }),
    quote: (text) => text,
    reportWait: () => {},
    save: async (change) => notes.push(...change.notes),
    waitUntil: (isDone) => isDone(),
  };
  const reader = new InventoryReader();
  await reader.write(Buffer.from(dump));
  const inventory = await reader.conclude();
  const doubt = new LostRows(source).doubtOf(inventory.format);
  await compareLoad(run, taskOf(restored), { policy: {} }, { inventory, source, doubt, durationMs: 0 });
  return notes;
}

it.each([
  [/left out the policy public.notes own, and may hide its errors/, { source: HIDING, restored: TABLE + rows(5) }],
  [
    /left out 1 of 5 rows in public.notes, and loads through a program that may hide errors/,
    { source: UNKNOWN, restored: TABLE + rows(4) + POLICY },
  ],
  [/loaded no row, and left out 5 of 5 rows in public.notes/, { restored: TABLE }],
  [
    /loaded nothing, so the result lacks 900 of 1000 bytes/,
    { source: UNKNOWN, dump: 'x'.repeat(1_000), restored: 'x'.repeat(100), blank: 'x'.repeat(100) },
  ],
  [/did not create the database/, { failure: 'exited with code 1: database "shop" does not exist' }],
  [/left the volume empty/, { failure: 'exited with code 1', hasFiles: false }],
])('refuses a load that %s', async (problem, load) => {
  await expect(compare(load)).rejects.toThrow(new RegExp(`${problem.source}.*live data has not changed`));
});

it.each([
  ['is complete', { restored: DUMP }, []],
  ['lacks rows without an error', { restored: TABLE + rows(4) + POLICY }, ['lacks a part of the dump: 1 of 5 rows']],
  [
    'hides its errors, and lacks only the privileges of a role',
    {
      source: HIDING,
      dump: `${DUMP}${entry('TABLE notes', 'ACL')}GRANT ALL ON TABLE notes TO reader;\n`,
      restored: DUMP,
    },
    ['these roles: reader.', 'values may be wrong'],
  ],
  ['cannot be dumped without the network', { failure: 'exited with code 1' }, ['has not compared.*exited with code 1']],
])('accepts a load that %s, and says what is in doubt', async (_, load, notes) => {
  expect(await compare(load)).toEqual(notes.map((note) => expect.stringMatching(note)));
});
