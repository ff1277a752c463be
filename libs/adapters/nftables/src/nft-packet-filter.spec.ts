// @module-tag linux
import { readlinkSync } from 'node:fs';
import type { CommandResult, CommandRunner, FilterTable } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { NftPacketFilter } from './nft-packet-filter.ts';
import { renderReplacement, revisionChain } from './transaction-text.ts';

const table: FilterTable = { family: 'ip', name: 'skep', body: '  chain a {\n  }\n' };
const { signal } = new AbortController();
const namespace = process.platform === 'linux' ? readlinkSync('/proc/self/ns/net') : '';
const RUNNING = { kind: 'process', pid: process.pid, namespace } as const;

/** As nft prints it. */
const LISTING = `table ip t {
\tmap m {
\t\ttype ipv4_addr : ipv4_addr
\t\ttimeout 1m
\t\telements = { 1.1.1.1 : 2.2.2.2 }
\t}

\tset s {
\t\ttype ipv4_addr
\t\telements = { 1.1.1.9 }
\t}

\tchain a {
\t\tip saddr @s counter drop
\t}
}
`;

/** A fake command runner that records its calls, and always returns the same result. */
class OneAnswer implements CommandRunner {
  readonly given: { readonly argv: readonly string[]; readonly input: string | undefined }[] = [];
  private readonly result: CommandResult;

  constructor(result: Partial<CommandResult>) {
    this.result = { code: 0, stdout: '', stderr: '', ...result };
  }

  async run(argv: readonly string[], options: { readonly input?: string }): Promise<CommandResult> {
    this.given.push({ argv, input: options.input });
    return this.result;
  }
}

describe('NftPacketFilter', () => {
  it('loads tables on the host through standard input', async () => {
    const commands = new OneAnswer({});
    await new NftPacketFilter(commands).replaceTables({ kind: 'host' }, [table], signal);
    expect(commands.given[0]).toEqual({ argv: ['nft', '-f', '-'], input: renderReplacement([table]) });
  });

  it('enters the network namespace of a process, and no other namespace of it', async () => {
    const commands = new OneAnswer({});
    await new NftPacketFilter(commands).replaceTables(
      { kind: 'process', pid: 77, namespace: 'net:[1]' },
      [table],
      signal,
    );
    expect(commands.given[0]?.argv).toEqual(['nsenter', '-t', '77', '-n', 'nft', '-f', '-']);
  });

  it('runs nothing for no tables', async () => {
    const commands = new OneAnswer({});
    await new NftPacketFilter(commands).replaceTables({ kind: 'host' }, [], signal);
    expect(commands.given).toEqual([]);
  });

  it("includes nft's error output when it refuses", async () => {
    const filter = new NftPacketFilter(new OneAnswer({ code: 1, stderr: 'Error: syntax error' }));
    await expect(filter.replaceTables({ kind: 'host' }, [table], signal)).rejects.toMatchObject({
      name: 'PacketFilterError',
      code: 'refused',
      message: 'nft exited with code 1 for the host: Error: syntax error',
    });
  });

  it('distinguishes a namespace that is gone from a refusal', async () => {
    const filter = new NftPacketFilter(new OneAnswer({ code: 1, stderr: 'whatever it says' }));
    await expect(filter.replaceTables(RUNNING, [table], signal)).rejects.toMatchObject({ code: 'refused' });
    const where = { kind: 'process', pid: 77, namespace: 'net:[1]' } as const;
    await expect(filter.replaceTables(where, [table], signal)).rejects.toMatchObject({ code: 'namespace-gone' });
    await expect(filter.tableRevision(where, table, signal)).rejects.toMatchObject({ code: 'namespace-gone' });
    await expect(filter.tableContents(where, table, signal)).rejects.toMatchObject({ code: 'namespace-gone' });
  });

  it('distinguishes an absent table from one that nft cannot list', async () => {
    const rulesWith = (tables: string) => {
      const run = async (argv: readonly string[]) =>
        argv.includes('tables') ? { code: 0, stdout: tables, stderr: '' } : { code: 1, stdout: '', stderr: 'no' };
      return new NftPacketFilter({ run }).hostRules(signal, table);
    };
    expect(await rulesWith('table ip skep_mesh\n')).toBeUndefined();
    await expect(rulesWith('table ip skep\n')).rejects.toMatchObject({ code: 'refused' });
  });

  it("parses a table's contents regardless of line breaks, and returns none without the revision mark", async () => {
    const contentsOf = async (result: Partial<CommandResult>): Promise<unknown> =>
      new NftPacketFilter(new OneAnswer(result)).tableContents(RUNNING, table, signal);
    const rest =
      '\tset s {\n\t\ttype ipv4_addr\n\t\telements = { 1.1.1.9, 1.1.1.10,\n\t\t\t     1.1.1.2 }\n' +
      '\t}\n\n\tchain a {\n\t\taccept\n\t}\n';
    const mark = `\n\tchain ${revisionChain(table)} {\n\t}\n`;
    expect(await contentsOf({ stdout: `table ip skep {\n${rest}${mark}}\n` })).toEqual(
      new Map([
        ['set s', 'type ipv4_addr elements = { 1.1.1.10, 1.1.1.2, 1.1.1.9 }'],
        ['chain a', 'accept'],
      ]),
    );
    expect(await contentsOf({ stdout: `table ip skep {\n${rest}}\n` })).toBeUndefined();
    expect(await contentsOf({ code: 1, stderr: 'Error: No such file or directory' })).toBeUndefined();
  });

  it('changes a table in one transaction that requires the old revision mark', async () => {
    const commands = new OneAnswer({});
    const to = { ...table, body: 'other' };
    const changes = [
      { from: table, to, commands: ['flush chain ip skep a', 'add rule ip skep a accept'] },
      { from: table, to: table, commands: [] },
    ];
    await new NftPacketFilter(commands).changeTables({ kind: 'host' }, changes, signal);
    const marks = `delete chain ip skep ${revisionChain(table)}; add chain ip skep ${revisionChain(to)}`;
    expect(commands.given).toEqual([
      { argv: ['nft', '-f', '-'], input: `${marks}; flush chain ip skep a; add rule ip skep a accept\n` },
    ]);
  });

  it.each([
    { name: 'is drifted when a rule has gone', after: 'table ip t {\n\tchain a {\n\t}\n}\n', want: 'drifted' },
    { name: 'is current when nothing has changed', after: LISTING, want: 'current' },
    {
      name: 'is current when traffic has added dynamic elements',
      after: LISTING.replace('1.1.1.1 : 2.2.2.2', '1.1.1.1 : 2.2.2.2, 3.3.3.3 : 2.2.2.2'),
      want: 'current',
    },
    {
      name: 'is current when all its dynamic elements have expired',
      after: LISTING.replace('\t\telements = { 1.1.1.1 : 2.2.2.2 }\n', ''),
      want: 'current',
    },
    { name: 'is drifted when a member has gone', after: LISTING.replace('1.1.1.9', '1.1.1.8'), want: 'drifted' },
  ])('finds that a table of the host that still has its mark $name', async ({ after, want }) => {
    const listings = [LISTING, after];
    const commands: CommandRunner = {
      run: async (argv) => ({ code: 0, stdout: argv.includes('-s') ? (listings.shift() ?? '') : '', stderr: '' }),
    };
    const filter = new NftPacketFilter(commands);
    await filter.replaceTables({ kind: 'host' }, [table], signal);
    await filter.noteHostContents(signal);
    expect(await filter.tableRevision({ kind: 'host' }, table, signal)).toBe(want);
  });

  it.each([
    { name: 'current when the mark is there', result: { code: 0 }, want: 'current' },
    {
      name: 'drifted when table or mark are missing',
      result: { code: 1, stderr: 'Error: No such file or directory\nlist chain ip skep rev_0' },
      want: 'drifted',
    },
  ])('reports a table as $name', async ({ result, want }) => {
    const commands = new OneAnswer(result);
    expect(await new NftPacketFilter(commands).tableRevision({ kind: 'host' }, table, signal)).toBe(want);
    expect(commands.given[0]?.argv).toEqual(['nft', 'list', 'chain', 'ip', 'skep', revisionChain(table)]);
  });
});
