// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Identifies a plugin and its capabilities. */
export interface CsiIdentityMethods {
  readonly getPluginInfo: Rpc<'one-one', GetPluginInfoRequest, GetPluginInfoResponse>;
  readonly getPluginCapabilities: Rpc<'one-one', GetPluginCapabilitiesRequest, GetPluginCapabilitiesResponse>;
}

/** Manages storage from any node. Every call is idempotent. */
export interface CsiControllerMethods {
  readonly controllerGetCapabilities: Rpc<'one-one', ControllerGetCapabilitiesRequest, ControllerGetCapabilitiesResponse>;
  /** Repeated calls with the same name return the same volume. */
  readonly createVolume: Rpc<'one-one', CsiControllerCreateVolumeRequest, CsiControllerCreateVolumeResponse>;
  readonly deleteVolume: Rpc<'one-one', DeleteVolumeRequest, DeleteVolumeResponse>;
  readonly controllerPublishVolume: Rpc<'one-one', ControllerPublishVolumeRequest, ControllerPublishVolumeResponse>;
  readonly controllerUnpublishVolume: Rpc<'one-one', ControllerUnpublishVolumeRequest, ControllerUnpublishVolumeResponse>;
}

/** Manages mounts on the plugin's own node. Every call is idempotent. */
export interface CsiNodeMethods {
  readonly nodeGetInfo: Rpc<'one-one', NodeGetInfoRequest, NodeGetInfoResponse>;
  readonly nodeGetCapabilities: Rpc<'one-one', NodeGetCapabilitiesRequest, NodeGetCapabilitiesResponse>;
  readonly nodeStageVolume: Rpc<'one-one', NodeStageVolumeRequest, NodeStageVolumeResponse>;
  readonly nodePublishVolume: Rpc<'one-one', NodePublishVolumeRequest, NodePublishVolumeResponse>;
  readonly nodeUnpublishVolume: Rpc<'one-one', NodeUnpublishVolumeRequest, NodeUnpublishVolumeResponse>;
  readonly nodeUnstageVolume: Rpc<'one-one', NodeUnstageVolumeRequest, NodeUnstageVolumeResponse>;
}

export type GetPluginInfoRequest = Readonly<Record<never, never>>;

export interface GetPluginInfoResponse {
  readonly name: string;
  readonly vendorVersion: string;
}

/** A capability as a number, because plugins may report ones that Skep does not know. */
export interface CsiCapabilityType {
  readonly type: number;
}

export type GetPluginCapabilitiesRequest = Readonly<Record<never, never>>;

export interface GetPluginCapabilitiesResponse {
  readonly capabilities: readonly CsiPluginCapability[];
}

export interface CsiPluginCapability {
  /** 1: the plugin has a controller service. 2: volumes have topology constraints. */
  readonly service?: CsiCapabilityType;
}

export interface CsiRpcCapability {
  readonly rpc?: CsiCapabilityType;
}

export type ControllerGetCapabilitiesRequest = Readonly<Record<never, never>>;

export interface ControllerGetCapabilitiesResponse {
  /** 1: the plugin creates and deletes volumes. 2: volumes must be attached to nodes. */
  readonly capabilities: readonly CsiRpcCapability[];
}

export interface CsiCapacityRange {
  readonly requiredBytes: number;
  readonly limitBytes: number;
}

export interface CsiMountVolume {
  readonly fsType: string;
  readonly mountFlags: readonly string[];
}

export type CsiBlockVolume = Readonly<Record<never, never>>;

export interface CsiAccessMode {
  /** Single node: 1 read-write, 2 read-only. Multiple nodes: 3 read-only, 4 one writer, 5 all write. */
  readonly mode: number;
}

/** Exactly one of `block` and `mount` is set. */
export interface CsiVolumeCapability {
  readonly block?: CsiBlockVolume;
  readonly mount?: CsiMountVolume;
  readonly accessMode: CsiAccessMode;
}

export interface CsiTopology {
  readonly segments: Readonly<Record<string, string>>;
}

export interface CsiTopologyRequirement {
  readonly requisite: readonly CsiTopology[];
  readonly preferred: readonly CsiTopology[];
}

export interface CsiControllerCreateVolumeRequest {
  readonly name: string;
  readonly capacityRange?: CsiCapacityRange;
  readonly volumeCapabilities: readonly CsiVolumeCapability[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly secrets: Readonly<Record<string, string>>;
  /** Only for plugins that have capability 2. */
  readonly accessibilityRequirements?: CsiTopologyRequirement;
}

export interface CsiVolume {
  readonly capacityBytes: number;
  readonly volumeId: string;
  readonly volumeContext: Readonly<Record<string, string>>;
  readonly accessibleTopology: readonly CsiTopology[];
}

export interface CsiControllerCreateVolumeResponse {
  readonly volume: CsiVolume;
}

export interface DeleteVolumeRequest {
  readonly volumeId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export type DeleteVolumeResponse = Readonly<Record<never, never>>;

export interface ControllerPublishVolumeRequest {
  readonly volumeId: string;
  readonly nodeId: string;
  readonly volumeCapability: CsiVolumeCapability;
  readonly readonly: boolean;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export interface ControllerPublishVolumeResponse {
  readonly publishContext: Readonly<Record<string, string>>;
}

export interface ControllerUnpublishVolumeRequest {
  readonly volumeId: string;
  readonly nodeId: string;
  readonly secrets: Readonly<Record<string, string>>;
}

export type ControllerUnpublishVolumeResponse = Readonly<Record<never, never>>;

export type NodeGetInfoRequest = Readonly<Record<never, never>>;

export interface NodeGetInfoResponse {
  readonly nodeId: string;
  /** 0: no limit. */
  readonly maxVolumesPerNode: number;
  readonly accessibleTopology?: CsiTopology;
}

export type NodeGetCapabilitiesRequest = Readonly<Record<never, never>>;

export interface NodeGetCapabilitiesResponse {
  /** 1: volumes are staged before they are published. */
  readonly capabilities: readonly CsiRpcCapability[];
}

export interface NodeStageVolumeRequest {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly volumeCapability: CsiVolumeCapability;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export type NodeStageVolumeResponse = Readonly<Record<never, never>>;

export interface NodePublishVolumeRequest {
  readonly volumeId: string;
  readonly publishContext: Readonly<Record<string, string>>;
  readonly stagingTargetPath: string;
  readonly targetPath: string;
  readonly volumeCapability: CsiVolumeCapability;
  readonly readonly: boolean;
  readonly secrets: Readonly<Record<string, string>>;
  readonly volumeContext: Readonly<Record<string, string>>;
}

export type NodePublishVolumeResponse = Readonly<Record<never, never>>;

export interface NodeUnpublishVolumeRequest {
  readonly volumeId: string;
  readonly targetPath: string;
}

export type NodeUnpublishVolumeResponse = Readonly<Record<never, never>>;

export interface NodeUnstageVolumeRequest {
  readonly volumeId: string;
  readonly stagingTargetPath: string;
}

export type NodeUnstageVolumeResponse = Readonly<Record<never, never>>;
