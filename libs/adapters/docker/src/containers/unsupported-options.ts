import type { ContainerSpec } from '@skep/contracts';
import { type ContainerCreation, EngineError } from '@skep/ports';
import { API_SINCE } from '../api/api-versions.ts';
import type { EngineTraits } from '../api/engine-traits.ts';
import { fitsBinds, workerFiles } from './mount-body.ts';

interface VersionedOption {
  /** As the user wrote it. */
  readonly name: string;
  readonly apiMinor: number;
  /** The first Docker Engine with that API. */
  readonly engine: number;
  readonly isUsed: (spec: ContainerSpec) => boolean;
}

/** Options that older engines ignore or misreport, and that cannot be emulated there. */
const VERSIONED_OPTIONS: readonly VersionedOption[] = [
  {
    name: 'the mount option bind-create-src (create_host_path) with bind-recursive=disabled or a colon in a path',
    apiMinor: API_SINCE.createMountpoint,
    engine: 23,
    isUsed: ({ mounts }) => mounts.some((mount) => mount.createSource === true && !fitsBinds(mount)),
  },
  {
    name: '--health-start-interval (healthcheck.start_interval)',
    apiMinor: API_SINCE.startInterval,
    engine: 25,
    // An older engine checks at the regular interval from the start.
    isUsed: ({ health }) => health !== undefined && ![0, health.intervalMs].includes(health.startIntervalMs),
  },
  {
    name: 'a CDI device (--device VENDOR/CLASS=NAME)',
    apiMinor: API_SINCE.cdiDevices,
    engine: 25,
    isUsed: ({ devices }) => devices?.requests.some(({ driver }) => driver === 'cdi') === true,
  },
  {
    name: 'the mount option volume-subpath (volume.subpath)',
    apiMinor: API_SINCE.volumeSubpath,
    engine: 26,
    isUsed: ({ mounts }) => mounts.some(({ volume }) => (volume?.subpath ?? '') !== ''),
  },
];

/** Throws a terminal `invalid` that names every option of the container that this engine cannot honour. */
export function rejectUnsupportedOptions(creation: ContainerCreation, { apiMinor, hasSelinux }: EngineTraits): void {
  const problems = VERSIONED_OPTIONS.filter((option) => apiMinor < option.apiMinor && option.isUsed(creation.spec)).map(
    (option) =>
      `${option.name} needs Docker Engine ${option.engine} (API 1.${option.apiMinor}), and this node has API ` +
      `1.${apiMinor}. Upgrade the engine, or remove the option.`,
  );
  for (const file of hasSelinux ? workerFiles(creation) : []) {
    if (fitsBinds(file)) continue;
    problems.push(
      `the engine cannot give "${file.source}" an SELinux label for "${file.target}", because a path has a colon. ` +
        'Use paths without one.',
    );
  }
  if (problems.length === 0) return;
  throw new EngineError(
    'invalid',
    `cannot create container "${creation.name}": ${problems.join(' Also, ')}`,
    'terminal',
  );
}

/** Confinement that an engine without the security module accepts and ignores, with no warning of its own. */
export function confinementWarnings({ security }: ContainerSpec, traits: EngineTraits): string[] {
  const warnings: string[] = [];
  if (!traits.hasAppArmor && security?.appArmor?.mode === 'custom') {
    warnings.push(
      `The AppArmor profile "${security.appArmor.profile}" has no effect: the engine does not use AppArmor. ` +
        'Enable it, or remove the option.',
    );
  }
  for (const option of traits.hasSelinux ? [] : (security?.labelOptions ?? [])) {
    if (option !== 'disable')
      warnings.push(
        `The option "label=${option}" has no effect: the engine does not use SELinux. Enable it, or remove the option.`,
      );
  }
  return warnings;
}
