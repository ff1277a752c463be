import { isInScope } from '@skep/access';
import { mustExist } from '@skep/base';
import { runningOperationOf } from '@skep/orchestration';
import type { Logger, RpcHandlers } from '@skep/ports';
import { auditHandlers } from './audit/audit-handlers.ts';
import type { AuditLog } from '../audit/audit-log.ts';
import { computeActivities } from '../../monitoring/problems/activities.ts';
import { problemsOf } from '../../monitoring/problems/problems.ts';
import { readSeries } from '../../monitoring/series/read-series.ts';
import { countUnscheduledVolumes } from '../../monitoring/problems/unscheduled-volumes.ts';
import type { ArtifactBackupDependencies } from './backups/artifact-backup.ts';
import { backupHandlers } from './backups/backup-handlers.ts';
import { RepositoryQueries } from './backups/repository-queries.ts';
import { stackBackupHandlers } from './backups/stack-backup-handlers.ts';
import type { ControlDependencies } from './base/control-dependencies.ts';
import { StoreAccess } from './base/store-access.ts';
import type { VolumeDataDependencies } from './base/volume-data-dependencies.ts';
import { type ArchiveSettingsDependencies, archiveSettingsHandlers } from './cluster/archive-settings.ts';
import { tunnelRequester } from './cluster/tunnels.ts';
import { type ContainerDependencies, createContainerHandlers } from './containers/container-handlers.ts';
import { createControlHandlers } from './control-handlers.ts';
import { swarmSecretImporter } from './files/swarm-secrets.ts';
import type { AnyHandler } from './forwarding.ts';
import { createImageHandlers } from './images/image-handlers.ts';
import { withImageLosses } from './images/image-losses.ts';
import { OPERATOR_METHODS, type OperatorMethod, type OperatorServices } from './methods.ts';
import { notificationHandlers } from './notifications/notification-handlers.ts';
import { Pipeline, type PipelineDependencies } from './pipeline/pipeline.ts';
import { listMaintenances, type MaintenanceDependencies, maintenanceHandlers } from './routes/maintenance-handlers.ts';
import { type ProxyDependencies, proxyHandlers } from './routes/proxy-handlers.ts';
import { type SessionDependencies, sessionHandlers } from './sessions/session-handlers.ts';
import { deployHandlers } from './stacks/deploy-handlers.ts';
import { stackOperationHandlers } from './stacks/operation-handlers.ts';
import { stackHandlers } from './stacks/stack-handlers.ts';
import type { SuccessorDependencies } from '../../orchestration/revisions/successor-images.ts';
import { upgradeHandlers } from './upgrades/upgrade-handlers.ts';
import { outdatedFollowersOf, uncheckedFollowersOf } from '../../engines/images/followed-tags.ts';
import { type UserDependencies, userHandlers } from './users/user-handlers.ts';
import { volumeOperationHandlers } from './local-volumes/operation-handlers.ts';
import { volumePinHandlers } from './local-volumes/pin-handlers.ts';
import { withForeignWriterChecks } from './local-volumes/foreign-writers.ts';
import { withVolumeWarnings } from './local-volumes/service-warnings.ts';
import { spreadFiles, takeInventory } from '../../engines/projects/file-copies.ts';
import { withBindChecks } from './services/bind-sources.ts';

/** Everything that an operator can ask of a cluster, independent of the transport. */
export type OperatorApi = { readonly [S in keyof OperatorServices]: RpcHandlers<OperatorServices[S]> };

export interface OperatorApiDependencies
  extends ControlDependencies,
    ArchiveSettingsDependencies,
    ArtifactBackupDependencies,
    ContainerDependencies,
    VolumeDataDependencies,
    UserDependencies,
    SessionDependencies,
    ProxyDependencies,
    MaintenanceDependencies,
    SuccessorDependencies,
    PipelineDependencies {
  readonly audit: AuditLog;
  readonly logger: Logger;
  /** Serves a log subscription on the leader. */
  readonly subscribeLogs: OperatorApi['Logs']['subscribeLogs'];
  /** Serves the figures of routes on the leader. */
  readonly trafficHandlers: OperatorApi['Traffic'];
  /** Serves the usage of tasks on the leader. */
  readonly watchUsage: OperatorApi['Usage']['watchUsage'];
  /** Relays a byte stream to a node. */
  readonly dialNode: OperatorApi['Engines']['dialNode'];
  readonly dialDockerApi: OperatorApi['DockerApi']['dialDockerApi'];
}

/**
 * The only entry to the use cases. Every call passes through the Pipeline. An edge (gRPC, HTTP)
 * only establishes the caller's identity and translates messages and errors.
 */
export function createOperatorApi(dependencies: OperatorApiDependencies): OperatorApi {
  const access = new StoreAccess(dependencies.store, dependencies.clock, dependencies.selfNodeId);
  const control = createControlHandlers(dependencies);
  const checked = withBindChecks(withForeignWriterChecks(control, dependencies), dependencies);
  const queries = new RepositoryQueries(dependencies);
  const images = createImageHandlers(dependencies);
  const withPlans = { ...dependencies, planChanges: control.planChanges };
  const useCases: OperatorApi = {
    Control: withVolumeWarnings(withImageLosses(checked, dependencies), dependencies),
    Stacks: {
      ...stackHandlers(access, withPlans),
      ...deployHandlers(access, withPlans),
      ...stackOperationHandlers(access, withPlans),
      ...maintenanceHandlers(access, dependencies),
      spreadFiles: async (request, { signal }) =>
        spreadFiles(dependencies.pool, await takeInventory(dependencies.pool, signal), request, signal),
    },
    Containers: createContainerHandlers(dependencies),
    VolumePins: volumePinHandlers(access, dependencies),
    VolumeOperations: volumeOperationHandlers(access, dependencies),
    Backups: backupHandlers(access, dependencies, queries),
    StackBackups: stackBackupHandlers(access, withPlans, queries),
    Upgrades: upgradeHandlers(access, { ...withPlans, resolveImage: images.resolveImage }),
    Proxy: proxyHandlers(access, dependencies),
    Notifications: notificationHandlers(access, dependencies),
    Problems: {
      listProblems: async (_request, context) => {
        const { store, clock, guard } = dependencies;
        const principal = guard.principalOf(context);
        const unscheduledVolumeCount = countUnscheduledVolumes(store.view, principal);
        const problems = problemsOf(store, clock.wallTimeMs());
        const items = computeActivities(store.view, problems, clock.wallTimeMs());
        const isVisible = ({ stack }: { readonly stack: string }): boolean => isInScope(principal, stack || undefined);
        // An operation ends its own maintenance, and its activity mentions that.
        const maintenances = listMaintenances(store.view).filter(
          (one) => isVisible(one) && runningOperationOf(store.view, one.stack)?.ownsMaintenance !== true,
        );
        const outdated = outdatedFollowersOf(store.view).filter(isVisible);
        const unchecked = uncheckedFollowersOf(store.view).filter(isVisible);
        return {
          problems,
          ...(outdated.length > 0 && { outdatedServiceCount: outdated.length }),
          ...(unchecked.length > 0 && { uncheckedServiceCount: unchecked.length }),
          ...(items.length > 0 && { activities: { items } }),
          ...(unscheduledVolumeCount > 0 && { unscheduledVolumeCount }),
          ...(maintenances.length > 0 && { maintenances: { items: maintenances } }),
        };
      },
    },
    Series: {
      getSeries: (request, context) => {
        const { history, guard, clock } = dependencies;
        const principal = guard.principalOf(context);
        return readSeries(request, { history, principal, nowMs: clock.wallTimeMs(), signal: context.signal });
      },
    },
    Traffic: dependencies.trafficHandlers,
    Usage: { watchUsage: dependencies.watchUsage },
    ArchiveSettings: archiveSettingsHandlers(access, dependencies),
    Users: userHandlers(access, dependencies),
    Audit: auditHandlers(access, dependencies.audit, dependencies.history),
    Dashboard: sessionHandlers(access, dependencies),
    Logs: { subscribeLogs: dependencies.subscribeLogs },
    DockerApi: { dialDockerApi: dependencies.dialDockerApi },
    Images: images,
    Engines: {
      dialNode: dependencies.dialNode,
      requestTunnel: tunnelRequester(dependencies),
      importSwarmSecret: swarmSecretImporter(dependencies, control.createSecret),
    },
  };
  const pipeline = new Pipeline(dependencies);
  const wrapService = <S extends keyof OperatorServices>(service: S): OperatorApi[S] => {
    const handlers = useCases[service] as unknown as Readonly<Record<string, AnyHandler>>;
    const wrapped = Object.entries(OPERATOR_METHODS[service] as Readonly<Record<string, OperatorMethod>>).map(
      ([name, row]) => [name, pipeline.wrap({ ...row, service, name }, mustExist(handlers[name], name))],
    );
    return Object.fromEntries(wrapped) as OperatorApi[S];
  };
  const services = Object.keys(OPERATOR_METHODS) as (keyof OperatorServices)[];
  return Object.fromEntries(services.map((service) => [service, wrapService(service)])) as OperatorApi;
}
