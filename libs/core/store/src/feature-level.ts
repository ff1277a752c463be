import type { Cluster } from '@skep/contracts';

/**
 * What a cluster does only once every member can: a level for each change of behaviour that an older program would not
 * understand or not repeat. The level in use stands in the cluster's object; the leader raises it when all members,
 * learners too, support more (see computeFeatureLevel). Append only: what is written at a level stays readable.
 *
 * 1. What there was at first.
 * 2. Snapshots carry the newest changes (see ChangeHistory), so that watches go on behind them.
 * 3. The log carries updates as what differs from the version before (see PatchAction), and so do snapshots.
 * 4. There are secrets and configs.
 * 5. The log carries tasks that are created together as what differs from one to the next (see CopyAction).
 * 6. There are volumes.
 * 7. There are image names, records of standalone containers, volume pins, users, audit records and dashboard
 *    sessions.
 * 8. Tasks refer to their spec in the log (see InstantiateAction) and in snapshots (see SpecReferences). Updates
 *    pull their image first.
 * 9. Tasks follow and create volume pins. Volumes can be moved, backed up and restored. Former versions of a
 *    service keep their registry credentials. Stored times that lie in the future are moved back. Stacks have
 *    revisions. Services have routes, and hosts have certificates. There are receivers of notifications.
 *    Networks can have private engine names, and services can take ports from other programs.
 *    Nodes set up the default network in advance.
 *    Names of networks may have dots. Events are archived in blocks, as differences.
 * 10. The leader alone judges releases, and removes pruned services once their release has succeeded. A task serves a
 *    route once the route's port is open. A service's name can reach its starting tasks. Copies and snapshots of
 *    volumes have an identity. A service's volumes are saved and restored together. Backups can be verified.
 *    Routes can have exact paths, HSTS and TLS to tasks, and the proxy can accept the PROXY protocol.
 *    Updates wait until every proxy knows their new tasks. Images are copied layer by layer.
 *    Nodes fetch the image of a start-first update in advance. A node can be evacuated before its reboot.
 *    All traffic between nodes can be encrypted.
 * 11. A volume stores its backup policy, its rejected backups and what an undo of its last restore swaps back.
 *    Work that must run once waits for its lost node. Removals of nodes are recorded.
 *    The leader requires a probe of the tunnels before each step that relies on them.
 *    A second server of a data directory waits. A copy of a volume records which writes it lacks.
 *    Mounts can have a project's files or a pinned host path. Tasks keep anonymous volumes and find their host data.
 *    There are one-off runs of services, container names, host namespaces, runtimes and restarts after dependencies.
 *    Revisions record their origin and their warnings. Images have owners, platforms, second copies and backups.
 *    Certificates can be ordered with DNS-01, and a stack can be in maintenance.
 *    Answers with 5xx can fail an update, and a service records its failing routes.
 *    Operations on volumes record which output their messages quote.
 *    A standalone container on an older engine starts with a fallback DNS server.
 */
export const FEATURE_LEVEL_SUPPORTED = 11;

/** From this level on snapshots are written in format 2. */
export const LEVEL_OF_HISTORY_IN_SNAPSHOTS = 2;

/** From this level on updates are written as patches, in the log and in snapshots of format 3. */
export const LEVEL_OF_PATCHES = 3;

/**
 * From this level on there may be secrets and configs: older programs stop at a kind of object that they don't know.
 */
export const LEVEL_OF_FILES = 4;

/** From this level on tasks of a service are created as copies. */
export const LEVEL_OF_COPIES = 5;

/** From this level on there may be volumes. */
export const LEVEL_OF_VOLUMES = 6;

/** From this level on the root can be rotated, and the grace period of certificates can be set. */
export const LEVEL_OF_ROOT_ROTATION = 7;

/** From this level on there may be image names. */
export const LEVEL_OF_IMAGE_NAMES = 7;

/** From this level on there may be records of standalone containers, and volume pins. */
export const LEVEL_OF_CONTAINERS = 7;

/** From this level on there may be users, audit records and dashboard sessions. */
export const LEVEL_OF_USERS = 7;

/** From this level on the cluster may have an unlock key. */
export const LEVEL_OF_AUTOLOCK = 7;

/** From this level on the archive may be in Redis. */
export const LEVEL_OF_REDIS_ARCHIVE = 7;

/** From this level on a service may ask for an API socket, which an older scheduler would overlook. */
export const LEVEL_OF_API_SOCKETS = 7;

/** From this level on an update may wait for nodes to pull its image. */
export const LEVEL_OF_PREPULLS = 8;

/** From this level on a task refers to its spec, in the log and in snapshots of format 4. */
export const LEVEL_OF_SPEC_REFERENCES = 8;

/** From this level on tasks are pinned to their volumes, and volumes can be moved, backed up and restored. */
export const LEVEL_OF_TASK_PINS = 9;

/** From this level on services keep the credentials of former versions, which an older manager would not redact. */
export const LEVEL_OF_FORMER_CREDENTIALS = 9;

/** From this level on the leader moves back stored times that a wrong clock put in the future. */
export const LEVEL_OF_TIME_REPAIR = 9;

/** From this level on there may be revisions of stacks, and a service can be restored without running. */
export const LEVEL_OF_REVISIONS = 9;

/** From this level on services are pinned to the IDs of built and loaded images, and remember rolled-back ones. */
export const LEVEL_OF_IMAGE_PINS = 9;

/** From this level on there may be routes, a proxy and its certificates. */
export const LEVEL_OF_ROUTES = 9;

/** From this level on there may be receivers of notifications. */
export const LEVEL_OF_RECEIVERS = 9;

/** From this level on a network may have a private engine name, and a service may take ports from other programs. */
export const LEVEL_OF_SHARED_ENGINES = 9;

/** From this level on a network's name may have dots, which an older leader would send to workers that refuse them. */
export const LEVEL_OF_DOTTED_NETWORKS = 9;

/** From this level on the record of a standalone container keeps its constraints and affinities. */
export const LEVEL_OF_CONTAINER_PLACEMENT = 9;

/** From this level on events are archived in blocks, which an older manager would skip. */
export const LEVEL_OF_EVENT_BLOCKS = 9;

/** From this level on nodes set up the default network before they have a task on it. */
export const LEVEL_OF_STANDBY_NETWORK = 9;

/** From this level on the leader alone judges a release, and a service can be retiring. */
export const LEVEL_OF_VERDICTS = 10;

/** From this level on needed images have a name of their own on the engines, and rollbacks pull their image first. */
export const LEVEL_OF_KEPT_IMAGES = 10;

/** From this level on routes and updates wait for a task's ports to open, and updates for the proxies too. */
export const LEVEL_OF_PORT_PROBES = 10;

/** From this level on there may be exact paths, HSTS, TLS to tasks and the PROXY protocol. */
export const LEVEL_OF_EXTENDED_OPTIONS = 10;

/** From this level on a service's name can reach its starting tasks. */
export const LEVEL_OF_STARTING_PEERS = 10;

/**
 * From this level on copies of volumes have an identity, an operation can cover several volumes or be taken back, a
 * snapshot can count before it is tagged, and backups can be verified.
 */
export const LEVEL_OF_VOLUME_COPIES = 10;

/** A task on a down node keeps its desired state until its replacement serves, and nodes record their stalls. */
export const LEVEL_OF_STALLS = 10;

/** From this level on an admin can ask for an ACME order during its back-off, which an older leader would ignore. */
export const LEVEL_OF_ORDER_RETRIES = 10;

/** From this level on a tunnel can lead to an image transfer, which an older leader would not pass on. */
export const LEVEL_OF_LAYER_TRANSFERS = 10;

/** From this level on nodes pull alongside an update, whose reports an older leader would take for its progress. */
export const LEVEL_OF_PREFETCHES = 10;

/** From this level on a node can be evacuated before its reboot, which an older leader would ignore. */
export const LEVEL_OF_EVACUATIONS = 10;

/** From this level on all traffic between nodes can be encrypted. An older leader would let nodes send clear text. */
export const LEVEL_OF_CLUSTER_ENCRYPTION = 10;

/** From this level on the leader records which controllers keep failing. An older one would never clear the record. */
export const LEVEL_OF_CONTROLLER_FAILURES = 10;

/** From this level on a pin records its last restore and its rejected backups, which an older manager would drop. */
export const LEVEL_OF_RESTORE_RECORDS = 11;

/** From this level on a pin stores its volume's backup policy. */
export const LEVEL_OF_STORED_POLICIES = 11;

/** From this level on work that must run once waits for its lost node, and is not started again. */
export const LEVEL_OF_SINGLE_RUNS = 11;

/** From this level on a second server of a data directory waits for the first. */
export const LEVEL_OF_SHARING_DECISIONS = 11;

/** From this level on the leader requires a probe of the tunnels before each step that relies on them. */
export const LEVEL_OF_ENCRYPTION_PROBES = 11;

/** From this level on a mount can have a project's files or a pinned host path, and anonymous volumes are kept. */
export const LEVEL_OF_PROJECT_MOUNTS = 11;

/** From this level on a revision records its origin and its warnings. */
export const LEVEL_OF_REVISION_ORIGINS = 11;

/** From this level on a service can have a container name, isolation settings, and restarts after its dependencies. */
export const LEVEL_OF_COMPOSE_KEYS = 11;

/** From this level on a job can be a one-off run of a service, which an older leader would count into its stack. */
export const LEVEL_OF_ONE_OFFS = 11;

/** From this level on the cluster records more about its own images, copies them to a second node and backs them up. */
export const LEVEL_OF_SAFE_IMAGES = 11;

/** From this level on certificates can be ordered with DNS-01. An older leader would leave their DNS records behind. */
export const LEVEL_OF_DNS_CHALLENGES = 11;

/** From this level on the leader records why it turns a node away. */
export const LEVEL_OF_NODE_REFUSALS = 11;

/** From this level on a stack can be in maintenance, which an older leader would not tell the proxies. */
export const LEVEL_OF_MAINTENANCE = 11;

/** From this level on the leader judges updates and routes by their answers, and stores what it finds. */
export const LEVEL_OF_TRAFFIC = 11;

/** From this level on operations on volumes record the output that they quote, which an older manager would drop. */
export const LEVEL_OF_QUOTED_OUTPUT = 11;

/** From this level on load balancing avoids the tasks of a node whose worker stays stopped. */
export const LEVEL_OF_STOPPED_WORKERS = 11;

/** From this level on a container can have a fallback DNS server, which an older node would take for the user's. */
export const LEVEL_OF_DNS_FALLBACK = 11;

/** The level assumed for a member that reports none. Managers at level 1 did not report their level. */
export const FEATURE_LEVEL_UNSAID = 1;

/** The level in use; before the cluster has its object, the first. */
export function featureLevelOf(cluster: Cluster | undefined): number {
  return Math.max(cluster?.featureLevel ?? 0, FEATURE_LEVEL_UNSAID);
}

/**
 * The level that a cluster of these members may use. Never under the one in use: what is in use can't be taken back.
 */
export function computeFeatureLevel(supportedByMembers: readonly number[], inUse: number): number {
  if (supportedByMembers.length === 0) return inUse;
  return Math.max(inUse, Math.min(...supportedByMembers));
}

/**
 * The cluster uses a level that this program does not support. Terminal: it would come to other objects than the other
 * managers do, or fail to read what they write.
 */
export class FeatureLevelError extends Error {
  override readonly name = 'FeatureLevelError';
  readonly code = 'feature-level-unsupported';

  constructor(inUse: number, supported: number) {
    super(
      `The cluster is at feature level ${inUse}, but this version supports at most ${supported}. ` +
        'Upgrade Skep to the version of the other managers.',
    );
  }
}

/** Throws FeatureLevelError when the cluster uses more than `supported`. */
export function mustSupportLevel(cluster: Cluster | undefined, supported: number): void {
  const inUse = featureLevelOf(cluster);
  if (inUse > supported) throw new FeatureLevelError(inUse, supported);
}
