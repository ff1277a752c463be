import type { Type } from '@nestjs/common';
import { ConnectionsController } from './containers/connections.controller.ts';
import { ContainersController } from './containers/containers.controller.ts';
import { ExecController } from './containers/exec.controller.ts';
import { ArchiveController } from './images/archive.controller.ts';
import { BuildController } from './images/build.controller.ts';
import { ImagesController } from './images/images.controller.ts';
import { RegistryController } from './images/registry.controller.ts';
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

/** Every route of the Engine API. Docker's other endpoints are answered with 501. */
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
  ContainersController,
  ConnectionsController,
  VolumesController,
  ExecController,

  // Images
  ImagesController,
  RegistryController,
  ArchiveController,
  BuildController,
];

/** State that controllers share. */
export const PROVIDERS: readonly Type[] = [Formats];
