// Generated from proto/ by `npm run contracts`. Do not edit.

import type { Rpc } from '../rpc.ts';
import type { Platform, RegistryCredentials } from './types.ts';

/**
 * Resolves image tags. Any manager accepts the call and forwards it to the leader. The leader asks a node's engine, so
 * that the engine's mirrors, proxies and certificates apply. Manager nodes are asked first, and only they receive
 * credentials.
 *
 * Callers: a manager's certificate, or its local socket.
 */
export interface ImagesMethods {
  /** Returns a tag's digest and platforms. FAILED_PRECONDITION if no node can be asked, or the registry answered none. */
  readonly resolveImage: Rpc<'one-one', ResolveImageRequest, ResolveImageResponse>;
}

export interface ResolveImageRequest {
  /** A reference with a tag. */
  readonly image: string;
  /** Registry credentials. Default: those stored with the service. */
  readonly credentials?: RegistryCredentials;
  /** The service that will run the image. It need not exist. */
  readonly serviceName: string;
}

export interface ResolveImageResponse {
  /** sha256:… of the manifest or manifest list. */
  readonly digest: string;
  /** Empty when the engine reports none. */
  readonly platforms: readonly Platform[];
}
