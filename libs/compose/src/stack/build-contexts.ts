// A build's `additional_contexts`, and the order of builds that they demand.
import type { ServiceEntry } from './service-networks.ts';
import type { StackNames } from './stack-names.ts';

const SERVICE = 'service:';
const IMAGE = 'docker-image://';

/** What a name in `FROM`, `COPY --from` or `RUN --mount` stands for. */
export type AdditionalContext = { readonly name: string } & (
  | { readonly kind: 'folder' | 'image' | 'url'; readonly source: string }
  /** The source is the service's name in the cluster. */
  | { readonly kind: 'service'; readonly source: string }
  /** Fails a build only if its Dockerfile uses the name. */
  | { readonly kind: 'unusable'; readonly reason: string }
);

type Entries = ReadonlyMap<string, ServiceEntry>;

/** Whether a context is a folder on this machine. */
export function isLocalContext(source: string): boolean {
  return !/^([\w-]+:\/\/|git@|github\.com\/|service:)/.test(source);
}

export function toAdditionalContexts(entry: ServiceEntry, entries: Entries, names: StackNames): AdditionalContext[] {
  return contextsOf(entry).map(([name, source]) => {
    const unusable = (reason: string): AdditionalContext => {
      entry.report.warn(['build', 'additional_contexts', name], `cannot be used. ${reason}`);
      return { name, kind: 'unusable', reason };
    };
    if (source === '' || source.startsWith('oci-layout://')) {
      return unusable('Expected a folder, a Git URL, docker-image://IMAGE or service:NAME.');
    }
    if (source.startsWith(IMAGE)) return { name, kind: 'image', source: source.slice(IMAGE.length) };
    if (!source.startsWith(SERVICE)) return { name, kind: isLocalContext(source) ? 'folder' : 'url', source };
    const key = source.slice(SERVICE.length);
    const service = entries.get(key)?.service.build && names.services.get(key);
    if (service) return { name, kind: 'service', source: service.name };
    return unusable(`No service "${key}" has a build. Give it one, or enable its profile with --profile.`);
  });
}

/** The file's order, except that a service follows those whose images its build needs. Reports cycles. */
export function inBuildOrder(entries: Entries): Entries {
  const ordered = new Map<string, ServiceEntry>();
  const visit = (key: string, waiting: readonly string[]): void => {
    const entry = entries.get(key);
    if (entry === undefined || ordered.has(key)) return;
    const chain = [...waiting, key];
    for (const [name, source] of contextsOf(entry)) {
      if (!source.startsWith(SERVICE)) continue;
      const needed = source.slice(SERVICE.length);
      if (chain.includes(needed)) {
        const cycle = [...chain.slice(chain.indexOf(needed)), needed].join(' -> ');
        const text = `the builds form a cycle: ${cycle}. Remove one of these contexts.`;
        entry.report.problem(['build', 'additional_contexts', name], text);
      } else visit(needed, chain);
    }
    ordered.set(key, entry);
  };
  for (const key of entries.keys()) visit(key, []);
  return ordered;
}

function contextsOf({ service }: ServiceEntry): readonly (readonly [string, string])[] {
  return Object.entries(service.build?.additional_contexts ?? {});
}
