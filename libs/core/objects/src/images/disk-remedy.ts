/** Without --all, tagged releases stay. On a node's own engine, a prune would delete what jobs and rollbacks need. */
export const IMAGE_DISK_REMEDY =
  'Run "docker image prune --all" and "docker builder prune --all" through the cluster\'s Docker API ' +
  "(not on the node's own engine), or enlarge the disk";
