export { createContainerLink } from './container-link.ts';
export { DockerDiagnostics } from './docker-diagnostics.ts';
export { pruneBuildCache } from './build-cache.ts';
export { DockerEngine } from './docker-engine.ts';
export { resolveImage } from './image-resolution.ts';
