import { volumeOptionsReachNode } from '@skep/access';
import type { EnginePlugins, LocalVolumes, NodeDescription } from '@skep/contracts';
import { definitionOf, hasDriverSettings } from '@skep/objects';
import type { InfoJson, VolumeListJson } from './engine-json.ts';

const REPORTED_VOLUMES_MAX = 1_000;

/** Builds a node's description from the engine's GET /info, its API version and its list of volumes. */
export function toDescription(info: InfoJson, apiVersion: string, { Volumes }: VolumeListJson): NodeDescription {
  const volumes = Volumes ?? [];
  const binding = volumes.filter(({ Driver, Options }) => volumeOptionsReachNode(Driver ?? '', Options ?? {}));
  const configured = volumes.filter((volume) => hasDriverSettings(definitionOf(volume)));
  return {
    hostname: info.Name ?? '',
    platform: { os: info.OSType ?? 'linux', architecture: toArchitecture(info.Architecture ?? '') },
    resources: { nanoCpus: (info.NCPU ?? 0) * 1_000_000_000, memoryBytes: info.MemTotal ?? 0, pids: 0 },
    engine: {
      version: info.ServerVersion ?? '',
      apiVersion,
      labels: toLabels(info.Labels ?? []),
      runtimes: { names: Object.keys(info.Runtimes ?? {}).sort() },
      ...(info.Plugins ? { plugins: toPlugins(info.Plugins) } : {}),
    },
    // Nobody asks for an anonymous volume by its name.
    volumes: namesOf(volumes.filter(({ Name }) => isVolumeName(Name))),
    ...(binding.length === 0 ? {} : { bindingVolumes: namesOf(binding) }),
    ...(configured.length === 0 ? {} : { configuredVolumes: namesOf(configured) }),
    // The engine does not know the machine's routes. The worker adds them.
    routes: [],
  };
}

/** False for the generated name of an anonymous volume. */
export function isVolumeName(name = ''): boolean {
  return !/^([0-9a-f]{64})?$/.test(name);
}

function namesOf(volumes: readonly { readonly Name?: string }[]): LocalVolumes {
  return {
    names: volumes
      .map(({ Name }) => Name ?? '')
      .sort()
      .slice(0, REPORTED_VOLUMES_MAX),
  };
}

/** Translates the kernel's name for an architecture to Docker's. */
export function toArchitecture(machine: string): string {
  const names: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64', armv7l: 'arm' };
  return names[machine] ?? machine;
}

function toLabels(labels: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    labels.map((label) => {
      const equals = label.indexOf('=');
      return equals === -1 ? [label, ''] : [label.slice(0, equals), label.slice(equals + 1)];
    }),
  );
}

function toPlugins({ Volume, Network, Log }: NonNullable<InfoJson['Plugins']>): EnginePlugins {
  return { volume: Volume ?? [], network: Network ?? [], log: Log ?? [] };
}
