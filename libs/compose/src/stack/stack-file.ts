import { isDeepStrictEqual } from 'node:util';
import type { NetworkSpec } from '@skep/contracts';
import { findSecondDatabase } from '../values/databases.ts';
import type { DesiredFile } from '../file-document.ts';
import { findingLines, formatPlace, standingTexts } from '../file-problems.ts';
import { toProjectName } from '../load/find-project.ts';
import { type LoadOptions, loadProject } from '../load/load-project.ts';
import type { UsedVariable } from '../load/used-variables.ts';
import { findLabelMisses } from '../near-misses.ts';
import type { SourceBytes } from '../source/decode.ts';
import { shapeCheck } from '../schema-check.ts';
import type { DesiredService, ReadServices } from '../service-files.ts';
import type { Finding, MappingNode, SourceNode } from '../source/source-node.ts';
import { isNull, mappingNode } from '../source/tree.ts';
import { normaliseService } from './normalise-service.ts';
import { StackInputs } from './stack-inputs.ts';
import type { ServiceEntry } from './service-networks.ts';
import { withoutBuildSecrets } from './build-secrets.ts';
import { type StackBuild, toStackBuilds } from './stack-build.ts';
import { type ComposeModel, escapeModel, toModelService } from './stack-config.ts';
import type {
  ComposeResource,
  ComposeService,
  NormalResource,
  StackBackupDocument,
  StackReleaseDocument,
  StackUpgradeDocument,
} from './stack-document.ts';
import { toStackPolicy, withOnlyStackBackup } from './stack-backup.ts';
import { STACK_DEFAULT_NETWORK, type StackNames, withoutDots } from './stack-names.ts';
import { type Findings, Report } from './stack-report.ts';
import { normaliseResource, toStackFile, toStackNetwork } from './stack-resources.ts';
import { SECTION_SCHEMAS, type Section, stackSchema } from './stack-schema.ts';
import { keepsDigest, toArchitecture, toStackContext, toStackService } from './stack-service.ts';
import { withoutTemplates } from './stack-policies.ts';
import { toUpgradeLabels } from './stack-upgrade.ts';
import { withBackupPolicies } from './volume-backups.ts';
import { type HostMount, hostMountsOf } from './host-mounts.ts';
import { toPreStartSteps } from './pre-start.ts';
import { present } from '../values/parsed.ts';

/** Inputs besides the Compose files. */
export interface StackOptions extends LoadOptions {
  /** The stack's name, which prefixes the names of its objects. */
  readonly stack: string;
}

type StackObjects = Omit<Extract<ReadServices, { kind: 'services' }>, 'warnings'> & {
  /** The merged and normalised model, as a Compose file that gives the same stack. */
  readonly config: ComposeModel;
  readonly builds: readonly StackBuild[];
  /** The services' specs have them as plain bind mounts. */
  readonly hostMounts: readonly HostMount[];
  /** What `.` and `~` stand for. */
  readonly folders: { readonly project: string; readonly home: string };
};

/** The objects of a stack, or all problems of its files. */
export type ReadStack =
  | (StackObjects & {
      readonly warnings: readonly string[];
      /** Those of `warnings` that hold until the files change, each with its text without the place. */
      readonly standing: ReadonlyMap<string, string>;
      /** Information that needs no action, such as which `.env` file was read. */
      readonly notes: readonly string[];
      readonly variables: readonly (Omit<UsedVariable, 'place'> & { readonly place: string })[];
    })
  | Extract<ReadServices, { kind: 'problems' }>;

type ResourceSection = Exclude<Section, 'services'>;

interface ResourceEntry {
  readonly resource: NormalResource;
  readonly report: Report;
}

const checkTopLevel = shapeCheck<{
  readonly 'x-backup'?: StackBackupDocument;
  readonly 'x-upgrade'?: StackUpgradeDocument;
  readonly 'x-release'?: StackReleaseDocument;
}>({ ...stackSchema, holdsAnchors: true }, 'compose');
const checkService = shapeCheck<ComposeService>(SECTION_SCHEMAS.services, 'compose');
const RESOURCE_CHECKS = {
  networks: shapeCheck<ComposeResource>(SECTION_SCHEMAS.networks, 'compose'),
  volumes: shapeCheck<ComposeResource>(SECTION_SCHEMAS.volumes, 'compose'),
  secrets: shapeCheck<ComposeResource>(SECTION_SCHEMAS.secrets, 'compose'),
  configs: shapeCheck<ComposeResource>(SECTION_SCHEMAS.configs, 'compose'),
};

/** Reads Compose files as one stack. Returns objects only if all of it is valid. */
export function readStackFile(files: readonly SourceBytes[], options: StackOptions): ReadStack {
  const project = loadProject(files, options);
  if ('problems' in project) return { kind: 'problems', lines: findingLines(project.problems) };
  const reading = new StackReading(project.root, options.stack, new StackInputs(project, options.readBytes));
  const objects = reading.read();
  const { problems, warnings } = reading.findings;
  const used = project.variables.all;
  if (problems.length > 0) return { kind: 'problems', lines: findingLines(withUnsetVariables(problems, used)) };
  const variables = used.map((one) => ({ ...one, place: formatPlace(one.place) }));
  const all = [...project.warnings, ...warnings];
  return { ...objects, warnings: findingLines(all), standing: standingTexts(all), notes: project.notes, variables };
}

/** Names the unset variable, if any, at each problem's place. That is often the only reason why a value is invalid. */
function withUnsetVariables(problems: readonly Finding[], used: readonly UsedVariable[]): readonly Finding[] {
  const unset = new Map(used.flatMap((one) => (one.state === 'unset' && !one.isFile ? [[one.place, one.name]] : [])));
  return problems.map(({ place, text }) => ({
    place,
    text: unset.has(place) ? `${text} The variable ${unset.get(place)} is not set.` : text,
  }));
}

class StackReading {
  readonly findings: Findings = { problems: [], warnings: [] };
  private readonly root: MappingNode;
  private readonly stack: string;
  private readonly inputs: StackInputs;

  constructor(root: MappingNode, stack: string, inputs: StackInputs) {
    this.root = root;
    this.stack = stack;
    this.inputs = inputs;
  }

  /** The result is valid only if there are no problems. */
  read(): StackObjects {
    const { stack, inputs } = this;
    const top = withOnlyStackBackup(withoutTemplates(this.root, this.report()), this.report());
    const {
      'x-backup': backup,
      'x-upgrade': upgrade,
      'x-release': release,
    } = this.report().acceptShape(checkTopLevel(top)) ?? {};
    const policy = backup && toStackPolicy(backup, this.report());
    this.checkTopLevel();
    this.checkLabels();
    const networks = this.readResources('networks');
    const volumes = this.readResources('volumes');
    const secrets = this.readResources('secrets');
    const configs = this.readResources('configs');
    const serviceNames = this.nameServices();
    const nameOf = (key: string): string => serviceNames.get(key)?.name ?? key;
    const entries = this.readServices();
    const names: StackNames = {
      stack,
      services: serviceNames,
      networks: resourcesOf(networks),
      volumes: resourcesOf(volumes),
      secrets: resourcesOf(secrets),
      configs: resourcesOf(configs),
    };
    const context = toStackContext(entries, names, inputs, toUpgradeLabels(upgrade, release, this.report()));
    const plain = new Map([...entries].map(([key, entry]) => [key, toStackService(key, entry, context)]));
    // A service with an invalid shape has no spec, so its volumes would look unused.
    const specs = entries.size < names.services.size ? plain : withBackupPolicies(plain, [...volumes.values()], policy);
    const builds = toStackBuilds(entries, specs, context);
    const storedSecrets = withoutBuildSecrets(secrets, builds, specs.values());
    const all = [...specs.values()];
    const services = [...specs].map(([key, spec], index): DesiredService => {
      const entry = entries.get(key) as ServiceEntry;
      const clash = findSecondDatabase(spec, all.slice(0, index));
      if (clash !== undefined) entry.report.problem(['volumes'], clash);
      return {
        spec,
        modePlace: formatPlace(entry.report.place(['deploy', 'mode'])),
        ...present('architecture', toArchitecture(entry)),
        ...(keepsDigest(entry, spec) && { keepsDigest: true }),
        ...((entry.service.restart ?? entry.service.deploy?.restart_policy) === undefined && {
          withoutRestartPolicy: true,
        }),
        ...present('preStart', toPreStartSteps(entry, spec, context)),
      };
    });
    const joined = new Set(services.flatMap(({ spec }) => spec.task.networks.map(({ target }) => target)));
    const mounted = new Set(services.flatMap(({ spec }) => spec.task.container.mounts.map(({ source }) => source)));
    warnOfUnused(networks, joined);
    warnOfUnused(volumes, mounted);
    const hostMounts = [...entries].flatMap(([key, entry]) => hostMountsOf(nameOf(key), entry, inputs, policy));
    if (policy && all.every(({ backups }) => !backups) && hostMounts.every(({ readOnly, pin }) => readOnly && !pin)) {
      this.report().ignore(['x-backup'], 'The stack has no pinned volume');
    }
    const model = {
      services: [...entries].map(([key, { service }]) => [key, toModelService(service)] as const),
      networks: [...names.networks].filter(([key, { name }]) => key !== STACK_DEFAULT_NETWORK || joined.has(name)),
      volumes: [...names.volumes],
      secrets: [...names.secrets],
      configs: [...names.configs],
    };
    const sections = Object.entries<readonly (readonly [string, object])[]>(model)
      .filter(([, definitions]) => definitions.length > 0)
      .map(([section, definitions]) => [section, Object.fromEntries(definitions)] as const);
    return {
      kind: 'services',
      services,
      networks: this.toNetworks(networks, joined),
      volumes: [],
      files: [...this.toFiles('Secret', storedSecrets), ...this.toFiles('Config', configs)],
      config: escapeModel({
        name: stack,
        ...present('x-backup', backup),
        ...present('x-upgrade', upgrade),
        ...present('x-release', release),
        ...Object.fromEntries(sections),
      }),
      builds,
      hostMounts,
      folders: { project: inputs.resolve('.'), home: inputs.resolve('~') },
    };
  }

  private report(...base: readonly string[]): Report {
    return new Report(this.root, base, this.findings);
  }

  private checkTopLevel(): void {
    const report = this.report();
    const name = this.root.entries.get('name')?.value;
    if (name !== undefined && (name.kind !== 'scalar' || ![name.text, toProjectName(name.text)].includes(this.stack))) {
      report.ignore(['name'], `The command line or COMPOSE_PROJECT_NAME names the stack ${this.stack}`);
    }
    if (this.definitions('services').length > 0) return;
    this.findings.problems.push({
      place: report.place(['services'], 'key'),
      text: 'no services are defined. Expected a Compose file with "services: { NAME: { image: … } }".',
    });
  }

  private checkLabels(): void {
    for (const section of Object.keys(SECTION_SCHEMAS) as Section[]) {
      const misses = this.definitions(section).flatMap(([, node]) => findLabelMisses(node, section));
      for (const miss of misses) this.findings.warnings.push(miss);
    }
  }

  /** A name without a value is an empty definition. */
  private definitions(section: Section): (readonly [string, SourceNode])[] {
    const node = this.root.entries.get(section)?.value;
    if (node?.kind !== 'mapping') return [];
    return [...node.entries].map(([key, { value }]) => [key, isNull(value) ? mappingNode([], value.place) : value]);
  }

  private readResources(section: ResourceSection): ReadonlyMap<string, ResourceEntry> {
    const read = (key: string, node?: SourceNode): readonly [string, ResourceEntry] => {
      const report = this.report(section, key);
      const shape = node === undefined ? {} : report.acceptShape(RESOURCE_CHECKS[section](node));
      // An invalid definition counts as external, so that it causes no further problems.
      const given = shape ?? { external: true, name: `${this.stack}_${key}` };
      return [
        key,
        { report, resource: normaliseResource(given, { stack: this.stack, section, key }, this.inputs, report) },
      ];
    };
    return new Map([
      ...(section === 'networks' ? [read(STACK_DEFAULT_NETWORK)] : []),
      ...this.definitions(section).map(([key, node]) => read(key, node)),
    ]);
  }

  /** The services that have a valid shape, by key. */
  private readServices(): ReadonlyMap<string, ServiceEntry> {
    return new Map(
      this.definitions('services').flatMap(([key, node]) => {
        const report = this.report('services', key);
        const given = report.acceptShape(checkService(node));
        if (given === undefined) return [];
        return [[key, { report, service: normaliseService(given, this.inputs, report) }]];
      }),
    );
  }

  private nameServices(): StackNames['services'] {
    const keys = new Map<string, string>();
    return new Map(
      this.definitions('services').map(([key]) => {
        const report = this.report('services', key);
        const name = withoutDots(`${this.stack}_${key}`, report);
        const earlier = keys.get(name.toLowerCase());
        if (earlier !== undefined) report.problem([], sameName(earlier, name));
        keys.set(name.toLowerCase(), key);
        return [key, { name }];
      }),
    );
  }

  /** As in Docker, only the networks that services join are created. */
  private toNetworks(entries: ReadonlyMap<string, ResourceEntry>, joined: ReadonlySet<string>): NetworkSpec[] {
    return createdOf(entries)
      .filter(({ resource }) => joined.has(resource.name))
      .map(({ resource, report }) => toStackNetwork(resource, this.stack, report));
  }

  private toFiles(kind: 'Secret' | 'Config', entries: ReadonlyMap<string, ResourceEntry>): DesiredFile[] {
    const where = { stack: this.stack, kind };
    return createdOf(entries).map(({ resource, report }) => toStackFile(resource, where, this.inputs, report));
  }
}

function resourcesOf(entries: ReadonlyMap<string, ResourceEntry>): ReadonlyMap<string, NormalResource> {
  return new Map([...entries].map(([key, { resource }]) => [key, resource]));
}

/** The definitions that are not external, once for each name. Two with one name must be equal. */
function createdOf(entries: ReadonlyMap<string, ResourceEntry>): readonly ResourceEntry[] {
  const first = new Map<string, readonly [string, ResourceEntry]>();
  for (const [key, entry] of entries) {
    const { resource, report } = entry;
    if (resource.external) continue;
    const earlier = first.get(resource.name.toLowerCase());
    if (earlier === undefined) first.set(resource.name.toLowerCase(), [key, entry]);
    else if (!isDeepStrictEqual(earlier[1].resource, resource)) report.problem([], sameName(earlier[0], resource.name));
  }
  return [...first.values()].map(([, entry]) => entry);
}

function sameName(earlier: string, name: string): string {
  return `its name in the cluster, ${name}, is already used by "${earlier}". Choose another name.`;
}

function warnOfUnused(entries: ReadonlyMap<string, ResourceEntry>, used: ReadonlySet<string>): void {
  for (const { resource, report } of entries.values()) {
    const hasOptions = !resource.external && Object.keys(resource).length > 1;
    if (hasOptions && !used.has(resource.name)) report.warn([], 'is not created. No service uses it.');
  }
}
