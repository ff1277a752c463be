import type { ServiceSpec } from '@skep/contracts';
import { present } from '../values/parsed.ts';
import { parseBytes } from '../values/size.ts';
import { type AdditionalContext, inBuildOrder, isLocalContext, toAdditionalContexts } from './build-contexts.ts';
import { type BuildSecret, toBuildSecrets } from './build-secrets.ts';
import type { ServiceEntry } from './service-networks.ts';
import type { StackNames } from './stack-names.ts';
import { toEntries, toHostLines, toTexts } from './normalise-pairs.ts';
import type { StackInputs } from './stack-inputs.ts';
import type { BuildDocument, NormalBuild } from './build-document.ts';
import type { Report } from './stack-report.ts';

/** How to build the image of a service that has a `build` key. */
export interface StackBuild {
  /** The service's name in the cluster. */
  readonly service: string;
  /** The service's image: STACK-SERVICE, unless the file names one. */
  readonly image: string;
  /** An absolute path, or the URL of a remote context. */
  readonly context: string;
  /** Relative to the context, or absolute. At most one of this and `dockerfileInline` is set. */
  readonly dockerfile?: string;
  readonly dockerfileInline?: string;
  readonly args: Readonly<Record<string, string>>;
  readonly target?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly network?: string;
  readonly noCache: boolean;
  readonly pull: boolean;
  /** Additional names for the image. */
  readonly tags: readonly string[];
  /** Each is HOST:IP. */
  readonly extraHosts: readonly string[];
  readonly shmSizeBytes?: number;
  readonly cacheFrom: readonly string[];
  readonly platforms: readonly string[];
  readonly secrets: readonly BuildSecret[];
  /** The path is that of an agent's socket or a private key. Without one, the user's agent is meant. */
  readonly ssh: readonly { readonly id: string; readonly path?: string }[];
  readonly additionalContexts: readonly AdditionalContext[];
}

/** The long form, with absolute paths. Arguments without a value come from the environment. */
export function normaliseBuild(given: string | BuildDocument, inputs: StackInputs, report: Report): NormalBuild {
  const build = typeof given === 'string' ? { context: given } : given;
  const { context = '.', args, labels, extra_hosts, secrets, ssh, additional_contexts: named, ...rest } = build;
  const locate = (source: string): string => (isLocalContext(source) ? inputs.resolve(source) : source);
  const contexts = toEntries(named, ['build', 'additional_contexts'], report).map(
    ([name, source]) => [name, source ? locate(source) : ''] as const,
  );
  const agents = toEntries(typeof ssh === 'string' ? [ssh] : ssh, ['build', 'ssh'], report).map(([id, path]) =>
    path ? `${id}=${inputs.resolve(path)}` : id,
  );
  const values = toEntries(args, ['build', 'args'], report).flatMap(([name, text]) => {
    const value = text ?? inputs.passThrough(name, ['build', 'args'], report);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    context: locate(context),
    ...(rest.dockerfile_inline === undefined ? { dockerfile: 'Dockerfile' } : {}),
    ...rest,
    ...present('args', args && Object.fromEntries(values)),
    ...present('labels', labels && toTexts(labels, ['build', 'labels'], report)),
    ...present('extra_hosts', extra_hosts && toHostLines(extra_hosts)),
    ...present(
      'secrets',
      secrets?.map((secret) => (typeof secret === 'string' ? { source: secret } : secret)),
    ),
    ...present('ssh', ssh === undefined ? undefined : agents),
    ...present('additional_contexts', named && Object.fromEntries(contexts)),
  };
}

/** In the order in which they must be built. Both maps have the services' keys in the file. */
export function toStackBuilds(
  entries: ReadonlyMap<string, ServiceEntry>,
  specs: ReadonlyMap<string, ServiceSpec>,
  { names, inputs }: { readonly names: StackNames; readonly inputs: StackInputs },
): readonly StackBuild[] {
  return [...inBuildOrder(entries)].flatMap(([key, entry]) => {
    const { service, report } = entry;
    const spec = specs.get(key);
    if (service.build === undefined || spec === undefined) return [];
    return {
      service: spec.annotations.name,
      image: spec.task.container.image,
      ...toSettings(service.build, report),
      platforms: platformsOf(entry),
      secrets: toBuildSecrets(service.build, names.secrets, inputs, report),
      additionalContexts: toAdditionalContexts(entry, entries, names),
    };
  });
}

function platformsOf({ service: { platform, build }, report }: ServiceEntry): readonly string[] {
  const listed = build?.platforms ?? [];
  if (!platform) return listed;
  if (listed.some((other) => other !== platform)) {
    report.ignore(['build', 'platforms'], `The image is built for the service's platform, ${platform}`);
  }
  return [platform];
}

type Settings = Omit<StackBuild, 'service' | 'image' | 'platforms' | 'secrets' | 'additionalContexts'>;

function toSettings(build: NormalBuild, report: Report): Settings {
  const { dockerfile, dockerfile_inline: inline, shm_size: shmSize } = build;
  if (dockerfile !== undefined && inline !== undefined) {
    report.problem(['build', 'dockerfile_inline'], 'cannot be combined with dockerfile. Set only one of the two keys.');
  }
  const shmSizeBytes =
    shmSize === undefined ? undefined : report.accept(['build', 'shm_size'], shmSize, parseBytes(String(shmSize)));
  return {
    context: build.context,
    ...present('dockerfile', dockerfile),
    ...present('dockerfileInline', inline),
    args: build.args ?? {},
    ...present('target', build.target),
    labels: build.labels ?? {},
    ...present('network', build.network),
    noCache: build.no_cache ?? false,
    pull: build.pull ?? false,
    tags: build.tags ?? [],
    extraHosts: (build.extra_hosts ?? []).map((line) => line.replace('=', ':')),
    ...present('shmSizeBytes', shmSizeBytes),
    cacheFrom: build.cache_from ?? [],
    ssh: toEntries(build.ssh, ['build', 'ssh'], report).map(([id, path]) => (path ? { id, path } : { id })),
  };
}
