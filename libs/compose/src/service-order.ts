import type { DesiredService } from './service-files.ts';
import { resolveDependencies, runsOneTask } from '@skep/objects';

/**
 * Sorts services after their dependencies, otherwise keeping their order. For a dependency cycle, returns the names
 * along it instead, with the first one repeated at the end.
 */
export function orderByDependencies(
  services: readonly DesiredService[],
): { readonly ordered: readonly DesiredService[] } | { readonly circle: readonly string[] } {
  const byName = new Map(services.map((service) => [keyOf(service.spec.annotations.name), service]));
  const ordered = new Set<DesiredService>();
  const visit = (service: DesiredService, path: readonly DesiredService[]): readonly string[] | undefined => {
    if (ordered.has(service)) return undefined;
    if (path.includes(service)) return [...path.slice(path.indexOf(service)), service].map(nameOf);
    for (const dependency of resolveDependencies(service.spec)) {
      const needed = byName.get(keyOf(dependency.service));
      const circle = needed === undefined ? undefined : visit(needed, [...path, service]);
      if (circle !== undefined) return circle;
    }
    ordered.add(service);
    return undefined;
  };
  for (const service of withPinsFirst(services)) {
    const circle = visit(service, []);
    if (circle !== undefined) return { circle };
  }
  return { ordered: [...ordered] };
}

/** Replicas that start before another service has pinned their volume would each get a copy of their own. */
function withPinsFirst(services: readonly DesiredService[]): readonly DesiredService[] {
  const mounts = services.flatMap(({ spec }) => (runsOneTask(spec) ? [] : spec.task.container.mounts));
  const rankOf = ({ spec }: DesiredService): number => {
    const written = spec.task.container.mounts.flatMap(({ source, readOnly }) => (readOnly ? [] : source || []));
    const shared = mounts.filter(({ source }) => written.includes(source));
    return runsOneTask(spec) ? 2 * Number(shared.length > 0) : Number(shared.some(({ readOnly }) => readOnly));
  };
  return services.toSorted((a, b) => rankOf(b) - rankOf(a));
}

function nameOf({ spec }: DesiredService): string {
  return spec.annotations.name;
}

function keyOf(name: string): string {
  return name.toLowerCase();
}
