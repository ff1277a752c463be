/** What `skep-manager` gives its Node (deploy/build-release.sh): for processes that stand in for a manager. */
export const MANAGER_NODE_OPTIONS = ['--v8-pool-size=0'];
