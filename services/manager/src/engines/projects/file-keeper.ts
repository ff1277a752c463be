import type { Service, StackRevision } from '@skep/contracts';
import { filesKeyOf, formerVersions, type SentFilesKey, sentFilesOf } from '@skep/objects';
import type { StoreView } from '@skep/store';
import { KeyedJobs, type LoopDependencies } from '../../state/reconcile/keyed-jobs.ts';
import { type FilePool, spreadFiles, takeInventory } from './file-copies.ts';

const PERIOD_MS = 5_000;
/** How often the nodes are visited while none of them comes or goes. */
const VISIT_PERIOD_MS = 10 * 60_000;
const RETRY_PERIOD_MS = 30_000;

export interface FileKeeperDependencies extends LoopDependencies {
  readonly pool: FilePool;
  readonly servicesOf: (revision: StackRevision) => readonly Pick<Service, 'spec'>[];
}

/** Runs on the leader. Keeps the sent files of services and revisions on two nodes, and lets the others be deleted. */
export class FileKeeper extends KeyedJobs<FileKeeperDependencies> {
  readonly name = 'file-keeper';
  private visit = { nodes: '', dueAtMs: 0 };
  /** A cache of the sent files that each refers to, because former versions and revisions are costly to unpack. */
  private readonly known = new WeakMap<Service | StackRevision, readonly SentFilesKey[]>();

  constructor(dependencies: FileKeeperDependencies) {
    super(dependencies, { delayMs: PERIOD_MS });
  }

  protected async runJob(_key: string, signal: AbortSignal): Promise<number> {
    const { store, pool, clock, logger } = this.dependencies;
    const ready = store.view.list('node').filter(({ status }) => status.state === 'ready');
    const nodes = ready.map(({ id }) => id).join();
    if (!ready.some(({ description }) => description?.hasProjectFiles)) return PERIOD_MS;
    if (nodes === this.visit.nodes && clock.monotonicMs() < this.visit.dueAtMs) return PERIOD_MS;
    const needed = this.neededFiles(store.view);
    const inventory = await takeInventory(pool, signal, [...needed.keys()]);
    let isComplete = ready.every(({ id }) => inventory.has(id));
    for (const files of needed.values()) {
      const { failures } = await spreadFiles(pool, inventory, { ...files, nodeIds: [] }, signal);
      for (const [nodeId, error] of Object.entries(failures)) {
        logger.warn('files-not-copied', { stack: files.stack, nodeId, error });
        isComplete = false;
      }
    }
    this.visit = { nodes, dueAtMs: clock.monotonicMs() + (isComplete ? VISIT_PERIOD_MS : RETRY_PERIOD_MS) };
    return PERIOD_MS;
  }

  private neededFiles(view: StoreView): ReadonlyMap<string, SentFilesKey> {
    const versionsOf = (one: Service | StackRevision): readonly Pick<Service, 'spec'>[] =>
      'spec' in one ? [one, ...formerVersions(one)] : this.dependencies.servicesOf(one);
    const all = [...view.list('service'), ...view.list('revision')].flatMap((one) => {
      const files = this.known.get(one) ?? versionsOf(one).flatMap(({ spec }) => sentFilesOf(spec.task));
      this.known.set(one, files);
      return files;
    });
    return new Map(all.map((files) => [filesKeyOf(files), files]));
  }
}
