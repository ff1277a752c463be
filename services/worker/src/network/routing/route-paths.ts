import type { ReservedRanges } from '@skep/objects';
import { HostTable, type HostTableDependencies } from '../host/host-table.ts';
import { ROUTES_TABLE } from '../model/data-plane-names.ts';
import { renderRoutesTable } from './render-routes-table.ts';
import type { RoutingInput } from './routing-input.ts';

export interface RoutePathsDependencies extends HostTableDependencies {
  /** Undefined until there is a state. */
  readonly input: () => RoutingInput | undefined;
}

/** Keeps the table of `renderRoutesTable` loaded. Calls may overlap, and run one after the other. */
export class RoutePaths {
  private readonly table: HostTable;
  private readonly input: RoutePathsDependencies['input'];
  private readonly ranges: ReservedRanges;
  private last: Promise<unknown> = Promise.resolve();

  constructor(dependencies: RoutePathsDependencies, ranges: ReservedRanges) {
    this.table = new HostTable(dependencies, { family: 'ip', name: ROUTES_TABLE });
    this.input = dependencies.input;
    this.ranges = ranges;
  }

  get problem(): string | undefined {
    const { refusal } = this.table;
    return refusal && `The node cannot connect proxies to tasks on other nodes: ${refusal}`;
  }

  reconcile(checksDrift: boolean, signal: AbortSignal): Promise<void> {
    const done = this.last.then(async () => {
      const input = this.input();
      if (input !== undefined) await this.table.reconcile(renderRoutesTable(input, this.ranges), checksDrift, signal);
    });
    // The caller gets the failure.
    this.last = done.catch(() => {});
    return done;
  }

  removeAll(signal: AbortSignal): Promise<void> {
    return this.table.reconcile('', false, signal);
  }
}
