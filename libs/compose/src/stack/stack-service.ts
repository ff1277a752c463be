import type { ServiceSpec } from '@skep/contracts';
import {
  canonicalArchitecture,
  CONTAINER_NAME_LABEL,
  isExposed,
  VOLUME_PIN_LABEL,
  withRouteSecrets,
  UPGRADE_LABELS,
} from '@skep/objects';
import type { DocumentPath } from '../document-path.ts';
import { toServiceSpec } from '../document-to-spec.ts';
import type { FileReferenceDocument, ServiceDocument } from '../service-document.ts';
import { ROUTES_KEY } from '../route-document.ts';
import { databaseOf } from '../values/databases.ts';
import { present } from '../values/parsed.ts';
import { toTexts } from './normalise-pairs.ts';
import type { StackInputs } from './stack-inputs.ts';
import { toDeploy } from './service-deploy.ts';
import {
  containerNames,
  type LinkAliases,
  linkAliases,
  notDefined,
  type ServiceEntry,
  toNetworking,
} from './service-networks.ts';
import { type MountDocument, type NormalService, type Texts, toList } from './stack-document.ts';
import { type StackNames, withStackLabel } from './stack-names.ts';
import type { Report } from './stack-report.ts';
import { withPlainKeys } from './plain-keys.ts';
import { conditionOf } from '../values/dependency.ts';

/** What a service needs to know about the rest of its stack. */
interface StackContext {
  readonly names: StackNames;
  readonly links: LinkAliases;
  /** The keys of the services that another waits for to complete. */
  readonly awaited: ReadonlySet<string>;
  /** By service key, each `container_name` that adds a name, and that no other service has. */
  readonly containerNames: ReadonlyMap<string, string>;
  readonly inputs: StackInputs;
  /** From the top-level `x-upgrade` and `x-release`. */
  readonly upgradeLabels: Readonly<Record<string, string>>;
}

export function toStackContext(
  entries: ReadonlyMap<string, ServiceEntry>,
  names: StackNames,
  inputs: StackInputs,
  upgradeLabels: StackContext['upgradeLabels'],
): StackContext {
  const awaited = [...entries.values()]
    .flatMap(({ service }) => Object.entries(service.depends_on ?? {}))
    .flatMap(([key, { condition = '' }]) => (conditionOf(condition) === 'completed' ? key : []));
  return {
    names,
    inputs,
    upgradeLabels,
    links: linkAliases(entries),
    awaited: new Set(awaited),
    containerNames: containerNames(entries),
  };
}

/** Converts a service to an `apply` document with the names that the cluster uses, and that to a spec. */
export function toStackService(key: string, entry: ServiceEntry, context: StackContext): ServiceSpec {
  const { names, links, inputs } = context;
  const { report } = entry;
  const service = withPlainKeys(entry.service, report);
  warnOfNamespaces(service, report);
  const { network_mode: _, environment = {}, volumes, secrets, configs, healthcheck, security_opt, ...rest } = service;
  const { stack } = names;
  const deploy = toDeploy(service, context.awaited.has(key), report);
  const { placement } = deploy;
  // An affinity can also name a service of another stack, by its full name.
  const affinities = placement?.affinities?.map((affinity) => ({
    ...affinity,
    ...present('service', names.services.get(affinity.service ?? '')?.name),
  }));
  const document: ServiceDocument = {
    ...rest,
    name: names.services.get(key)?.name ?? key,
    image: toImage(service, `${stack}-${key}`.toLowerCase(), report),
    environment: Object.fromEntries(Object.entries(environment).filter(([, text]) => text !== null)),
    labels: withStackLabel(toTexts(service.labels, ['labels'], report), stack),
    deploy: {
      ...deploy,
      labels: {
        ...present(CONTAINER_NAME_LABEL, context.containerNames.get(key)),
        ...context.upgradeLabels,
        ...(service['x-upgrade'] === false && { [UPGRADE_LABELS.isIncluded]: 'false' }),
        ...withStackLabel(toTexts(deploy.labels, ['deploy', 'labels'], report), stack),
      },
      ...present('placement', affinities && { ...placement, affinities }),
    },
    depends_on: toDependencies(service, names, report),
    ...toNetworking(key, { service, report }, names, links),
    ...present(
      'volumes',
      volumes?.map((mount, index) => toMount(mount, ['volumes', index], names, report)),
    ),
    ...present('secrets', secrets && toReferences('secrets', secrets, names, report)),
    ...present('configs', configs && toReferences('configs', configs, names, report)),
    ...present('healthcheck', healthcheck && { ...healthcheck, test: toHealthTest(toList(healthcheck.test), report) }),
    ...present('security_opt', security_opt && toSecurityOptions(security_opt, inputs, report)),
  };
  const { spec, problems } = toServiceSpec(document, {});
  report.addProblems(problems);
  return withRouteSecrets(withRunOnceDefault(key, spec, context), ({ source }) => {
    const name = names.secrets.get(source)?.name;
    if (name === undefined) report.problem([ROUTES_KEY], notDefined('secrets', source));
    return { source: name ?? source, name: '' };
  });
}

/**
 * Sets `runOnce` for a migration that may retry. Only the file shows that it is one: the managers infer nothing from a
 * name, and they receive a migration before the service that awaits it.
 */
function withRunOnceDefault(key: string, spec: ServiceSpec, { awaited }: StackContext): ServiceSpec {
  const { command, args } = spec.task.container;
  // In "migrate && serve", the last command is a server, which must fail over.
  const last = [...command, ...args].join(' ').replace(/^.*(&&|[;\n])(?=\s*\S)/s, '');
  const isNamedSo = /migrat/i.test(`${key} ${last}`) && !isExposed(spec);
  const mayRetry = spec.task.restart?.condition === 'on-failure';
  return mayRetry && (awaited.has(key) || isNamedSo) ? { runOnce: true, ...spec } : spec;
}

function warnOfNamespaces({ pid = '', ipc = '' }: NormalService, report: Report): void {
  const reason = "A task has a namespace of its own, or with host its node's";
  if (!['', 'host'].includes(pid)) report.ignore(['pid'], reason);
  if (!['', 'host', 'private', 'shareable'].includes(ipc)) report.ignore(['ipc'], reason);
}

/** The architecture that `platform` asks for. Nodes do not report a variant such as v8. */
export function toArchitecture({ service: { platform }, report }: ServiceEntry): string | undefined {
  if (!platform || platform === 'linux') return undefined;
  const architecture = /^(?:linux\/)?(\w+)(?:\/v?\d+)?$/i.exec(platform.trim())?.[1];
  if (architecture === undefined) report.ignore(['platform'], 'Expected linux/ARCHITECTURE, because nodes run Linux');
  return architecture && canonicalArchitecture(architecture);
}

/** Whether the service stays on its digest when the tag moves. Databases do, as a new version may convert the data. */
export function keepsDigest({ service, report }: ServiceEntry, spec: ServiceSpec): boolean {
  const policy = service.pull_policy || (databaseOf(spec) === undefined ? 'always' : 'missing');
  if (policy === 'always') return false;
  const path = ['pull_policy'];
  if (policy === 'never') report.warn(path, 'acts as missing, because a node pulls an image that it lacks.');
  if (['missing', 'if_not_present', 'never'].includes(policy)) return true;
  report.ignore(
    path,
    policy === 'build' ? 'Deploy with --build' : 'Every deploy follows the tag. Use always or missing',
  );
  return false;
}

function toImage({ image, build }: NormalService, builtImage: string, report: Report): string {
  const given = image?.trim();
  if (!given && build === undefined) report.problem(['image'], 'missing value. Set image or build.');
  return given || builtImage;
}

function toDependencies(
  { depends_on: given = {} }: NormalService,
  names: StackNames,
  report: Report,
): NonNullable<ServiceDocument['depends_on']> {
  return Object.fromEntries(
    Object.entries(given).flatMap(([key, how]) => {
      const path = ['depends_on', key];
      const name = names.services.get(key)?.name;
      if (name === undefined) {
        report.ignore(path, `The stack has no service "${key}"`);
        return [];
      }
      if (how.required === false)
        report.ignore([...path, 'required'], `The service waits for "${key}" even if it fails`);
      report.move(path, ['depends_on', name]);
      return [[name, how] as const];
    }),
  );
}

function toMount(given: MountDocument, path: DocumentPath, names: StackNames, report: Report): MountDocument {
  const { bind, volume, tmpfs, ...common } = given;
  for (const key of ['bind', 'volume', 'tmpfs'] as const) {
    if (key !== given.type && given[key] !== undefined) report.ignore([...path, key], `The type is ${given.type}`);
  }
  if (given.type === 'bind') return { ...common, ...present('bind', bind) };
  if (given.type === 'tmpfs') return { ...common, ...present('tmpfs', tmpfs) };
  if (given.type !== 'volume') return common;
  const mount = { ...common, ...present('volume', volume) };
  if (!given.source) return mount;
  const defined = names.volumes.get(given.source);
  if (defined === undefined) {
    report.problem(path, notDefined('volumes', given.source));
    return { ...common, source: '' };
  }
  const own = (key: 'labels' | 'driver_opts') => toTexts(volume?.[key], [...path, 'volume', key], report);
  const pinned = (labels: Texts): Texts => withPinLabel(labels, defined['x-pin'], path, report);
  if (defined.external) {
    const options = defined['x-pin'] === undefined ? volume : { ...volume, labels: pinned(own('labels')) };
    return { ...mount, source: defined.name, ...present('volume', options) };
  }
  const options = {
    ...volume,
    driver: volume?.driver || (defined.driver ?? ''),
    driver_opts: { ...defined.driver_opts, ...own('driver_opts') },
    labels: withStackLabel(pinned({ ...defined.labels, ...own('labels') }), names.stack),
  };
  return { ...mount, source: defined.name, volume: options };
}

function withPinLabel(labels: Texts, pin: boolean | undefined, path: DocumentPath, report: Report): Texts {
  if (pin === undefined) return labels;
  if ((labels[VOLUME_PIN_LABEL] ?? String(pin)) !== String(pin)) {
    report.problem(path, `the label ${VOLUME_PIN_LABEL} contradicts the volume's x-pin. Remove one of them.`);
  }
  return { ...labels, [VOLUME_PIN_LABEL]: String(pin) };
}

/** In the container, a file keeps the name that the Compose file has for it. */
function toReferences(
  section: 'secrets' | 'configs',
  references: readonly FileReferenceDocument[],
  names: StackNames,
  report: Report,
): readonly FileReferenceDocument[] {
  return references.map((reference, index) => {
    const { source, target } = reference;
    const name = names[section].get(source)?.name;
    if (name === undefined) report.problem([section, index], notDefined(section, source));
    return { ...reference, source: name ?? source, target: target || source };
  });
}

/** Docker accepts a malformed health test. This returns the check that its engine then runs, with a warning. */
function toHealthTest(test: readonly string[], report: Report): readonly string[] {
  const [kind, ...words] = test;
  const path = ['healthcheck', 'test'];
  if (kind === 'CMD-SHELL' && words.length > 1) {
    report.warn(path, `runs only "${words[0]}", because CMD-SHELL takes one string. Join the words, or use CMD.`);
    return ['CMD', '/bin/sh', '-c', ...words];
  }
  if (kind === undefined || ['CMD', 'CMD-SHELL', 'NONE'].includes(kind)) return test;
  report.ignore(path, 'A list must start with CMD, CMD-SHELL or NONE, so the service has no health check');
  return ['NONE'];
}

function toSecurityOptions(options: readonly string[], inputs: StackInputs, report: Report): readonly string[] {
  return report.flatMap(['security_opt'], options, (option, path) => {
    // These only loosen confinement, so it is safe to run without them.
    if (/^(systempaths|writable-cgroups)\b/.test(option)) {
      report.ignore(path, "Tasks keep the engine's default for it");
      return [];
    }
    if (!option.startsWith('seccomp=/')) return [option];
    const profile = inputs.readText(option.slice('seccomp='.length), path, report)?.trimStart();
    if (profile?.startsWith('{') === true) return [`seccomp=${profile}`];
    if (profile !== undefined) report.problem(path, 'the file is not a seccomp profile. Expected a JSON object.');
    return [];
  });
}
