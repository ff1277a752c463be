// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Annotations, Meta, VolumeTopology } from './types.ts';

/** How many nodes can use a volume at once. */
export type VolumeScope =
  | 'single'
  | 'multi';

/** How many tasks can use a volume at once. */
export type VolumeSharing =
  /** One task. */
  | 'none'
  /** Any number, all read-only. */
  | 'readonly'
  /** Any number, with one writer. */
  | 'onewriter'
  | 'all';

/** How a container accesses a volume. */
export type VolumeAccess =
  /** As a directory, with the plugin's file system. */
  | 'mount'
  /** As a raw block device at the mount's target. */
  | 'block';

export type VolumeAvailability =
  /** New tasks can use it. */
  | 'active'
  /** Its current tasks keep it, but no new task gets it. */
  | 'pause'
  /** Its tasks are replaced by tasks that do not use it. */
  | 'drain';

export interface VolumeSpec {
  readonly annotations: Annotations;
  /** A mount can request any volume of a group with "group:NAME". Empty for no group. */
  readonly group: string;
  /** The name that the plugin reports. */
  readonly driver: string;
  /** Passed to the plugin unchanged. */
  readonly driverOptions: Readonly<Record<string, string>>;
  readonly scope: VolumeScope;
  readonly sharing: VolumeSharing;
  readonly availability: VolumeAvailability;
  /** The minimum size. 0 lets the plugin decide. */
  readonly requiredBytes: number;
  /** The maximum size. 0 means no limit. */
  readonly limitBytes: number;
  /** The volume must be accessible from at least one of these. If empty, the plugin decides. */
  readonly requiredTopologies: readonly VolumeTopology[];
  /** Preferred locations, best first. */
  readonly preferredTopologies: readonly VolumeTopology[];
  /** Default: none. */
  readonly secrets?: VolumeSecrets;
  /** Default: mount. */
  readonly access?: VolumeAccess;
}

/** Credentials for the plugin. */
export interface VolumeSecrets {
  /** Maps the plugin's keys to secrets: an ID or name in a request, and an ID in a stored object. */
  readonly items: Readonly<Record<string, string>>;
}

/** A volume as provisioned by its plugin. */
export interface PluginVolume {
  /** The plugin's ID for the volume. */
  readonly handle: string;
  /** 0 if unknown. */
  readonly capacityBytes: number;
  /** Opaque data that is passed back to the plugin with each call. */
  readonly context: Readonly<Record<string, string>>;
  /** The volume is accessible from nodes in any of these. Empty means all nodes. */
  readonly accessibleTopologies: readonly VolumeTopology[];
}

/** The state of a volume's attachment to a node. */
export type VolumeAttachmentState =
  /** The plugin is attaching it to the node. */
  | 'attaching'
  /** The node can mount it for its tasks. */
  | 'attached'
  /** No task on the node needs it, and the node is unmounting it. */
  | 'unmounting'
  /** The node has unmounted it or was removed, and the plugin is detaching it. */
  | 'detaching';

export interface VolumeAttachment {
  readonly nodeId: string;
  readonly state: VolumeAttachmentState;
  /** The plugin's ID for the node. */
  readonly pluginNodeId: string;
  /** Opaque data from the plugin's controller service for its node service. */
  readonly context: Readonly<Record<string, string>>;
}

/** A cluster volume. */
export interface Volume {
  readonly id: string;
  readonly meta: Meta;
  readonly spec: VolumeSpec;
  /** Unset until the volume is provisioned. */
  readonly pluginVolume?: PluginVolume;
  /** At most one for each node. */
  readonly attachments: readonly VolumeAttachment[];
  /** A create call may have been sent to the plugin. */
  readonly creating: boolean;
  /** It will be deleted once it is detached from all nodes. */
  readonly removing: boolean;
  /** Why it is not making progress. Empty if nothing is wrong. */
  readonly problem: string;
}

/** A volume attached to a node. The node mounts it when a task first needs it. */
export interface NodeVolume {
  readonly volumeId: string;
  /** As in Volume. */
  readonly spec: VolumeSpec;
  readonly pluginVolume: PluginVolume;
  /** As in VolumeAttachment. */
  readonly attachmentContext: Readonly<Record<string, string>>;
  /** The secrets' contents in Base64, by the keys in the spec. */
  readonly secrets: Readonly<Record<string, string>>;
}

export interface NodeVolumes {
  /** Ordered by ID. */
  readonly items: readonly NodeVolume[];
}

/** An action on a volume. */
export type VolumeDeed =
  | 'create'
  | 'delete'
  | 'attach'
  | 'detach'
  /** On the node that receives the request. */
  | 'unmount';

/** An idempotent action on a volume, carried out through the plugin on the node that receives it. */
export interface VolumeOrder {
  readonly deed: VolumeDeed;
  readonly volume: Volume;
  /** For attach and detach, the plugin's ID for the target node. Otherwise empty. */
  readonly pluginNodeId: string;
  /** As in NodeVolume. */
  readonly secrets: Readonly<Record<string, string>>;
}

export interface VolumeOrderResult {
  /** Set after a create. */
  readonly pluginVolume?: PluginVolume;
  /** Set after an attach, as in VolumeAttachment. */
  readonly attachmentContext: Readonly<Record<string, string>>;
}
