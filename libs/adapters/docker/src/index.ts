export { createContainerLink } from './container-link.ts';
export { DockerDiagnostics } from './docker-diagnostics.ts';
export type { DockerEngineOptions } from './docker-engine.ts';
export { DockerEngine } from './docker-engine.ts';
export { type ImageResolutionOptions, type ResolvedImage, resolveImage } from './image-resolution.ts';
