// A service's `build` key.
import { flag, ignored, list, mapping, type Schema, text } from '../schema.ts';
import type { Pairs } from '../service-document.ts';
import { oneOrMore, pairs, size } from '../service-schema.ts';

export type Hosts = readonly string[] | Readonly<Record<string, string | readonly string[]>>;

interface SecretDocument {
  readonly source: string;
  readonly target?: string;
}

export interface BuildDocument {
  readonly context?: string;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly args?: Pairs;
  readonly target?: string;
  readonly labels?: Pairs;
  readonly network?: string;
  readonly no_cache?: boolean;
  readonly pull?: boolean;
  readonly tags?: readonly string[];
  readonly extra_hosts?: Hosts;
  readonly shm_size?: string | number;
  readonly cache_from?: readonly string[];
  readonly platforms?: readonly string[];
  readonly secrets?: readonly (string | SecretDocument)[];
  readonly ssh?: Pairs | string;
  readonly additional_contexts?: Pairs;
}

export interface NormalBuild extends BuildDocument {
  readonly context: string;
  readonly args?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly extra_hosts?: readonly string[];
  readonly secrets?: readonly SecretDocument[];
  /** Each is ID or ID=PATH. */
  readonly ssh?: readonly string[];
  readonly additional_contexts?: Readonly<Record<string, string>>;
}

export const WINDOWS = 'It is only for Windows containers, which Skep does not run';
const BUILDKIT = ignored('Stack builds do not pass it to BuildKit');

export const hosts: Schema = {
  ...pairs('a mapping, or a list of HOST:IP'),
  additionalProperties: oneOrMore('an IP address or a list of them'),
};

const MOUNT_OPTION = ignored('Set it in the Dockerfile, as an option of RUN --mount=type=secret');

const secret: Schema = {
  ...mapping(
    {
      source: ['The secret that the build can mount', text('a secret name')],
      target: ['Its ID in the Dockerfile (default: the source)', text('an ID')],
      uid: MOUNT_OPTION,
      gid: MOUNT_OPTION,
      mode: MOUNT_OPTION,
    },
    ['source'],
  ),
  type: ['object', 'string'],
  expected: 'a secret name, or a mapping with source',
};

export const buildSchema: Schema = {
  ...mapping({
    context: ["Directory to build (default: the Compose file's)", text('a path')],
    dockerfile: ['Dockerfile, relative to the context', text('a path')],
    dockerfile_inline: ['Content of the Dockerfile', text()],
    args: ['Build arguments', pairs()],
    target: ['Stage to build', text('a stage name')],
    labels: ['Image labels', pairs()],
    network: ['Network for RUN instructions', text('a network name')],
    no_cache: ['Do not use the build cache', flag],
    pull: ['Always pull base images', flag],
    tags: ['Additional names for the image', list('a list of image references')],
    extra_hosts: ['Additional /etc/hosts entries during the build', hosts],
    shm_size: ['Size of /dev/shm during the build', size],
    cache_from: ['Images to use as cache sources', list('a list of image references')],
    platforms: ['Platforms to build for', list('a list of platforms such as linux/amd64')],
    secrets: ['Secrets for RUN --mount=type=secret', list('a list of secrets', secret)],
    ssh: [
      'SSH agents or keys for RUN --mount=type=ssh',
      { ...pairs('a list of "default" or ID=PATH'), type: ['object', 'array', 'string'] },
    ],
    additional_contexts: ['Named folders, URLs, docker-image://IMAGE or service:NAME', pairs()],
    cache_to: BUILDKIT,
    entitlements: BUILDKIT,
    no_cache_filter: BUILDKIT,
    privileged: BUILDKIT,
    provenance: BUILDKIT,
    sbom: BUILDKIT,
    isolation: ignored(WINDOWS),
    ulimits: ignored("Builds use the engine's default limits"),
  }),
  type: ['object', 'string'],
  expected: 'a path, or a mapping with context',
};
