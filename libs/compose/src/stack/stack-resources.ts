import type { NetworkSpec } from '@skep/contracts';
import { NETWORK_OPTION_NAMES } from '@skep/objects';
import { type DesiredFile, toDesiredFile } from '../file-document.ts';
import { toNetworkSpec } from '../network-document.ts';
import { present } from '../values/parsed.ts';
import { toTexts } from './normalise-pairs.ts';
import type { StackInputs } from './stack-inputs.ts';
import type { ComposeResource, NormalResource, Texts } from './stack-document.ts';
import { withoutDots, withStackLabel } from './stack-names.ts';
import type { Report } from './stack-report.ts';

const DOCKER_MTU_OPTION = 'com.docker.network.driver.mtu';

/** Gives a definition its name in the cluster. An external one keeps only the keys that say how it is used. */
export function normaliseResource(
  { external = false, name, ...definition }: ComposeResource,
  where: { readonly stack: string; readonly section: string; readonly key: string },
  inputs: StackInputs,
  report: Report,
): NormalResource {
  if (external !== false) {
    const { 'x-pin': pin, 'x-backup': backup, ...unused } = definition;
    for (const key of Object.keys(unused)) report.ignore([key], 'The stack does not create an external object');
    const older = external === true ? undefined : external.name;
    if (older && name && older !== name) report.problem(['name'], 'differs from external.name. Set only name.');
    return {
      name: older || name || where.key,
      external: true,
      ...present('x-pin', pin),
      ...present('x-backup', backup),
    };
  }
  const { labels, file, ...rest } = definition;
  const fullName = name || `${where.stack}_${where.key}`;
  return {
    name: where.section === 'networks' ? withoutDots(fullName, report) : fullName,
    ...rest,
    ...present('labels', labels && toTexts(labels, ['labels'], report)),
    ...present('file', file && inputs.resolve(file)),
  };
}

export function toStackNetwork(network: NormalResource, stack: string, report: Report): NetworkSpec {
  const { driver, ipam, labels, driver_opts: options = {}, ...rest } = network;
  if (driver && driver !== 'overlay' && driver !== 'bridge') {
    report.ignore(['driver'], 'The network is an overlay that spans the cluster');
  }
  if (network.enable_ipv4 === false) report.ignore(['enable_ipv4'], 'Networks always have IPv4');
  if (ipam?.driver && ipam.driver !== 'default') report.ignore(['ipam', 'driver'], 'The cluster assigns addresses');
  const config = report.flatMap(['ipam', 'config'], ipam?.config ?? [], (entry, path) => {
    const { subnet } = entry;
    if (subnet?.includes(':') !== true) return [entry];
    if (network.enable_ipv6 !== true) {
      report.ignore(path, 'An IPv6 subnet needs enable_ipv6: true');
      return [];
    }
    for (const key of ['gateway', 'ip_range'] as const) {
      if (entry[key] !== undefined) report.ignore([...path, key], 'It can be set only for IPv4');
    }
    return [{ subnet }];
  });
  const { desired, problems } = toNetworkSpec({
    ...rest,
    kind: 'Network',
    labels: withStackLabel(labels, stack),
    driver_opts: toOverlayOptions(options, report),
    ipam: { config },
  });
  report.addProblems(problems);
  return desired;
}

function toOverlayOptions(options: Texts, report: Report): Texts {
  const known: readonly string[] = NETWORK_OPTION_NAMES;
  return Object.fromEntries(
    Object.entries(options).flatMap(([name, text]) => {
      if (known.includes(name)) return [[name, text] as const];
      if (name === DOCKER_MTU_OPTION && options['mtu'] === undefined) return [['mtu', text] as const];
      report.ignore(['driver_opts', name], `Networks have only the options ${known.join(', ')}`);
      return [];
    }),
  );
}

export function toStackFile(
  resource: NormalResource,
  where: { readonly stack: string; readonly kind: 'Secret' | 'Config' },
  inputs: StackInputs,
  report: Report,
): DesiredFile {
  const document = { ...resource, kind: where.kind, labels: withStackLabel(resource.labels, where.stack) };
  const { desired, problems } = toDesiredFile(document, inputs.environment, report.place([]).file);
  report.addProblems(problems);
  return desired;
}
