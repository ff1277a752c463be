import type { Type } from '@nestjs/common';
import { ClusterNetworks } from './containers/cluster-networks.ts';
import { ConnectionsController } from './containers/connections.controller.ts';
import { ContainerLocator } from './containers/container-locator.ts';
import { ContainerProxyController } from './containers/container-proxy.controller.ts';
import { CreateController } from './containers/create.controller.ts';
import { ExecController } from './containers/exec.controller.ts';
import { LifecycleController } from './containers/lifecycle.controller.ts';
import { ListingController } from './containers/listing.controller.ts';
import { ContainerPruneController } from './containers/prune.controller.ts';
import { StandaloneRecords } from './containers/standalone-records.ts';
import { ArchiveController } from './images/archive.controller.ts';
import { BuildController } from './images/build.controller.ts';
import { BuildNode } from './images/build-node.ts';
import { DiskUsageController } from './images/disk-usage.controller.ts';
import { ImageDistributor } from './images/image-distributor.ts';
import { ImageLocator } from './images/image-locator.ts';
import { ImagesController } from './images/images.controller.ts';
import { NameRecorder } from './images/name-recorder.ts';
import { RegistryController } from './images/registry.controller.ts';
import { RemovalController } from './images/removal.controller.ts';
import { ConfigsController } from './swarm/configs.controller.ts';
import { DistributionController } from './swarm/distribution.controller.ts';
import { LogsController } from './swarm/logs.controller.ts';
import { MembershipController } from './swarm/membership.controller.ts';
import { NetworksController } from './swarm/networks.controller.ts';
import { NodesController } from './swarm/nodes.controller.ts';
import { SecretsController } from './swarm/secrets.controller.ts';
import { ServicesController } from './swarm/services.controller.ts';
import { SwarmController } from './swarm/swarm.controller.ts';
import { TasksController } from './swarm/tasks.controller.ts';
import { Formats } from './swarm/formats.ts';
import { InfoController } from './system/info.controller.ts';
import { EventsController } from './system/events.controller.ts';
import { PingController } from './system/ping.controller.ts';
import { PluginsController } from './system/plugins.controller.ts';
import { VolumesController } from './volumes/volumes.controller.ts';

/** Every route of the Engine API. What is not here is answered with 501. */
export const CONTROLLERS: readonly Type[] = [
  // System
  PingController,
  InfoController,
  PluginsController,
  EventsController,

  // Swarm
  ConfigsController,
  DistributionController,
  LogsController,
  MembershipController,
  NetworksController,
  NodesController,
  SecretsController,
  ServicesController,
  SwarmController,
  TasksController,

  // Containers
  CreateController,
  LifecycleController,
  ListingController,
  ContainerPruneController,
  ConnectionsController,
  VolumesController,
  ContainerProxyController,
  ExecController,

  // Images
  ImagesController,
  RegistryController,
  ArchiveController,
  RemovalController,
  BuildController,
  DiskUsageController,
];

/** State that controllers share. Each is constructed from the Backend and other providers. */
export const PROVIDERS: readonly Type[] = [
  ClusterNetworks,
  StandaloneRecords,
  Formats,
  BuildNode,
  ImageDistributor,
  ImageLocator,
  NameRecorder,
  ContainerLocator,
];
