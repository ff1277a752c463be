import type { Type } from '@nestjs/common';
import { ContainerLocator } from './containers/container-locator.ts';
import { ContainerProxyController } from './containers/container-proxy.controller.ts';
import { ExecController } from './containers/exec.controller.ts';
import { ArchiveController } from './images/archive.controller.ts';
import { ImageDistributor } from './images/image-distributor.ts';
import { ImageLocator } from './images/image-locator.ts';
import { ImagesController } from './images/images.controller.ts';
import { NameRecorder } from './images/name-recorder.ts';
import { RegistryController } from './images/registry.controller.ts';
import { PingController } from './system/ping.controller.ts';

/** Every route of the Engine API. What is not here is answered with 501. */
export const CONTROLLERS: readonly Type[] = [
  // System
  PingController,

  // Swarm

  // Containers
  ContainerProxyController,
  ExecController,

  // Images
  ImagesController,
  RegistryController,
  ArchiveController,
];

/** State that controllers share. Each is constructed from the Backend and other providers. */
export const PROVIDERS: readonly Type[] = [ImageDistributor, ImageLocator, NameRecorder, ContainerLocator];
