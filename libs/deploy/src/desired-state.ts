import type { NetworkSpec, RegistryCredentials, SecretSpec, Service, ServiceSpec, VolumeSpec } from '@skep/contracts';
import type { FileKind, PreStartStep } from '@skep/objects';

export interface DesiredService {
  readonly spec: ServiceSpec;
  /** Where a message about its mode points: file:line:column. */
  readonly modePlace: string;
  /** From a Compose file's `platform`. */
  readonly architecture?: string;
  /** From a Compose file's `pull_policy`: the service stays on its digest when the tag moves. */
  readonly keepsDigest?: boolean;
  /** It is from a Compose file with neither `restart` nor `deploy.restart_policy`. */
  readonly withoutRestartPolicy?: boolean;
  readonly preStart?: readonly PreStartStep[];
  readonly registryCredentials?: RegistryCredentials;
}

/** A secret or config with its content. */
export interface DesiredFile {
  readonly kind: FileKind;
  readonly spec: SecretSpec;
  /** The file of a secret, if it does not exist. The spec then has no content, and a stack keeps its version. */
  readonly missingFile?: string;
}

/** The objects that a set of files defines. */
export interface DesiredState {
  readonly networks: readonly NetworkSpec[];
  readonly volumes: readonly VolumeSpec[];
  readonly files: readonly DesiredFile[];
  /** Each comes after its dependencies. */
  readonly services: readonly DesiredService[];
}

/** Pins a service's image and adds its credentials. `current` is the service in the cluster. */
export type ImageResolver = (service: DesiredService, current: Service | undefined) => Promise<DesiredService>;
