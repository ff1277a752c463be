import type { OutgoingHttpHeaders } from 'node:http2';
import type { GetNetworkResponse } from '@skep/contracts';
import type { Endpoint } from '@skep/docker-api';
import type { PredefinedNetwork } from '@skep/objects';
import type { NewContainer } from '../engine-operations/containers/create-container.ts';
import type { ListBound } from '../engine-operations/containers/listing.ts';
import type { Unreachable } from '../engine-operations/containers/standalone-records.ts';
import type { ImageToRemove } from '../engine-operations/images/removal.ts';
import type { VolumeScan } from '../engine-operations/volumes/volume-scan.ts';
import type { Located } from '../../engines/pool/engine-pool.ts';
import type { BuildRequest } from './images/buildkit.ts';

/** The objects that a route's scope has found and checked. A route has no other way to get them. */
export interface Targets {
  readonly container: Located;
  readonly containerOrRecord: Located | Unreachable;
  readonly exec: Located;
  readonly listBounds: readonly ListBound[];
  readonly newContainer: NewContainer;
  readonly endpoint: Endpoint;
  readonly network: GetNetworkResponse | PredefinedNetwork;
  readonly volume: VolumeScan;
  /** The name that an image is to get; undefined if the request gives none. */
  readonly imageName: string | undefined;
  readonly imageToRemove: ImageToRemove;
  /** The body of a load, which throws at a name that the caller may not set. Undefined: it may set any. */
  readonly archive: AsyncIterable<Uint8Array> | undefined;
  /** Checks and audits a call on a BuildKit connection. Throws if the caller may not make it. */
  readonly buildGate: (headers: OutgoingHttpHeaders) => AdmittedBuildCall;
}

export interface AdmittedBuildCall {
  /** Decodes the request of a build. Throws if the caller may not start it. */
  readonly readBuild: (message: Buffer) => BuildRequest;
  /** To be called when the call has ended. */
  readonly end: (hasSucceeded: boolean) => void;
}
