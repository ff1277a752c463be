import type { Task } from '@skep/contracts';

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

/** On a config: the state of an import from Compose. It names paths that an admin's undo overwrites on a node. */
export const IMPORT_RECORD_LABEL = 'com.skep.import';

/**
 * On a service: the IDs of Docker Compose's containers, by slot and separated by spaces. A slot's first task takes over
 * that container's anonymous volumes.
 */
export const IMPORTED_FROM_LABEL = 'com.skep.imported-from';

/** The container that the task's slot had under Docker Compose, while an import is under way. */
export function importedIdOf({ serviceLabels, slot }: Task): string | undefined {
  return serviceLabels?.items[IMPORTED_FROM_LABEL]?.split(' ')[Math.max(slot, 1) - 1];
}
