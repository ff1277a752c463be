import { emptyContainerSpec } from '@skep/objects';
import type { PortConfig, ServiceSpec } from '@skep/contracts';

/** The test image and the essentials; everything else at its default. */
export interface ServiceSpecOptions {
  readonly name: string;
  readonly replicas?: number;
  readonly image?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly ports?: readonly PortConfig[];
  readonly constraints?: readonly string[];
}

/** A service of the test image, as a client of the control API would send it. */
export function serviceSpec(options: ServiceSpecOptions): ServiceSpec {
  const none = { nanoCpus: 0, memoryBytes: 0, pids: 0 };
  return {
    annotations: { name: options.name, labels: options.labels ?? {} },
    task: {
      container: { ...emptyContainerSpec(options.image ?? 'skep/web:1'), stopGracePeriodMs: 2_000 },
      resources: { limits: none, reservations: none },
      restart: { delayMs: 100, maxAttempts: 0, windowMs: 0 },
      placement: {
        constraints: options.constraints ?? [],
        preferences: [],
        maxReplicasPerNode: 0,
        affinities: [],
        platforms: [],
      },
      networks: [],
      forceUpdate: 0,
    },
    mode: { kind: 'replicated', replicas: options.replicas ?? 1 },
    ...(options.ports === undefined ? {} : { endpoint: { ports: options.ports } }),
  };
}
