import type { HealthConfig } from '@skep/contracts';
import type { ContainerCreation } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import { toEndpointsConfig } from './endpoint-body.ts';
import type { EngineTraits } from '../api/engine-traits.ts';
import { portKey, toHostConfig } from './host-config.ts';
import { listOrAbsent, textOrAbsent, withoutAbsent } from '../api/json-body.ts';

/** The body of POST /containers/create. */
export function toContainerBody(creation: ContainerCreation, traits: EngineTraits): Record<string, unknown> {
  const { apiMinor } = traits;
  const { spec } = creation;
  const [first] = creation.networks;
  return withoutAbsent({
    Image: spec.image,
    Entrypoint: listOrAbsent(spec.command),
    Cmd: listOrAbsent(spec.args),
    Env: mergeEnv(spec.env, creation.env),
    Labels: { ...spec.labels, ...creation.labels },
    Hostname: textOrAbsent(spec.hostname),
    WorkingDir: textOrAbsent(spec.dir),
    User: textOrAbsent(spec.user),
    Tty: spec.tty,
    OpenStdin: spec.openStdin,
    StdinOnce: spec.awaitAttach,
    StopSignal: textOrAbsent(spec.stopSignal),
    StopTimeout: spec.stopGracePeriodMs === undefined ? undefined : wholeSeconds(spec.stopGracePeriodMs),
    Healthcheck: spec.health === undefined ? undefined : toHealthcheck(spec.health),
    MacAddress: apiMinor < API_SINCE.endpointsAtCreation ? first?.macAddress : undefined,
    ExposedPorts: Object.fromEntries(creation.hostPorts.map((port) => [portKey(port), {}])),
    HostConfig: toHostConfig(creation, traits),
    NetworkingConfig: first === undefined ? undefined : { EndpointsConfig: toEndpointsConfig(creation, apiMinor) },
  });
}

/** Docker counts a stop's grace in whole seconds. Rounded up: half a second must not become an instant kill. */
export function wholeSeconds(durationMs: number): number {
  return Math.ceil(durationMs / 1000);
}

/** Zero means the engine's default both in a spec and in Docker's API, so it is passed on unchanged. */
function toHealthcheck(health: HealthConfig): Record<string, unknown> {
  return withoutAbsent({
    Test: listOrAbsent(health.test),
    Interval: toNanoseconds(health.intervalMs),
    Timeout: toNanoseconds(health.timeoutMs),
    StartPeriod: toNanoseconds(health.startPeriodMs),
    StartInterval: toNanoseconds(health.startIntervalMs),
    Retries: health.retries,
  });
}

function toNanoseconds(durationMs: number): number {
  return durationMs * 1_000_000;
}

/** The later of two settings of one variable wins: engines hand both to the process, which would see the first. */
function mergeEnv(...lists: readonly (readonly string[])[]): string[] | undefined {
  const byName = new Map<string, string>();
  for (const setting of lists.flat()) byName.set(setting.split('=', 1)[0] ?? setting, setting);
  return listOrAbsent([...byName.values()]);
}
