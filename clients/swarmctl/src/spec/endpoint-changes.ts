import { type PortPattern, parsePortPatterns, parsePorts, parseRoute, present } from '@skep/compose/values';
import type { EndpointSpec, PortConfig, Routes, ServiceSpec } from '@skep/contracts';
import { asRoutesUpdate, ROUTES_LABEL, routeNameOf } from '@skep/objects';
import { CliError } from '../cli/cli-error.ts';
import type { FlagReader } from './flag-reader.ts';
import { changeList } from './list-change.ts';

/** Applies the endpoint flags; undefined if neither the spec nor the flags define an endpoint. */
export function changeEndpoint(
  before: EndpointSpec | undefined,
  flags: FlagReader,
  assigned: readonly PortConfig[],
): EndpointSpec | undefined {
  const mode = flags.choice('endpoint-mode', ['vip', 'dnsrr']) ?? before?.mode;
  const sessionAffinity = flags.choice('session-affinity', ['none', 'client-address']) ?? before?.sessionAffinity;
  // Without a label, and with no percentage, what was asked for before is taken back.
  const weightLabel = flags.text('weight-label') ?? before?.weightLabel;
  const canaryPercent = flags.integer('canary-percent') ?? before?.canaryPercent;
  const balancing = {
    ...present('sessionAffinity', sessionAffinity),
    ...present('weightLabel', weightLabel || undefined),
    ...present('canaryPercent', canaryPercent || undefined),
  };
  const ports = changePorts(before?.ports ?? [], flags, assigned);
  const isEmpty = mode === undefined && ports.length === 0 && Object.keys(balancing).length === 0;
  return before === undefined && isEmpty ? undefined : { ...present('mode', mode), ports, ...balancing };
}

/** The ports that have every field the pattern names. `assigned` has the numbers that the allocator chose. */
function portsMatching(
  pattern: PortPattern,
  ports: readonly PortConfig[],
  assigned: readonly PortConfig[],
): readonly PortConfig[] {
  const hasFields = (port: PortConfig, fields: Partial<PortConfig>): boolean => {
    const whole: PortConfig = { protocol: 'tcp', publishMode: 'ingress', ...port };
    return Object.entries(fields).every(([field, given]) => whole[field as keyof PortConfig] === given);
  };
  const { publishedPort, ...others } = pattern;
  const named = ports.filter((port) => hasFields(port, pattern));
  if (publishedPort === undefined) return named;
  if (named.length === 0) {
    const chosen = assigned.filter((port) => hasFields(port, pattern));
    const isChosen = (port: PortConfig): boolean => chosen.some(({ protocol }) => protocol === port.protocol);
    return ports.filter((port) => port.publishedPort === 0 && hasFields(port, others) && isChosen(port));
  }
  // 53:53 undoes "--publish 53:53", which is TCP, and leaves 53:53/udp open.
  const tcp = named.filter((port) => hasFields(port, { protocol: 'tcp' }));
  return tcp.length > 0 ? tcp : named;
}

function changePorts(
  before: readonly PortConfig[],
  flags: FlagReader,
  assigned: readonly PortConfig[],
): readonly PortConfig[] {
  const patterns = flags.parseRemoved('publish', parsePortPatterns).flat();
  const gone = new Set(patterns.flatMap((pattern) => portsMatching(pattern, before, assigned)));
  return changeList(
    before,
    { add: flags.parseAdded('publish', parsePorts).flat(), remove: (port) => gone.has(port) },
    (port) => `${port.publishedPort}:${port.targetPort}/${port.protocol ?? 'tcp'}/${port.publishMode ?? 'ingress'}`,
  );
}

/** An added route replaces the one with its name. The last removal leaves an empty list, which says so. */
export function changeRoutes({ routes: before, annotations }: ServiceSpec, flags: FlagReader): Routes | undefined {
  const add = flags.parseAdded('route', parseRoute);
  const removed = flags.parseRemoved('route', parseRoute);
  const gone = new Set(removed.map(routeNameOf));
  if (add.length + gone.size > 0 && Object.hasOwn(annotations.labels, ROUTES_LABEL)) {
    throw new CliError(
      'usage',
      `This service's routes come from its label ${ROUTES_LABEL}. Change or remove the label.`,
    );
  }
  if (before === undefined && add.length === 0) return undefined;
  const stored = before?.items ?? [];
  const names = new Set(stored.map(routeNameOf));
  for (const route of removed) {
    const [name, exactName] = [routeNameOf(route), routeNameOf({ ...route, exact: true })];
    if (names.has(name) || !names.has(exactName) || gone.has(exactName)) continue;
    throw new CliError('usage', `The route ${name} is exact. Remove it with --route-rm ${name},exact.`);
  }
  const items = changeList(stored, { add, remove: (one) => gone.has(routeNameOf(one)) }, routeNameOf);
  return asRoutesUpdate(items, before);
}
