import { Permits } from '@skep/adapter-system';
import type { BackupSettings, VolumePin, VolumeSnapshot } from '@skep/contracts';
import { snapshotTag, toVolumeSnapshots } from '@skep/objects';
import { type CallContext, RpcError } from '@skep/ports';
import type { StoreView } from '@skep/store';
import { OperationFailure } from '../../../volumes/local-volumes/operation-errors.ts';
import { onAnyNode, ResticUnavailable } from '../../../volumes/backups/restic/any-node.ts';
import { repositoryOf } from '../../../volumes/backups/restic/repository.ts';
import { Restic, ResticFailure } from '../../../volumes/backups/restic/restic.ts';
import type { EnginePool } from '../../../engines/pool/engine-pool.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import type { ControlDependencies } from '../base/control-dependencies.ts';
import type { StoreAccess } from '../base/store-access.ts';

/** Each query runs a container, and viewers can start them. Further queries wait until their calls' deadlines. */
const PARALLEL_QUERIES_MAX = 2;

interface RepositoryCheck {
  readonly warnings: readonly string[];
  /** Whether the repository is known to have no backup of this cluster. */
  readonly isEmpty: boolean;
  /** This cluster's backups of volumes. Unset if no node could look. */
  readonly snapshots?: readonly VolumeSnapshot[];
}

/** What the API asks the repository while its caller waits. Rejects with OperationFailure. */
export class RepositoryQueries {
  private readonly dependencies: Pick<ControlDependencies, 'store' | 'random'>;
  private readonly turns = new Permits(PARALLEL_QUERIES_MAX);

  constructor(dependencies: RepositoryQueries['dependencies']) {
    this.dependencies = dependencies;
  }

  /** The backups of one volume or of all, as the first of the engines that can run restic sees them. */
  list(
    volume: string,
    engines: readonly NodeEngine[],
    signal: AbortSignal,
  ): Promise<{ readonly snapshots: readonly VolumeSnapshot[]; readonly engine: NodeEngine }> {
    return this.ask(undefined, engines, signal, async (restic) => {
      try {
        const all = toVolumeSnapshots(await restic.snapshots());
        return { snapshots: all.filter((one) => volume === '' || one.volume === volume), engine: restic.engine };
      } catch (error) {
        const isElsewhere = restic.repository.isDirectory && error instanceof ResticFailure && error.mayLackRepository;
        throw isElsewhere ? new ResticUnavailable(error.message) : error;
      }
    });
  }

  /** Opens the repository, or creates it. */
  async check(settings: BackupSettings, engines: readonly NodeEngine[], signal: AbortSignal): Promise<RepositoryCheck> {
    try {
      const found = await this.ask(settings, engines, signal, (restic) => restic.open());
      const clusterId = this.dependencies.store.view.cluster()?.id ?? '';
      if (found !== undefined) {
        const isEmpty = !found.some(({ tags }) => tags.includes(snapshotTag('cluster', clusterId)));
        const snapshots = toVolumeSnapshots(found).filter((one) => one.clusterId === clusterId);
        return { warnings: [], isEmpty, snapshots };
      }
      const created =
        `Created a new repository at ${settings.repository}. ` +
        'Keep its password outside the cluster: no restore works without it.';
      return { warnings: [created], isEmpty: true, snapshots: [] };
    } catch (error) {
      if (!(error instanceof ResticUnavailable)) throw error;
      return { warnings: [`The repository could not be checked. ${error.message}`], isEmpty: false };
    }
  }

  private ask<T>(
    settings: BackupSettings | undefined,
    engines: readonly NodeEngine[],
    signal: AbortSignal,
    work: (restic: Restic) => Promise<T>,
  ): Promise<T> {
    const { store, random } = this.dependencies;
    const repository = repositoryOf(store.view, settings);
    return this.turns.hold(signal, () =>
      onAnyNode(engines, (engine) => work(new Restic(engine, repository, random.objectId(), { signal }))),
    );
  }
}

type Handler<Request, Response> = (request: Request, context: CallContext) => Promise<Response>;

/** Wraps handlers so that they get the store, and restic's failures and malformed secrets become errors of the call. */
export function repositoryCall(
  access: StoreAccess,
): <Request, Response>(
  run: (request: Request, context: CallContext, view: StoreView) => Promise<Response>,
) => Handler<Request, Response> {
  return (run) => async (request, context) => {
    const view = await access.read(context);
    try {
      return await run(request, context, view);
    } catch (error) {
      throw error instanceof OperationFailure ? new RpcError('failed-precondition', error.message) : error;
    }
  };
}

/** The engines to ask about a volume's backups: its own node first. */
export function enginesFor(pool: EnginePool, pin: VolumePin | undefined): readonly NodeEngine[] {
  return pool.engines().toSorted((a, b) => Number(b.nodeId === pin?.nodeId) - Number(a.nodeId === pin?.nodeId));
}
