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
