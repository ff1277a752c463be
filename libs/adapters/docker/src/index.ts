export { createContainerLink } from './containers/container-link.ts';
export { DockerDiagnostics } from './docker-diagnostics.ts';
export { pruneBuildCache } from './images/build-cache.ts';
export { DockerEngine } from './docker-engine.ts';
export { resolveImage } from './images/image-resolution.ts';
