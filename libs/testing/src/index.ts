export {
  aCluster,
  aNetwork,
  aNode,
  anId,
  aNodeNetwork,
  aService,
  aTask,
  aVolume,
} from './builders.ts';
export { archiveContract } from './contracts/archive.ts';
export { containerEngineContract } from './contracts/container-engine.ts';
export { FakeEngine } from './fake-engine.ts';
export { staticBusybox } from './lab/busybox.ts';
export type { CommandResult } from './lab/command.ts';
export { mustRunCommand, runCommand } from './lab/command.ts';
export { condaForgeProgram } from './lab/conda-forge.ts';
export { startContainerd } from './lab/containerd.ts';
export { enterContainer } from './lab/control-group.ts';
export { ensureDebianPackages, tryDebianPackages } from './lab/debian-packages.ts';
export { DEBIAN_KEYRING, debianMirror, LAB_CACHE, NEWEST_SUITE } from './lab/debian-suite.ts';
export { chosenEngine, systemPath, useEngine } from './lab/engine-choice.ts';
export type { ContainerInspection } from './lab/engine-client.ts';
export { EngineClient } from './lab/engine-client.ts';
export { eventually, pause } from './lab/eventually.ts';
export { withFileLock } from './lab/file-lock.ts';
export { Lab } from './lab/lab.ts';
export { LabError } from './lab/lab-error.ts';
export { LabHost } from './lab/lab-host.ts';
export { LabProcess, nodeBinary } from './lab/lab-process.ts';
export { DATA_PLANE_PACKAGES, findOnPath, LAB_PACKAGES, TEST_PACKAGES } from './lab/lab-requirements.ts';
export { probeMachine } from './lab/machine-probe.ts';
export type { Load } from './lab/probe.ts';
export { Probe } from './lab/probe.ts';
export type { HttpAnswer, HttpOutcome, LoadSummary } from './lab/probe-protocol.ts';
export { S3_CREDENTIALS, S3_KEYS, serveS3 } from './lab/s3-server.ts';
export type { TarMember } from './lab/tar-archive.ts';
export { writeTar } from './lab/tar-archive.ts';
export type { TestImage, WebAnswer } from './lab/test-image.ts';
export { buildTestImage } from './lab/test-image.ts';
export { restartAccelerating } from './cluster/accelerating-worker.ts';
export { forgetClientSettings } from './cluster/client-settings.ts';
export { ClusterNode, CURRENT_RELEASE, releasedProgram } from './cluster/cluster-node.ts';
export type { LabClusterOptions, LocalApi } from './cluster/lab-cluster.ts';
export { LabCluster } from './cluster/lab-cluster.ts';
export { MemoryProbe } from './cluster/memory-probe.ts';
export { LoopClock } from './loop-clock.ts';
export { SimRandom } from './simulation/sim-random.ts';
export { LOSS_MARK, needsPrograms, type SkipOptions, skipUnless } from './test-outcomes.ts';
export { VirtualClock } from './virtual-clock.ts';
export { smallestMessage } from './smallest-message.ts';
export { chromiumOn } from './lab/lab-browser.ts';
export { createRepository, useLocalRepository } from './cluster/restic-repository.ts';
export { withUnresolvedImages } from './cluster/unresolved-images.ts';
