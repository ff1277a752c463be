// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';

/** Callers: operators. */
export interface VolumePinsMethods {
  /** Lists local volumes with their pins, copies and users. */
  readonly listLocalVolumes: Rpc<'one-one', ListLocalVolumesRequest, ListLocalVolumesResponse>;
  /** Gives up a volume's data, so that its next task starts with an empty volume. Deletes nothing. */
  readonly releaseVolume: Rpc<'one-one', ReleaseVolumeRequest, ReleaseVolumeResponse>;
  /** Pins a volume to a node that has a copy of it. */
  readonly adoptVolume: Rpc<'one-one', AdoptVolumeRequest, AdoptVolumeResponse>;
  /** Deletes one node's copy of a volume. */
  readonly removeVolumeCopy: Rpc<'one-one', RemoveVolumeCopyRequest, RemoveVolumeCopyResponse>;
}

export type ListLocalVolumesRequest = Readonly<Record<never, never>>;

export type ListLocalVolumesResponse = Readonly<Record<never, never>>;

export interface ReleaseVolumeRequest {
  readonly name: string;
}

export type ReleaseVolumeResponse = Readonly<Record<never, never>>;

export interface AdoptVolumeRequest {
  readonly name: string;
}

export type AdoptVolumeResponse = Readonly<Record<never, never>>;

export interface RemoveVolumeCopyRequest {
  readonly name: string;
}

export type RemoveVolumeCopyResponse = Readonly<Record<never, never>>;
