import { type FilterNamespace, type FilterTable, type PacketFilter, PacketFilterError } from '@skep/ports';
import type { DriftKind } from '../model/drift.ts';

const HOST: FilterNamespace = { kind: 'host' };

export interface HostTableDependencies {
  readonly filter: PacketFilter;
  readonly onDrift: (what: DriftKind) => void;
}

/** A host table that is loaded in its own transaction, so that a kernel may refuse it and accept the rest. */
export class HostTable {
  private readonly dependencies: HostTableDependencies;
  private readonly identity: Pick<FilterTable, 'family' | 'name'>;
  /** The body that was last loaded. Empty means no table, and undefined that nothing was loaded yet. */
  private body: string | undefined;
  private refused: string | undefined;

  constructor(dependencies: HostTableDependencies, identity: Pick<FilterTable, 'family' | 'name'>) {
    this.dependencies = dependencies;
    this.identity = identity;
  }

  /** Why the kernel refused the table; undefined when it did not. Each drift check tries again. */
  get refusal(): string | undefined {
    return this.refused;
  }

  /** Loads the table with `body`, or removes it if `body` is empty. */
  async reconcile(body: string, checksDrift: boolean, signal: AbortSignal): Promise<void> {
    const { filter, onDrift } = this.dependencies;
    const table = { ...this.identity, body };
    if (body === this.body) {
      if (!checksDrift || body === '') return;
      if (this.refused === undefined) {
        if ((await filter.tableRevision(HOST, table, signal)) === 'current') return;
        onDrift('host-table');
      }
    }
    try {
      if (body === '') await filter.removeTable(HOST, table.family, table.name, signal);
      else await filter.replaceTables(HOST, [table], signal);
      this.refused = undefined;
    } catch (error) {
      if (!(error instanceof PacketFilterError)) throw error;
      // A kernel without the table's family refuses its removal too, and has no such table.
      this.refused = body === '' ? undefined : error.message;
    }
    this.body = body;
  }
}
