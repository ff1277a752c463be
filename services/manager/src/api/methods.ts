import type { ContainersMethods, ControlMethods, EnginesMethods, ImagesMethods, LogsMethods } from '@skep/contracts';
import type { ObjectKind } from '@skep/store';

/** The services of the operator API, by their names in the contract. */
export interface OperatorServices {
  readonly Control: ControlMethods;
  readonly Logs: LogsMethods;
  readonly Images: ImagesMethods;
  readonly Engines: EnginesMethods;
  readonly Containers: ContainersMethods;
}

/** What the pipeline knows about a method. */
export interface OperatorMethod {
  /** A write whose connection to the leader is lost has an unknown outcome; a read can simply be repeated. */
  readonly effect: 'read' | 'write';
  /** `here`: on the manager that took the call. `leader`: other managers forward it. */
  readonly runs: 'here' | 'leader';
  readonly object: ObjectKind;
}

type MethodTable = { readonly [S in keyof OperatorServices]: Record<keyof OperatorServices[S], OperatorMethod> };

/** One row per method. A method of the contract without a row does not compile. */
export const OPERATOR_METHODS: MethodTable = {
  Control: {
    createService: { effect: 'write', runs: 'leader', object: 'service' },
    getService: { effect: 'read', runs: 'here', object: 'service' },
    listServices: { effect: 'read', runs: 'here', object: 'service' },
    updateService: { effect: 'write', runs: 'leader', object: 'service' },
    rollBackService: { effect: 'write', runs: 'leader', object: 'service' },
    steerUpdate: { effect: 'write', runs: 'leader', object: 'service' },
    removeService: { effect: 'write', runs: 'leader', object: 'service' },
    runJob: { effect: 'write', runs: 'leader', object: 'service' },
    getNode: { effect: 'read', runs: 'here', object: 'node' },
    listNodes: { effect: 'read', runs: 'here', object: 'node' },
    updateNode: { effect: 'write', runs: 'leader', object: 'node' },
    promoteNode: { effect: 'write', runs: 'leader', object: 'node' },
    demoteNode: { effect: 'write', runs: 'leader', object: 'node' },
    removeNode: { effect: 'write', runs: 'leader', object: 'node' },
    getTask: { effect: 'read', runs: 'here', object: 'task' },
    listTasks: { effect: 'read', runs: 'here', object: 'task' },
    explainTask: { effect: 'read', runs: 'here', object: 'task' },
    planChanges: { effect: 'read', runs: 'here', object: 'cluster' },
    createNetwork: { effect: 'write', runs: 'leader', object: 'network' },
    updateNetwork: { effect: 'write', runs: 'leader', object: 'network' },
    removeNetwork: { effect: 'write', runs: 'leader', object: 'network' },
    connectNetwork: { effect: 'write', runs: 'leader', object: 'network' },
    disconnectNetwork: { effect: 'write', runs: 'leader', object: 'network' },
    // Only the leader has sessions with the nodes.
    diagnoseNetwork: { effect: 'read', runs: 'leader', object: 'network' },
    rotateNetworkKeys: { effect: 'write', runs: 'leader', object: 'network' },
    getNetwork: { effect: 'read', runs: 'here', object: 'network' },
    listNetworks: { effect: 'read', runs: 'here', object: 'network' },
    createSecret: { effect: 'write', runs: 'leader', object: 'secret' },
    getSecret: { effect: 'read', runs: 'here', object: 'secret' },
    listSecrets: { effect: 'read', runs: 'here', object: 'secret' },
    updateSecret: { effect: 'write', runs: 'leader', object: 'secret' },
    removeSecret: { effect: 'write', runs: 'leader', object: 'secret' },
    createConfig: { effect: 'write', runs: 'leader', object: 'config' },
    getConfig: { effect: 'read', runs: 'here', object: 'config' },
    listConfigs: { effect: 'read', runs: 'here', object: 'config' },
    updateConfig: { effect: 'write', runs: 'leader', object: 'config' },
    removeConfig: { effect: 'write', runs: 'leader', object: 'config' },
    createVolume: { effect: 'write', runs: 'leader', object: 'volume' },
    getVolume: { effect: 'read', runs: 'here', object: 'volume' },
    listVolumes: { effect: 'read', runs: 'here', object: 'volume' },
    updateVolume: { effect: 'write', runs: 'leader', object: 'volume' },
    removeVolume: { effect: 'write', runs: 'leader', object: 'volume' },
    getCluster: { effect: 'read', runs: 'here', object: 'cluster' },
    updateCluster: { effect: 'write', runs: 'leader', object: 'cluster' },
    getJoinTokens: { effect: 'read', runs: 'here', object: 'cluster' },
    rebalanceCluster: { effect: 'write', runs: 'leader', object: 'cluster' },
    rotateJoinToken: { effect: 'write', runs: 'leader', object: 'cluster' },
    watch: { effect: 'read', runs: 'here', object: 'cluster' },
    getManagerStatus: { effect: 'read', runs: 'here', object: 'cluster' },
    backUpCluster: { effect: 'read', runs: 'here', object: 'cluster' },
  },
  Logs: {
    subscribeLogs: { effect: 'read', runs: 'leader', object: 'task' },
  },
  Containers: {
    placeContainer: { effect: 'write', runs: 'leader', object: 'container' },
    leaseContainer: { effect: 'write', runs: 'leader', object: 'container' },
    settleContainer: { effect: 'write', runs: 'leader', object: 'container' },
    abandonContainer: { effect: 'write', runs: 'leader', object: 'container' },
    listContainers: { effect: 'read', runs: 'here', object: 'container' },
    pinVolume: { effect: 'write', runs: 'leader', object: 'pin' },
    unpinVolumes: { effect: 'write', runs: 'leader', object: 'pin' },
  },
  Engines: {
    dialNode: { effect: 'write', runs: 'here', object: 'node' },
    requestTunnel: { effect: 'read', runs: 'leader', object: 'node' },
  },
  Images: {
    resolveImage: { effect: 'read', runs: 'leader', object: 'node' },
    setImageName: { effect: 'write', runs: 'leader', object: 'image' },
    removeImageName: { effect: 'write', runs: 'leader', object: 'image' },
    listImageNames: { effect: 'read', runs: 'here', object: 'image' },
  },
};
