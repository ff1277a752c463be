import { createHash } from 'node:crypto';
import {
  type CommandResult,
  type CommandRunner,
  type FilterNamespace,
  type FilterTable,
  type FilterTableChange,
  type Logger,
  type PacketFilter,
  PacketFilterError,
} from '@skep/ports';
import { hasEnded, ResidentNfts } from './resident-nfts.ts';
import { renderDifference } from './table-difference.ts';
import { asOneLine, renderChange, renderRemoval, renderReplacement, revisionChain } from './transaction-text.ts';

/**
 * Loading a table of 1,000 services takes 0.2 s of CPU. A starting worker loads 16 at a time, which has taken more than
 * 10 s on a busy machine.
 */
const NFT_TIMEOUT_MS = 30_000;

/** Interactive nft reads one character at a time, so a longer line is faster in a separate process. */
const RESIDENT_LINE_CHARACTERS_MAX = 8_000;

const HOST = { kind: 'host' } as const;

/**
 * The packet filter that runs `nft`, with rules on its standard input. It enters other network namespaces with
 * `nsenter`, so this process never leaves its own. It needs CAP_NET_ADMIN and CAP_SYS_ADMIN.
 *
 * With `residents`, an `nft` stays in a process's namespace for a while, for small tables, changes and listings.
 */
export class NftPacketFilter implements PacketFilter {
  private readonly commands: CommandRunner;
  /** The baseline of each host table: its revision mark, and the digest of its listing right after it was loaded. */
  private readonly loaded = new Map<string, { readonly mark: string; readonly digest: string }>();
  /** The host tables that have no baseline yet. */
  private readonly justLoaded = new Map<string, FilterTable>();
  /** The host tables that this process has loaded last. */
  private readonly hostTables = new Map<string, FilterTable>();
  private readonly residents: ResidentNfts | undefined;

  constructor(commands: CommandRunner, residents?: { readonly logger: Logger }) {
    this.commands = commands;
    this.residents = residents && new ResidentNfts(NFT_TIMEOUT_MS, residents.logger);
  }

  async replaceTables(where: FilterNamespace, tables: readonly FilterTable[], signal: AbortSignal): Promise<void> {
    if (tables.length === 0) return;
    if (where.kind === 'host') return await this.replaceHostTables(tables, signal);
    const text = renderReplacement(tables);
    // The resident is needed for later changes anyway. If it refuses the line, a separate nft tries and reports why.
    const answer = await this.askResident(where, asOneLine(text), false, signal);
    if (answer?.code !== 0) await this.mustRun(where, text, signal);
  }

  /** Traffic passes these tables all the time, so one that is still as it was loaded is changed in place. */
  private async replaceHostTables(tables: readonly FilterTable[], signal: AbortSignal): Promise<void> {
    const whole = renderReplacement(tables);
    let text = '';
    for (const table of tables) text += (await this.differenceTo(table, signal)) ?? renderReplacement([table]);
    const isDone = text !== whole && (await this.runNft(HOST, ['-f', '-'], signal, text)).code === 0;
    if (!isDone) await this.mustRun(HOST, whole, signal);
    for (const table of tables) {
      this.hostTables.set(keyOf(table), table);
      // Host tables get a baseline, because firewalls and operators may modify them.
      this.justLoaded.set(keyOf(table), table);
    }
  }

  private async differenceTo(table: FilterTable, signal: AbortSignal): Promise<string | undefined> {
    const before = this.hostTables.get(keyOf(table));
    if (before === undefined || revisionChain(before) === revisionChain(table)) return undefined;
    const text = renderDifference(before, table);
    // Drift that a change left in place would become part of the next baseline.
    return text !== undefined && (await this.tableRevision(HOST, before, signal)) === 'current' ? text : undefined;
  }

  async noteHostContents(signal: AbortSignal): Promise<void> {
    for (const [key, table] of [...this.justLoaded]) {
      if (signal.aborted) return;
      const listing = await this.listTable(HOST, table, signal);
      // The table may have been replaced while it was listed.
      if (this.justLoaded.get(key) !== table) continue;
      this.justLoaded.delete(key);
      if (listing !== undefined) this.loaded.set(key, { mark: revisionChain(table), digest: digestOf(listing) });
    }
  }

  async changeTables(
    where: FilterNamespace,
    changes: readonly FilterTableChange[],
    signal: AbortSignal,
  ): Promise<void> {
    const line = renderChange(changes);
    if (line === '') return;
    const answer = await this.askResident(where, line, false, signal);
    // A resident that died may have applied the change already. The old marks are then gone, and the retry is refused.
    const result = answer ?? (await this.runNft(where, ['-f', '-'], signal, `${line}\n`));
    await mustSucceed(where, result);
  }

  keepNamespaces(namespaces: ReadonlySet<string>): void {
    this.residents?.keep(namespaces);
  }

  async removeTable(
    where: FilterNamespace,
    family: FilterTable['family'],
    name: string,
    signal: AbortSignal,
  ): Promise<void> {
    await this.mustRun(where, renderRemoval(family, name), signal);
  }

  async tableRevision(where: FilterNamespace, table: FilterTable, signal: AbortSignal): Promise<'current' | 'drifted'> {
    const noted = where.kind === 'host' ? this.loaded.get(keyOf(table)) : undefined;
    if (noted?.mark === revisionChain(table)) {
      return digestOf((await this.listTable(where, table, signal)) ?? '') === noted.digest ? 'current' : 'drifted';
    }
    const words = ['list', 'chain', table.family, table.name, revisionChain(table)];
    const answer = await this.askResident(where, words.join(' '), true, signal);
    const result = answer ?? (await this.runNft(where, words, signal));
    if (result.code === 0) return 'current';
    await throwIfGone(where);
    // If the cause is not a missing mark, the replacement that follows fails too, and reports it.
    return 'drifted';
  }

  async tableContents(
    where: FilterNamespace,
    table: FilterTable,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string> | undefined> {
    const listing = await this.listTable(where, table, signal);
    if (listing === undefined) return undefined;
    const blocks = blocksOf(listing);
    return blocks.delete(`chain ${revisionChain(table)}`) ? blocks : undefined;
  }

  async hostRules(signal: AbortSignal, table?: Pick<FilterTable, 'family' | 'name'>): Promise<string | undefined> {
    const what = table === undefined ? ['ruleset'] : ['table', table.family, table.name];
    const result = await this.runNft(HOST, ['-s', '-t', 'list', ...what], signal);
    if (result.code === 0) return result.stdout;
    if (table === undefined) throw refusalOf(HOST, result);
    const tables = await this.runNft(HOST, ['list', 'tables'], signal);
    if (tables.code === 0 && !tables.stdout.split('\n').includes(`table ${keyOf(table)}`)) return undefined;
    throw refusalOf(HOST, result);
  }

  /** A table's listing without dynamic elements and counters. Undefined if it does not exist. */
  private async listTable(
    where: FilterNamespace,
    table: FilterTable,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const words = ['list', 'table', table.family, table.name];
    const answer = await this.askResident(where, words.join(' '), true, signal);
    const result = answer ?? (await this.runNft(where, ['-s', ...words], signal));
    if (result.code === 0) return withoutLearned(result.stdout);
    await throwIfGone(where);
    return undefined;
  }

  /** Runs a line in the namespace's resident nft. Undefined if there is none, it died, or the signal aborted. */
  private async askResident(
    where: FilterNamespace,
    line: string,
    wantsListing: boolean,
    signal: AbortSignal,
  ): Promise<CommandResult | undefined> {
    if (where.kind === 'host' || line.length > RESIDENT_LINE_CHARACTERS_MAX || signal.aborted) return undefined;
    if (this.residents === undefined) return undefined;
    const aborted = Promise.withResolvers<undefined>();
    const onAbort = (): void => aborted.resolve(undefined);
    signal.addEventListener('abort', onAbort, { once: true });
    const result = await Promise.race([this.residents.run(where, line, wantsListing), aborted.promise]);
    signal.removeEventListener('abort', onAbort);
    return result;
  }

  private async mustRun(where: FilterNamespace, text: string, signal: AbortSignal): Promise<void> {
    const result = await this.runNft(where, ['-f', '-'], signal, text);
    await mustSucceed(where, result);
  }

  private runNft(
    where: FilterNamespace,
    args: readonly string[],
    signal: AbortSignal,
    input?: string,
  ): Promise<CommandResult> {
    const options = { timeoutMs: NFT_TIMEOUT_MS, signal, ...(input === undefined ? {} : { input }) };
    if (where.kind === 'host') return this.commands.run(['nft', ...args], options);
    return this.commands.run(['nsenter', '-t', String(where.pid), '-n', 'nft', ...args], options);
  }
}

function keyOf({ family, name }: Pick<FilterTable, 'family' | 'name'>): string {
  return `${family} ${name}`;
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 32);
}

/** The contents of each chain, set and map of a listing, keyed by its kind and name, as in "chain a". */
function blocksOf(listing: string): Map<string, string> {
  const blocks = listing.matchAll(/^\t((?:set|map|chain) \S+) \{\n([^]*?)^\t\}\n/gm);
  return new Map([...blocks].map(([, name = '', content = '']) => [name, inOneLine(content)]));
}

function inOneLine(content: string): string {
  const line = content.trim().replace(/\s+/g, ' ');
  const sorted = (elements: string): string => elements.split(', ').toSorted().join(', ');
  return line.replace(/ elements = \{ (.*) \}$/, (_, elements: string) => ` elements = { ${sorted(elements)} }`);
}

/** A listing without what traffic changes: the elements and counts of dynamic or expiring sets and maps. */
function withoutLearned(listing: string): string {
  const blocks = listing.split(/^(?=\t(?:set|map|chain) )/m);
  return blocks
    .map((block) => (/^\t\t(?:flags [^\n]*(?:timeout|dynamic)|timeout )/m.test(block) ? dropElements(block) : block))
    .join('');
}

function dropElements(block: string): string {
  return block.replace(/\s*(?:elements = \{[^}]*\}|# count \d+)/g, '');
}

async function mustSucceed(where: FilterNamespace, result: CommandResult): Promise<void> {
  if (result.code === 0) return;
  await throwIfGone(where);
  throw refusalOf(where, result);
}

async function throwIfGone(where: FilterNamespace): Promise<void> {
  if (where.kind === 'host' || !(await hasEnded(where))) return;
  const message = `Cannot enter the network namespace of process ${where.pid}: the process has ended.`;
  throw new PacketFilterError('namespace-gone', message);
}

function refusalOf(where: FilterNamespace, result: CommandResult): PacketFilterError {
  const output = result.stderr.trim().slice(0, 2000) || 'no output';
  const location = where.kind === 'host' ? 'the host' : `the namespace of process ${where.pid}`;
  return new PacketFilterError('refused', `nft exited with code ${result.code} for ${location}: ${output}`);
}
