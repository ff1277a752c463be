import { present } from '../values/parsed.ts';
import { parseBytes } from '../values/size.ts';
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
}

/** The long form, with an absolute context. Arguments without a value come from the environment. */
export function normaliseBuild(given: string | BuildDocument, inputs: StackInputs, report: Report): NormalBuild {
  const { context = '.', args, labels, extra_hosts, ...rest } = typeof given === 'string' ? { context: given } : given;
  const values = toEntries(args, ['build', 'args'], report).flatMap(([name, text]) => {
    const value = text ?? inputs.variable(name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return {
    context: /^(\w+:\/\/|git@|github\.com\/)/.test(context) ? context : inputs.resolve(context),
    ...(rest.dockerfile_inline === undefined ? { dockerfile: 'Dockerfile' } : {}),
    ...rest,
    ...present('args', args && Object.fromEntries(values)),
    ...present('labels', labels && toTexts(labels, ['build', 'labels'], report)),
    ...present('extra_hosts', extra_hosts && toHostLines(extra_hosts)),
  };
}

export function toStackBuild(build: NormalBuild, service: string, image: string, report: Report): StackBuild {
  const { dockerfile, dockerfile_inline: inline, shm_size: shmSize } = build;
  if (dockerfile !== undefined && inline !== undefined) {
    report.problem(['build', 'dockerfile_inline'], 'cannot be combined with dockerfile. Set only one of the two keys.');
  }
  const shmSizeBytes =
    shmSize === undefined ? undefined : report.accept(['build', 'shm_size'], shmSize, parseBytes(String(shmSize)));
  return {
    service,
    image,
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
    platforms: build.platforms ?? [],
  };
}
