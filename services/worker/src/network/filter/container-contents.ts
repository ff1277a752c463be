import { type FilterTable, type PacketFilter, PacketFilterError } from '@skep/ports';
import type { VipTable } from './container-tables.ts';
import { type LocalContainer, namespaceOf } from '../model/local-containers.ts';

/** The tables loaded into a container's namespace, and a baseline of how nft listed them. */
interface Contents {
  tables: readonly VipTable[];
  /**
   * Per table, the listed parts that updates do not touch, or the whole listing if it is not predictable. Undefined
   * until the tables have been listed once.
   */
  baseline: readonly ReadonlyMap<string, string>[] | undefined;
  /** nft lists these tables exactly as expected, so they need not be listed again after an update. */
  isPredictable: boolean;
}

/** Tracks the contents of containers' tables, to update them incrementally and to detect drift. */
export class ContainerContents {
  private readonly filter: PacketFilter;
  private readonly known = new WeakMap<LocalContainer, Contents>();
  /** Whether a container's next drift check compares the full contents of its tables. */
  private readonly turns = new WeakMap<LocalContainer, boolean>();
  private newcomerHasTurn = false;

  constructor(filter: PacketFilter) {
    this.filter = filter;
  }

  /** Replaces the container's tables, whatever they contain. `others` are static tables to load along with them. */
  async replace(
    container: LocalContainer,
    tables: readonly VipTable[],
    others: readonly FilterTable[],
    signal: AbortSignal,
  ): Promise<void> {
    this.known.delete(container);
    await this.filter.replaceTables(namespaceOf(container), [...tables, ...others], signal);
    this.known.set(container, { tables, baseline: undefined, isPredictable: false });
  }

  /** Updates the container's tables incrementally. Changes nothing if their contents are unknown or have drifted. */
  async change(
    container: LocalContainer,
    tables: readonly VipTable[],
    signal: AbortSignal,
  ): Promise<'done' | 'unknown' | 'drifted'> {
    const contents = this.known.get(container);
    if (contents === undefined || contents.tables.length !== tables.length) return 'unknown';
    if (contents.tables[0]?.redirect !== tables[0]?.redirect) return 'unknown';
    const changes = tables.flatMap((table, index) => {
      const before = contents.tables[index];
      return before === undefined || before.revision === table.revision ? [] : [table.changeFrom(before)];
    });
    if (changes.length === 0) return 'done';
    // The contents are unknown until the change has succeeded.
    this.known.delete(container);
    try {
      await this.filter.changeTables(namespaceOf(container), changes, signal);
    } catch (error) {
      if (error instanceof PacketFilterError && error.code === 'refused') return 'drifted';
      throw error;
    }
    const { isPredictable, baseline } = contents;
    this.known.set(container, { tables, isPredictable, baseline: isPredictable ? baseline : undefined });
    return 'done';
  }

  /** Records the baseline of tables that have not been listed since they were loaded. Failures are retried later. */
  async note(container: LocalContainer, signal: AbortSignal): Promise<void> {
    const contents = this.known.get(container);
    if (contents === undefined || contents.baseline !== undefined) return;
    try {
      await this.matchesBaseline(container, contents, signal);
    } catch (error) {
      if (!(error instanceof PacketFilterError) && !signal.aborted) throw error;
    }
  }

  /**
   * The periodic drift check. For each container it alternates between comparing the full contents and the cheaper
   * check of the revision marks. Containers are staggered, so half of them get the full check each time.
   */
  async haveDrifted(container: LocalContainer, signal: AbortSignal): Promise<boolean> {
    const contents = this.known.get(container);
    if (contents === undefined) return false;
    const hasTurn = this.turns.get(container) ?? this.newcomerHasTurn;
    if (!this.turns.has(container)) this.newcomerHasTurn = !this.newcomerHasTurn;
    this.turns.set(container, !hasTurn);
    if (hasTurn) return !(await this.matchesBaseline(container, contents, signal));
    for (const table of contents.tables) {
      if ((await this.filter.tableRevision(namespaceOf(container), table, signal)) === 'drifted') return true;
    }
    return false;
  }

  /** Compares the full contents with the baseline. False if the container's tables are not known. */
  async haveChanged(container: LocalContainer, signal: AbortSignal): Promise<boolean> {
    const contents = this.known.get(container);
    return contents !== undefined && !(await this.matchesBaseline(container, contents, signal));
  }

  /** Whether the tables match the baseline. The first call records the baseline, unless they are visibly damaged. */
  private async matchesBaseline(container: LocalContainer, contents: Contents, signal: AbortSignal): Promise<boolean> {
    const found: ReadonlyMap<string, string>[] = [];
    for (const table of contents.tables) {
      const one = await this.filter.tableContents(namespaceOf(container), table, signal);
      if (one === undefined) return false;
      found.push(one);
    }
    const expected = contents.tables.map((table) => table.expectedContents);
    if (contents.baseline === undefined) {
      if (found.some((one, index) => hasFlushedPart(one, expected[index]))) return false;
      contents.isPredictable = found.every((one, index) => isWithin(expected[index], one));
      contents.baseline = contents.isPredictable ? found.map((one, index) => without(one, expected[index])) : found;
      return true;
    }
    return found.every((one, index) => {
      const baseline = contents.baseline?.[index] ?? new Map<string, string>();
      if (!contents.isPredictable) return one.size === baseline.size && isWithin(baseline, one);
      const wanted = expected[index] ?? new Map<string, string>();
      return one.size === baseline.size + wanted.size && isWithin(baseline, one) && isWithin(wanted, one);
    });
  }
}

/** How nft lists a chain without rules, or a set or map without elements: at most its declaration. */
const EMPTY_PART = /^(type [^;]+; policy \w+;|type \w+( : \w+)?)?$/;

/** Versions of nft differ in how they list rules and elements, but none leaves them out. */
function hasFlushedPart(found: ReadonlyMap<string, string>, expected?: ReadonlyMap<string, string>): boolean {
  return [...found].some(([name, content]) => EMPTY_PART.test(content) && content !== expected?.get(name));
}

function isWithin(some: ReadonlyMap<string, string> = new Map(), all: ReadonlyMap<string, string>): boolean {
  return [...some].every(([name, content]) => all.get(name) === content);
}

function without(all: ReadonlyMap<string, string>, some: ReadonlyMap<string, string> = new Map()): Map<string, string> {
  return new Map([...all].filter(([name]) => !some.has(name)));
}
