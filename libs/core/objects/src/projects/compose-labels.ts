/** What Docker Compose puts on a project's containers and networks. */
export const COMPOSE_LABELS = {
  project: 'com.docker.compose.project',
  /** The service's key in the file. */
  service: 'com.docker.compose.service',
  /** Of the replica, from 1. */
  number: 'com.docker.compose.container-number',
  /** SERVICE:CONDITION:RESTART, separated by commas. Compose 1 does not set it. */
  dependsOn: 'com.docker.compose.depends_on',
  folder: 'com.docker.compose.project.working_dir',
  /** The network's key in the file. */
  network: 'com.docker.compose.network',
} as const;
