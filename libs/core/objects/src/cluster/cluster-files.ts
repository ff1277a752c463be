import type { Cluster } from '@skep/contracts';
import { isBackupSecret } from '../backups/backup-settings.ts';
import { isDashboardSecret, isDnsSecret } from '../networks/routes.ts';
import { isArchiveFile } from './redis-archive.ts';

interface ClusterUse {
  readonly user: string;
  /** The command that gives it another secret or config. */
  readonly command: string;
  readonly uses: (cluster: Cluster | undefined, id: string) => boolean;
}

const USES: readonly ClusterUse[] = [
  { user: 'the archive in Redis', command: 'swarmctl cluster update', uses: isArchiveFile },
  { user: "the cluster's backups", command: 'swarmctl cluster update', uses: isBackupSecret },
  { user: "the dashboard's route", command: 'swarmctl proxy enable --dashboard', uses: isDashboardSecret },
  { user: 'the DNS provider', command: 'swarmctl proxy enable --dns-secret', uses: isDnsSecret },
];

/** What the cluster itself needs a secret or config for. */
export function clusterUsesOf(cluster: Cluster | undefined, id: string): readonly ClusterUse[] {
  return USES.filter(({ uses }) => uses(cluster, id));
}
