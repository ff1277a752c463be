import { DockerError } from './docker-error.ts';

/** The endpoints that Docker has and Skep does not. */
const DOCKER_ONLY = [
  /^(GET|POST|DELETE) \/containers\/[^/]+\/checkpoints(\/[^/]+)?$/,
  /^GET \/plugins\/privileges$/,
  /^POST \/plugins\/(pull|create|.+\/(enable|disable|upgrade|push|set))$/,
  /^DELETE \/plugins\/./,
  /^PUT \/volumes\/./,
  /^GET \/debug\/(vars$|pprof\/)/,
];

/** The answer to a request that no route takes. */
export function unservedEndpoint(method: string, path: string): DockerError {
  if (!DOCKER_ONLY.some((route) => route.test(`${method} ${path}`))) return new DockerError(404, 'page not found');
  return new DockerError(501, `Skep does not serve the endpoint ${method} ${path.slice(0, 200)}.`);
}
