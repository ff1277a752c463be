import { type FilterTable, type PacketFilter, PacketFilterError } from '@skep/ports';
import type { VipTable } from './container-tables.ts';
import { type LocalContainer, namespaceOf } from '../model/local-containers.ts';

/** What was loaded into a container's namespace, and what it looked like there when there was time to ask. */
interface Contents {
  tables: readonly VipTable[];
  /** For each table, what changes leave alone; all of it where that cannot be told. Undefined before the first look. */
  seen: readonly ReadonlyMap<string, string>[] | undefined;
  /** nft lists these tables as we expect it, so that after a change nobody has to ask what they look like now. */
  isForeseeable: boolean;
}

/** Remembers what the tables in containers hold, to change no more than has to be, and to notice who else did. */
export class ContainerContents {
  private readonly filter: PacketFilter;
  private readonly known = new WeakMap<LocalContainer, Contents>();
  /** Whether the next look at a container compares what its tables hold. */
  private readonly turns = new WeakMap<LocalContainer, boolean>();
  private newcomerHasTurn = false;

  constructor(filter: PacketFilter) {
    this.filter = filter;
  }

  /** Carries the container's namespace to these tables, whatever it holds, and loads others that never change. */
  async replace(
    container: LocalContainer,
    tables: readonly VipTable[],
    others: readonly FilterTable[],
    signal: AbortSignal,
  ): Promise<void> {
    this.known.delete(container);
    await this.filter.replaceTables(namespaceOf(container), [...tables, ...others], signal);
    this.known.set(container, { tables, seen: undefined, isForeseeable: false });
  }

  /**
   * The same by changing what differs from the tables that are there. Nothing is changed when these are not known, or
   * no longer what they were.
   */
  async change(
    container: LocalContainer,
    tables: readonly VipTable[],
    signal: AbortSignal,
  ): Promise<'done' | 'unknown' | 'drifted'> {
    const contents = this.known.get(container);
    if (contents === undefined || contents.tables.length !== tables.length) return 'unknown';
    const changes = tables.flatMap((table, index) => {
      const before = contents.tables[index];
      return before === undefined || before.revision === table.revision ? [] : [table.changeFrom(before)];
    });
    if (changes.length === 0) return 'done';
    // Until it is known to have gone well, nothing is known.
    this.known.delete(container);
    try {
      await this.filter.changeTables(namespaceOf(container), changes, signal);
    } catch (error) {
      if (error instanceof PacketFilterError && error.code === 'refused') return 'drifted';
      throw error;
    }
    const { isForeseeable, seen } = contents;
    this.known.set(container, { tables, isForeseeable, seen: isForeseeable ? seen : undefined });
    return 'done';
  }

  /** Looks at tables that have not been seen since they were loaded. What cannot be told is asked another time. */
  async note(container: LocalContainer, signal: AbortSignal): Promise<void> {
    const contents = this.known.get(container);
    if (contents === undefined || contents.seen !== undefined) return;
    try {
      await this.look(container, contents, signal);
    } catch (error) {
      if (!(error instanceof PacketFilterError) && !signal.aborted) throw error;
    }
  }

  /**
   * For regular looks: every other one of a container, whoever comes and goes beside it, compares what its tables hold;
   * the others ask for their marks only, which is cheaper. Half of the containers have their turn at a time.
   */
  async haveDrifted(container: LocalContainer, signal: AbortSignal): Promise<boolean> {
    const contents = this.known.get(container);
    if (contents === undefined) return false;
    const hasTurn = this.turns.get(container) ?? this.newcomerHasTurn;
    if (!this.turns.has(container)) this.newcomerHasTurn = !this.newcomerHasTurn;
    this.turns.set(container, !hasTurn);
    if (hasTurn) return !(await this.look(container, contents, signal));
    for (const table of contents.tables) {
      if ((await this.filter.tableRevision(namespaceOf(container), table, signal)) === 'drifted') return true;
    }
    return false;
  }

  /** Compares what the tables hold, as far as it is known. */
  async haveChanged(container: LocalContainer, signal: AbortSignal): Promise<boolean> {
    const contents = this.known.get(container);
    return contents !== undefined && !(await this.look(container, contents, signal));
  }

  /** Whether the tables are as they should be. The first look takes what it finds for that, as long as it is marked. */
  private async look(container: LocalContainer, contents: Contents, signal: AbortSignal): Promise<boolean> {
    const found: ReadonlyMap<string, string>[] = [];
    for (const table of contents.tables) {
      const one = await this.filter.tableContents(namespaceOf(container), table, signal);
      if (one === undefined) return false;
      found.push(one);
    }
    const expected = contents.tables.map((table) => table.expectedContents);
    if (contents.seen === undefined) {
      contents.isForeseeable = found.every((one, index) => isWithin(expected[index], one));
      contents.seen = contents.isForeseeable ? found.map((one, index) => without(one, expected[index])) : found;
      return true;
    }
    return found.every((one, index) => {
      const seen = contents.seen?.[index] ?? new Map<string, string>();
      if (!contents.isForeseeable) return one.size === seen.size && isWithin(seen, one);
      const wanted = expected[index] ?? new Map<string, string>();
      return one.size === seen.size + wanted.size && isWithin(seen, one) && isWithin(wanted, one);
    });
  }
}

function isWithin(some: ReadonlyMap<string, string> = new Map(), all: ReadonlyMap<string, string>): boolean {
  return [...some].every(([name, content]) => all.get(name) === content);
}

function without(all: ReadonlyMap<string, string>, some: ReadonlyMap<string, string> = new Map()): Map<string, string> {
  return new Map([...all].filter(([name]) => !some.has(name)));
}
