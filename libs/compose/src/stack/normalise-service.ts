import type { DocumentPath } from '../document-path.ts';
import type { DeviceRequestDocument, FileReferenceDocument } from '../service-document.ts';
import { present } from '../values/parsed.ts';
import { parseShellWords } from '../values/shell-words.ts';
import { parseBytes } from '../values/size.ts';
import { normaliseMounts } from './normalise-mounts.ts';
import { toEntries, toHostLines, toTexts } from './normalise-pairs.ts';
import { normalisePorts } from './normalise-ports.ts';
import type { StackInputs } from './stack-inputs.ts';
import { normaliseBuild } from './stack-build.ts';
import { type ComposeService, isList, type NormalService, toList } from './stack-document.ts';
import { STACK_DEFAULT_NETWORK } from './stack-names.ts';
import type { Report } from './stack-report.ts';

type Deploy = NonNullable<ComposeService['deploy']>;

/** Rewrites a service in the long forms of the specification. Its meaning stays the same. */
export function normaliseService(given: ComposeService, inputs: StackInputs, report: Report): NormalService {
  const { env_file: _, label_file: __, profiles: ___, ...service } = given;
  const { build, environment, extra_hosts, depends_on, links, networks, ports, volumes, secrets, configs, ...rest } =
    service;
  const words = (key: 'command' | 'entrypoint'): readonly string[] | undefined => {
    const line = given[key];
    return typeof line === 'string' ? (report.accept([key], line, parseShellWords(line)) ?? []) : line;
  };
  const listed = (key: 'dns' | 'dns_search' | 'tmpfs'): readonly string[] | undefined =>
    // An unset variable leaves an empty string.
    given[key] === undefined ? undefined : toList(given[key] || []).map((item) => item.trim());
  const { healthcheck, sysctls, gpus, deploy } = given;
  return {
    ...rest,
    ...present('build', build === undefined ? undefined : normaliseBuild(build, inputs, report)),
    ...present('command', words('command')),
    ...present('entrypoint', words('entrypoint')),
    ...present('environment', toEnvironment(given, inputs, report)),
    ...present('labels', toLabels(given, inputs, report)),
    ...present('sysctls', sysctls && toTexts(sysctls, ['sysctls'], report)),
    ...present('extra_hosts', extra_hosts && toHostLines(extra_hosts)),
    ...present('depends_on', depends_on && toDependencies(depends_on)),
    ...present('links', links === undefined ? undefined : toList(links)),
    ...present('networks', toNetworks(given)),
    ...present('ports', ports && normalisePorts(ports, report)),
    ...present('volumes', volumes && normaliseMounts(volumes, (source) => inputs.resolve(source), report)),
    ...present('secrets', secrets?.map(toReference)),
    ...present('configs', configs?.map(toReference)),
    ...present('dns', listed('dns')),
    ...present('dns_search', listed('dns_search')),
    ...present('tmpfs', listed('tmpfs')),
    ...present(
      'security_opt',
      given.security_opt?.map((option) => withAbsoluteProfile(option, inputs)),
    ),
    ...present('mem_limit', inBytes(given.mem_limit)),
    ...present('mem_reservation', inBytes(given.mem_reservation)),
    ...present('memswap_limit', inBytes(given.memswap_limit)),
    ...present('shm_size', inBytes(given.shm_size)),
    ...present('gpus', isList(gpus) ? toRequests(gpus, ['gpus'], report) : gpus),
    ...present('deploy', deploy && toDeploy(deploy, report)),
    ...(typeof healthcheck?.test === 'string'
      ? { healthcheck: { ...healthcheck, test: ['CMD-SHELL', healthcheck.test] } }
      : {}),
  };
}

/** A later file overrides an earlier one, and `environment` overrides them all. */
function toEnvironment(service: ComposeService, inputs: StackInputs, report: Report): NormalService['environment'] {
  if (service.env_file === undefined && service.environment === undefined) return undefined;
  const own = toEntries(service.environment, ['environment'], report);
  return Object.fromEntries([
    ...inputs.readVariables('env_file', service.env_file, new Map(own), report),
    ...own.map(([name, text]) => [name, text ?? inputs.passThrough(name, ['environment'], report) ?? null] as const),
  ]);
}

function toLabels(service: ComposeService, inputs: StackInputs, report: Report): NormalService['labels'] {
  if (service.label_file === undefined && service.labels === undefined) return undefined;
  return {
    ...Object.fromEntries(inputs.readVariables('label_file', service.label_file, new Map(), report)),
    ...toTexts(service.labels, ['labels'], report),
  };
}

function toDependencies(given: NonNullable<ComposeService['depends_on']>): NormalService['depends_on'] {
  const entries = isList(given) ? given.map((name) => [name, null] as const) : Object.entries(given);
  return Object.fromEntries(
    entries.map(([name, how]) => [name, { condition: 'service_started', required: true, ...how }]),
  );
}

function toNetworks({ networks = [], network_mode: mode }: ComposeService): NormalService['networks'] {
  const named = isList(networks) ? Object.fromEntries(networks.map((name) => [name, null])) : networks;
  if (Object.keys(named).length > 0) return named;
  return mode ? undefined : { [STACK_DEFAULT_NETWORK]: null };
}

function toReference(given: FileReferenceDocument | string): FileReferenceDocument {
  return typeof given === 'string' ? { source: given } : given;
}

function withAbsoluteProfile(option: string, inputs: StackInputs): string {
  const file = /^seccomp[=:](?!unconfined$|default$|\{)(.+)$/.exec(option)?.[1];
  return file === undefined ? option : `seccomp=${inputs.resolve(file)}`;
}

/** An invalid size stays as it is, and is reported when the service is converted. */
function inBytes(size: string | number | undefined): string | number | undefined {
  const parsed = parseBytes(String(size));
  return parsed.kind === 'value' ? String(parsed.value) : size;
}

function toRequests(
  requests: readonly DeviceRequestDocument[],
  at: DocumentPath,
  report: Report,
): readonly DeviceRequestDocument[] {
  return requests.map((request, index) => ({
    ...request,
    ...present('options', request.options && toTexts(request.options, [...at, index, 'options'], report)),
  }));
}

function toDeploy(deploy: Deploy, report: Report): Deploy {
  const { labels, resources } = deploy;
  const { limits, reservations } = resources ?? {};
  const devicesPath = ['deploy', 'resources', 'reservations', 'devices'];
  const reserved = reservations && {
    ...reservations,
    ...present('memory', inBytes(reservations.memory)),
    ...present('devices', reservations.devices && toRequests(reservations.devices, devicesPath, report)),
  };
  const limited = limits && { ...limits, ...present('memory', inBytes(limits.memory)) };
  return {
    ...deploy,
    ...present('labels', labels && toTexts(labels, ['deploy', 'labels'], report)),
    ...present('resources', resources && { ...present('limits', limited), ...present('reservations', reserved) }),
  };
}
