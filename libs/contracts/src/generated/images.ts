// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { BuildOrigin, ImageName, ImagePlatforms } from './objects.ts';
import type { ImageTransfer, Platform, RegistryCredentials } from './types.ts';

/**
 * Resolves image tags. Any manager accepts the call and forwards it to the leader. The leader asks a node's engine, so
 * that the engine's mirrors, proxies and certificates apply. Manager nodes are asked first. Only they receive
 * credentials, except that a node which runs the service may get the stored ones.
 *
 * Callers: a manager's certificate, or its local socket.
 */
export interface ImagesMethods {
  /** Returns a tag's digest and platforms. FAILED_PRECONDITION if no node can be asked, or the registry answered none. */
  readonly resolveImage: Rpc<'one-one', ResolveImageRequest, ResolveImageResponse>;
  /**
   * Makes a name mean one image on every node. Call it after loading an image into an engine through Engines.DialNode,
   * once for each of its names, with the `Id` that the engine gives in /images/NAME/json. Without the call, nodes that
   * have the name keep their image, and the others try its registry first.
   */
  readonly setImageName: Rpc<'one-one', SetImageNameRequest, SetImageNameResponse>;
  /** Forgets a name. The caller has removed it from every engine, except those of `stale_node_ids`. */
  readonly removeImageName: Rpc<'one-one', RemoveImageNameRequest, RemoveImageNameResponse>;
  readonly listImageNames: Rpc<'one-one', ListImageNamesRequest, ListImageNamesResponse>;
}

/** Callers: a node certificate of either role. */
export interface ImageCopiesMethods {
  /**
   * Copies the image of one of the caller's tasks from another node into its engine. Any manager serves the call.
   * Errors: NOT_FOUND (the cluster has no such image, and its registry may be asked), FAILED_PRECONDITION (the name
   * belongs to the cluster, but no node has its image), UNAVAILABLE (try again).
   */
  readonly fetchImage: Rpc<'one-stream', FetchImageRequest, FetchImageResponse>;
  /** The same for the sent files of one of a task's mounts. */
  readonly fetchFiles: Rpc<'one-one', FetchFilesRequest, FetchFilesResponse>;
  /**
   * Before a task starts: fills its volumes from the anonymous ones that its predecessor had at the same paths, if that
   * has ended on a node which is still usable.
   */
  readonly fetchAnonymousVolumes: Rpc<'one-one', FetchAnonymousVolumesRequest, FetchAnonymousVolumesResponse>;
}

export interface FetchFilesRequest {
  readonly taskId: string;
  readonly filesId: string;
}

export type FetchFilesResponse = Readonly<Record<never, never>>;

export interface FetchAnonymousVolumesRequest {
  readonly taskId: string;
  readonly volumes: readonly VolumeToFill[];
  /** Of the task's container. */
  readonly imageId: string;
}

export interface VolumeToFill {
  /** An anonymous or a new volume on the caller's node. */
  readonly name: string;
  /** Its path in the container. */
  readonly target: string;
  /** The image has files at that path, so an update to another image does not fill it. */
  readonly hidesImageFiles: boolean;
}

export type FetchAnonymousVolumesResponse = Readonly<Record<never, never>>;

export interface ResolveImageRequest {
  /** A reference with a tag. */
  readonly image: string;
  /** Registry credentials. Default: those stored with the service. */
  readonly credentials?: RegistryCredentials;
  /** The service that will run the image. It need not exist. */
  readonly serviceName: string;
  /** Another digest of the same repository. `image` must then have a digest too, and the two images are compared. */
  readonly comparedDigest?: string;
  /** Sends a HEAD request, which registries do not count as a pull. */
  readonly onlyDigest?: boolean;
}

export interface ResolveImageResponse {
  /** sha256:… of the manifest or manifest list. */
  readonly digest: string;
  /** Empty when the engine reports none, after a comparison, and with `only_digest`. */
  readonly platforms: readonly Platform[];
  /** Whether `compared_digest` is the same image for the platforms of all nodes. */
  readonly isSame?: boolean;
  /** With `only_digest`: the registry has answered 429, and is not to be asked for this long. `digest` is empty. */
  readonly retryAfterMs?: number;
}

export interface SetImageNameRequest {
  /** [registry/]name[:tag], without a digest. */
  readonly name: string;
  /** sha256:… With a limited user's scope it may be empty, which claims the name unless it has an image. */
  readonly imageId: string;
  /** The image was pulled or pushed under this name. */
  readonly inRegistry: boolean;
  /** Services that run the image are scheduled by these. */
  readonly platforms?: ImagePlatforms;
  /** Default: the name is set for every stack. */
  readonly scope?: ImageNameScope;
  readonly buildOrigin?: BuildOrigin;
}

/** See ImageOwners. */
export interface ImageNameScope {
  readonly stacks: readonly string[];
  readonly byLimitedUser: boolean;
}

export type SetImageNameResponse = Readonly<Record<never, never>>;

export interface RemoveImageNameRequest {
  readonly name: string;
  /** Nodes that may still have the name. The leader removes it there when they answer again. */
  readonly staleNodeIds: readonly string[];
  /** A limited user's removal leaves a claim, because another request of that user may be setting the name. */
  readonly scope?: ImageNameScope;
}

export type RemoveImageNameResponse = Readonly<Record<never, never>>;

export interface ListImageNamesRequest {
  /** Default: all names. */
  readonly names: readonly string[];
}

export interface ListImageNamesResponse {
  readonly names: readonly ImageName[];
}

export interface FetchImageRequest {
  readonly taskId: string;
  /** The image of a PrepullOrder for this task. Default: the task's own image. */
  readonly image?: string;
  /** The registry has failed, and the node accepts a copy without a name from a node that ran the image for the service. */
  readonly acceptsUnnamed?: boolean;
  /** The ID to which the task or its service is pinned. The last response has its ID on the node. */
  readonly pinnedId?: string;
}

/** Progress. The stream ends without an error once the engine has the image under the task's name for it. */
export interface FetchImageResponse {
  readonly copiedBytes: number;
  /** In the last message, if the copy has no name: its ID on the node. */
  readonly imageId?: string;
  /** Unset for a copy of the whole image, whose size is not known in advance. */
  readonly transfer?: ImageTransfer;
}
