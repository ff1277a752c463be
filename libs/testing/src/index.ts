export {
  aCluster,
  aNetwork,
  aNode,
  anId,
  aNodeNetwork,
  aService,
  aTask,
  aVolume,
  type DeepPartial,
} from './builders.ts';
export { type ArchiveContractCase, archiveContract, type ArchiveUnderTest } from './contracts/archive.ts';
export type { EngineContractCase, EngineUnderTest } from './contracts/container-engine.ts';
export { containerEngineContract } from './contracts/container-engine.ts';
export type { FakeEngineVerb } from './fake-engine.ts';
export { FakeEngine } from './fake-engine.ts';
export type { CommandOptions, CommandResult } from './lab/command.ts';
export { mustRunCommand, runCommand } from './lab/command.ts';
export { condaForgeProgram } from './lab/conda-forge.ts';
export { enterContainer } from './lab/control-group.ts';
export type { EnsurePackagesOptions } from './lab/debian-packages.ts';
export { ensureDebianPackages } from './lab/debian-packages.ts';
export { DEBIAN_KEYRING, debianMirror, downloadSuitePackages, LAB_CACHE, NEWEST_SUITE } from './lab/debian-suite.ts';
export { chosenEngine, type EngineChoice, systemPath, useEngine } from './lab/engine-choice.ts';
export type { EngineOptions } from './lab/engine.ts';
export type { ContainerInspection, ContainerSummary, EngineResponse, RunOptions } from './lab/engine-client.ts';
export { EngineClient } from './lab/engine-client.ts';
export type { EventuallyOptions } from './lab/eventually.ts';
export { eventually, pause } from './lab/eventually.ts';
export { withFileLock } from './lab/file-lock.ts';
export type { LabHostOptions, LabOptions } from './lab/lab.ts';
export { Lab } from './lab/lab.ts';
export type { LabErrorCode } from './lab/lab-error.ts';
export { LabError } from './lab/lab-error.ts';
export { LabHost } from './lab/lab-host.ts';
export type { ProcessExit, SpawnOptions } from './lab/lab-process.ts';
export { LabProcess, nodeBinary } from './lab/lab-process.ts';
export { DATA_PLANE_PACKAGES, findOnPath, LAB_PACKAGES, requireLab, TEST_PACKAGES } from './lab/lab-requirements.ts';
export type { GetManyOptions, GetOptions, Load, LoadOptions } from './lab/probe.ts';
export { Probe } from './lab/probe.ts';
export type { DnsAnswer, HttpAnswer, HttpFailure, HttpOutcome, LoadSummary, TcpAnswer } from './lab/probe-protocol.ts';
export type { TarMember } from './lab/tar-archive.ts';
export { writeTar } from './lab/tar-archive.ts';
export type { TestImage, TestImageOptions, WebAnswer } from './lab/test-image.ts';
export { buildTestImage } from './lab/test-image.ts';
export { restartAccelerating } from './cluster/accelerating-worker.ts';
export type { ProcessKind } from './cluster/cluster-node.ts';
export { ClusterNode, CURRENT_RELEASE, releasedProgram } from './cluster/cluster-node.ts';
export type { LabClusterOptions, LocalApi } from './cluster/lab-cluster.ts';
export { LabCluster } from './cluster/lab-cluster.ts';
export { LoopClock } from './loop-clock.ts';
export { SimRandom } from './simulation/sim-random.ts';
export { VirtualClock } from './virtual-clock.ts';
export { smallestMessage } from './smallest-message.ts';
export { chromiumOn } from './lab/lab-browser.ts';
