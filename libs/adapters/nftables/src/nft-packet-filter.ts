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
import { renderChange, renderRemoval, renderReplacement, revisionChain } from './transaction-text.ts';

/**
 * A table of 1 000 services takes 0.2 s of a processor. A starting worker loads 16 of them at a time, and on a machine
 * that is busy with other things they have been seen to take more than 10 s.
 */
const NFT_TIMEOUT_MS = 30_000;

/**
 * A resident reads its lines a character at a time; what is longer than this is sooner done by a process of its own.
 */
const RESIDENT_LINE_CHARACTERS_MAX = 8_000;

const HOST = { kind: 'host' } as const;

/**
 * The packet filter by way of the `nft` program, with the text on its standard input. Enters the network namespace of a
 * process with `nsenter`, so this process never leaves its own. Needs CAP_NET_ADMIN and CAP_SYS_ADMIN.
 *
 * With `residents` an `nft` stays in the namespace of each process it is asked about, for what is small: changes,
 * and looks at what is there.
 */
export class NftPacketFilter implements PacketFilter {
  private readonly commands: CommandRunner;
  /**
   * What the host's tables looked like right after they were loaded: table -> its mark and the digest of its listing.
   */
  private readonly loaded = new Map<string, { readonly mark: string; readonly digest: string }>();
  /** Those of which that is not known yet. */
  private readonly justLoaded = new Map<string, FilterTable>();
  private readonly residents: ResidentNfts | undefined;

  constructor(commands: CommandRunner, residents?: { readonly logger: Logger }) {
    this.commands = commands;
    this.residents = residents && new ResidentNfts(NFT_TIMEOUT_MS, residents.logger);
  }

  async replaceTables(where: FilterNamespace, tables: readonly FilterTable[], signal: AbortSignal): Promise<void> {
    if (tables.length === 0) return;
    await this.mustRun(where, renderReplacement(tables), signal);
    // On the host firewalls and operators come by.
    if (where.kind === 'host') for (const table of tables) this.justLoaded.set(keyOf(table), table);
  }

  async noteHostContents(signal: AbortSignal): Promise<void> {
    for (const [key, table] of [...this.justLoaded]) {
      if (signal.aborted) return;
      const listing = await this.listTable(HOST, table, signal);
      // Another one may have been loaded meanwhile.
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
    const told = await this.askResident(where, line, false, signal);
    // A resident that ended may have done it: then the old marks are gone, and this is refused.
    const result = told ?? (await this.runNft(where, ['-f', '-'], signal, `${line}\n`));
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
    const told = await this.askResident(where, words.join(' '), true, signal);
    const result = told ?? (await this.runNft(where, words, signal));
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

  /** A table as nft prints it, without what packets have put there; undefined when it is not there. */
  private async listTable(
    where: FilterNamespace,
    table: FilterTable,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const words = ['list', 'table', table.family, table.name];
    const told = await this.askResident(where, words.join(' '), true, signal);
    const result = told ?? (await this.runNft(where, ['-s', ...words], signal));
    if (result.code === 0) return withoutLearned(result.stdout);
    await throwIfGone(where);
    return undefined;
  }

  /** Undefined when there is no resident to be had for this, it ended over it, or nobody waits for it any more. */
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

/** What each chain, set and map of a listing holds, by its first line: "chain a". */
function blocksOf(listing: string): Map<string, string> {
  const blocks = listing.matchAll(/^\t((?:set|map|chain) \S+) \{\n([^]*?)^\t\}\n/gm);
  return new Map([...blocks].map(([, name = '', content = '']) => [name, inOneLine(content)]));
}

function inOneLine(content: string): string {
  const line = content.trim().replace(/\s+/g, ' ');
  const sorted = (elements: string): string => elements.split(', ').toSorted().join(', ');
  return line.replace(/ elements = \{ (.*) \}$/, (_, elements: string) => ` elements = { ${sorted(elements)} }`);
}

/** A listing without what packets have put there: elements of sets and maps that forget by themselves, and counts. */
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
  const said = result.stderr.trim().slice(0, 2000) || 'no output';
  const place = where.kind === 'host' ? 'the host' : `the namespace of process ${where.pid}`;
  return new PacketFilterError('refused', `nft exited with code ${result.code} for ${place}: ${said}`);
}
