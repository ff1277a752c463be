import type { IprouteHost } from '@skep/adapter-iproute';
import type { ReservedRanges } from '@skep/objects';
import type { Clock, ContainerEngine, Logger } from '@skep/ports';
import type { AttachedContainers } from './attached-containers.ts';
import type { ContainerNames } from './dns/container-names.ts';
import type { ResolvConfFiles } from './dns/resolv-conf-files.ts';
import type { EncryptionPlane } from './encryption/encryption-plane.ts';
import type { FilterPlane } from './filter/filter-plane.ts';
import type { HostPlane } from './host/host-plane.ts';
import type { LocalContainers } from './model/local-containers.ts';
import type { SavedNetworkState, StateFile } from './model/state-file.ts';
import type { ProxyDriver } from './routing/proxy-driver.ts';
import type { RoutePaths } from './routing/route-paths.ts';

/** The parts of the network agent, each of which owns some of the node's network setup, and their shared settings. */
export interface NetworkParts {
  readonly nodeId: string;
  readonly nodeAddress: string;
  readonly ranges: ReservedRanges;
  readonly engine: ContainerEngine;
  readonly host: IprouteHost;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly containers: LocalContainers;
  readonly attached: AttachedContainers;
  readonly hostPlane: HostPlane;
  readonly filterPlane: FilterPlane;
  readonly encryption: EncryptionPlane;
  readonly names: ContainerNames;
  readonly resolvConfs: ResolvConfFiles;
  readonly paths: RoutePaths;
  readonly proxy: ProxyDriver | undefined;
  readonly file: StateFile<SavedNetworkState>;
}
