/** The packet filter did not do what was asked. */
export class PacketFilterError extends Error {
  override readonly name = 'PacketFilterError';
  /** `namespace-gone`: the process has ended, and its tables with it. `refused`: the kernel or the program said no. */
  readonly code: 'namespace-gone' | 'refused';

  constructor(code: PacketFilterError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** One table to be exactly so. `body` is nftables text: what stands between the table's braces. */
export interface FilterTable {
  readonly family: 'ip' | 'ip6' | 'inet' | 'bridge';
  readonly name: string;
  readonly body: string;
  /**
   * What tells this body from every other the table may have; absent: the body itself. Who knows it without the text
   * can leave the text unwritten until it is asked for.
   */
  readonly revision?: string;
}

/** How a table gets from one body to another without being loaded whole. */
export interface FilterTableChange {
  readonly from: FilterTable;
  readonly to: FilterTable;
  /** nft commands of one line each, valid in this order within one transaction. */
  readonly commands: readonly string[];
}

/**
 * Where a table lives: the host's network namespace, or that of a process. `namespace` is what `/proc/PID/ns/net` says:
 * numbers of processes are given away again.
 */
export type FilterNamespace =
  | { readonly kind: 'host' }
  | { readonly kind: 'process'; readonly pid: number; readonly namespace: string };

/**
 * The kernel's packet filter. A replacement is one transaction, but a packet that meets its commit can miss the table's
 * chains and sets. A host table is therefore changed in place if it can be. Rejects with PacketFilterError.
 */
export interface PacketFilter {
  /** Puts the tables in place of those of the same names, all in one transaction. */
  replaceTables(where: FilterNamespace, tables: readonly FilterTable[], signal: AbortSignal): Promise<void>;
  /**
   * Carries tables from one body to the next, all in one transaction. It changes nothing and is refused when one of
   * them does not carry the mark of where it comes from; what else was done to the table is not noticed.
   */
  changeTables(where: FilterNamespace, changes: readonly FilterTableChange[], signal: AbortSignal): Promise<void>;
  /** Removes the table when it is there. */
  removeTable(where: FilterNamespace, family: FilterTable['family'], name: string, signal: AbortSignal): Promise<void>;
  /**
   * Whether a table is as it was loaded. `replaceTables` adds an empty chain `rev_<digest of the revision>`, which
   * costs one cheap look-up to compare; of the host's tables that `noteHostContents` has seen the contents are compared
   * too.
   */
  tableRevision(where: FilterNamespace, table: FilterTable, signal: AbortSignal): Promise<'current' | 'drifted'>;
  /**
   * Learns what the tables of the host hold that were loaded since the last time, for `tableRevision` to compare. To be
   * called when there is time: it costs a listing of each.
   */
  noteHostContents(signal: AbortSignal): Promise<void>;
  /**
   * What a table holds in the kernel, without what packets have put there: "chain a", "set b" or "map c" -> what nft
   * lists in it, in one line, the elements of sets and maps sorted as text. Undefined when the table or its mark is not
   * there. Costs a listing of the table.
   */
  tableContents(
    where: FilterNamespace,
    table: FilterTable,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, string> | undefined>;
  /**
   * The host's rules as nft prints them, without what sets and maps hold; of one table when one is named. Undefined
   * when there is no such table.
   */
  hostRules(signal: AbortSignal, table?: Pick<FilterTable, 'family' | 'name'>): Promise<string | undefined>;
  /**
   * Ends what is kept at hand to be fast in the namespaces of processes, but for those named. A namespace lives on as
   * long as something is kept in it, so this is to be called when containers have ended.
   */
  keepNamespaces(namespaces: ReadonlySet<string>): void;
}
