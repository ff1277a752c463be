// The definitions of a Compose file, once they have passed their schemas. They also hold the keys that are ignored.
import type { BackupMethod, BackupRetention } from '@skep/contracts';
import type { NetworkDocument } from '../network-document.ts';
import type {
  FileReferenceDocument,
  Pairs,
  PortDocument,
  ServiceDocument,
  VolumeDocument,
} from '../service-document.ts';
import type { BuildDocument, Hosts, NormalBuild } from './build-document.ts';

export type Texts = Readonly<Record<string, string>>;

interface EnvFileDocument {
  readonly path: string;
  readonly required?: boolean;
  readonly format?: 'raw';
}

interface DependencyDocument {
  readonly condition?: string;
  readonly required?: boolean;
  readonly restart?: boolean;
}

interface StepDocument
  extends Partial<Pick<ServiceDocument, 'image' | 'command' | 'user' | 'working_dir' | 'environment' | 'privileged'>> {
  readonly per_replica?: boolean;
}

export interface MountDocument extends VolumeDocument {
  readonly consistency?: string;
  readonly 'x-pin'?: boolean;
  readonly 'x-backup'?: BackupDocument | boolean;
  readonly bind?: VolumeDocument['bind'] & { readonly selinux?: string };
}

type Replace<Base, Changes> = Omit<Base, keyof Changes> & Changes;

/** A service as it is written. */
export type ComposeService = Replace<
  Omit<ServiceDocument, 'kind' | 'name'>,
  {
    readonly image?: string;
    readonly build?: string | BuildDocument;
    readonly env_file?: string | readonly (string | EnvFileDocument)[];
    readonly label_file?: string | readonly string[];
    readonly extra_hosts?: Hosts;
    readonly depends_on?: readonly string[] | Readonly<Record<string, DependencyDocument | null>>;
    readonly profiles?: unknown;
    readonly links?: string | readonly string[];
    readonly network_mode?: string;
    readonly restart?: string;
    readonly platform?: string;
    readonly pull_policy?: string;
    readonly 'x-upgrade'?: boolean;
    readonly container_name?: string;
    readonly pre_start?: readonly StepDocument[];
    readonly scale?: number;
    readonly cpus?: string | number;
    readonly mem_limit?: string | number;
    readonly mem_reservation?: string | number;
    readonly pids_limit?: number;
  }
>;

/** A service in long forms, with absolute paths, and with its files of variables and labels read. */
export type NormalService = Replace<
  Omit<ComposeService, 'env_file' | 'label_file' | 'profiles'>,
  {
    readonly build?: NormalBuild;
    /** A variable that is not set anywhere is null. */
    readonly environment?: Readonly<Record<string, string | null>>;
    readonly extra_hosts?: readonly string[];
    readonly depends_on?: Readonly<Record<string, DependencyDocument>>;
    readonly links?: readonly string[];
    readonly networks?: Readonly<Record<string, { readonly aliases?: readonly string[] } | null>>;
    readonly ports?: readonly PortDocument[];
    readonly volumes?: readonly MountDocument[];
    readonly secrets?: readonly FileReferenceDocument[];
    readonly configs?: readonly FileReferenceDocument[];
  }
>;

/** The top-level `x-release`. */
export interface StackReleaseDocument {
  readonly on_failure: string;
}

/** The top-level `x-upgrade`. */
export interface StackUpgradeDocument {
  readonly schedule: string;
  readonly time_zone?: string;
  readonly restore_on_failure?: boolean;
}

/** The top-level `x-backup`. */
export interface StackBackupDocument {
  readonly schedule?: string;
  readonly time_zone?: string;
  readonly keep?: Partial<BackupRetention>;
  readonly verify?: string;
}

/** The `x-backup` of a volume. */
export interface BackupDocument extends StackBackupDocument {
  readonly method?: BackupMethod;
  readonly database?: string;
  readonly service?: string;
  readonly dump?: string | readonly string[];
  readonly restore?: string | readonly string[];
  readonly check?: string | readonly string[];
}

/** A network, volume, secret or config. Its schema decides which of the keys it can have. */
export interface ComposeResource extends Pick<NetworkDocument, 'internal' | 'attachable' | 'enable_ipv6'> {
  readonly name?: string;
  readonly external?: boolean | { readonly name?: string };
  readonly labels?: Pairs;
  readonly driver?: string;
  readonly driver_opts?: Texts;
  readonly enable_ipv4?: boolean;
  readonly ipam?: NetworkDocument['ipam'] & { readonly driver?: string };
  readonly file?: string;
  readonly environment?: string;
  readonly content?: string;
  readonly template_driver?: string;
  readonly 'x-pin'?: boolean;
  readonly 'x-backup'?: BackupDocument | boolean;
}

/** A resource with its name in the cluster. */
export type NormalResource = Replace<
  ComposeResource,
  { readonly name: string; readonly external?: true; readonly labels?: Texts }
>;

export function isList<T>(given: readonly T[] | object | string | undefined): given is readonly T[] {
  return Array.isArray(given);
}

export function toList<T>(given: string | readonly T[] | undefined): readonly (T | string)[] {
  return typeof given === 'string' ? [given] : (given ?? []);
}
