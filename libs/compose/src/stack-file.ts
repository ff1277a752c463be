import path from 'node:path';
import type { StackBuild } from './stack/stack-build.ts';
import type { NetworkSpec } from '@skep/contracts';
import { STACK_LABEL } from '@skep/objects';
import type { DocumentPath } from './document-path.ts';
import { toServiceSpec } from './document-to-spec.ts';
import { toDesiredFile, type DesiredFile } from './file-document.ts';
import {
  locationIn,
  type Problem,
  problemLines,
  shapeProblems,
  type SourceFile,
  valueProblems,
} from './file-problems.ts';
import { interpolate } from './interpolation.ts';
import { toNetworkSpec } from './network-document.ts';
import { checkFileShape, checkNetworkShape, checkServiceShape } from './schema-check.ts';
import type { ReadServices, DesiredService } from './service-files.ts';
import { TEXTUAL_PATHS } from './service-schema.ts';
import { ignoredStackKeys } from './stack-ignored-keys.ts';
import { scopeService, STACK_DEFAULT_NETWORK, type StackNames, type StackResource } from './stack-names.ts';
import { type FileContext, isMapping, type Mapping, prepareService } from './stack-service.ts';
import type { Environment } from './values/container-value.ts';
import { readYaml, type YamlDocument } from './yaml-source.ts';

/** Inputs besides the Compose files. */
export interface StackOptions {
  /** The stack's name, which prefixes the names of its objects. */
  readonly stack: string;
  readonly environment: Environment;
  /** Files of variables to read instead of `.env`. */
  readonly envFiles?: readonly string[];
  readonly profiles?: readonly string[];
  /** Reads a file that a Compose file refers to. Throws if it cannot. */
  readonly readBytes: (path: string) => Uint8Array;
}

/** The objects of a stack, or all problems of its files. */
export type ReadStack =
  | (Extract<ReadServices, { kind: 'services' }> & {
      readonly warnings: readonly string[];
      /** Information that needs no action, such as which `.env` file was read. */
      readonly notes: readonly string[];
      /** The merged and normalised model, as a Compose file that gives the same stack. */
      readonly config: Mapping;
      readonly builds: readonly StackBuild[];
    })
  | Extract<ReadServices, { kind: 'problems' }>;

const SECTIONS = ['services', 'networks', 'volumes', 'secrets', 'configs'] as const;
type Section = (typeof SECTIONS)[number];

/** Reads a Compose file as `docker stack deploy` does. Returns objects only if the whole file is valid. */
export function readStackFile(
  files: readonly { readonly name: string; readonly bytes: Uint8Array }[],
  given: StackOptions,
): ReadStack {
  const [first] = files;
  if (first === undefined || files.length > 1) return { kind: 'problems', lines: ['Specify one Compose file.'] };
  const decoder = new TextDecoder();
  const file = { name: first.name, content: decoder.decode(first.bytes) };
  const options = {
    ...given,
    directory: path.resolve(path.dirname(file.name)),
    readText: (beside: string) => decoder.decode(given.readBytes(beside)),
  };
  const { documents, problems } = readYaml(file.content);
  const [yaml] = documents;
  if (problems.length > 0) return { kind: 'problems', lines: problemLines(file, problems) };
  if (yaml === undefined || documents.length > 1) {
    return {
      kind: 'problems',
      lines: [`${file.name}: found ${documents.length} YAML documents. A Compose file must have exactly one.`],
    };
  }
  return new StackReading(file, yaml, options).read();
}

class StackReading {
  private readonly file: SourceFile;
  private readonly yaml: YamlDocument;
  private readonly options: StackOptions & FileContext;
  private readonly problems: Problem[] = [];
  private readonly warnings: string[] = [];

  constructor(file: SourceFile, yaml: YamlDocument, options: StackOptions & FileContext) {
    this.file = file;
    this.yaml = yaml;
    this.options = options;
  }

  read(): ReadStack {
    const unset = new Set<string>();
    const { environment } = this.options;
    const replace = (text: string) => interpolate(text, environment, (name) => unset.add(name));
    this.problems.push(...this.yaml.replaceTexts(replace));
    // What stands where nothing could be filled in would be wrong once more.
    if (this.problems.length > 0) return this.refusal();
    for (const name of unset) this.warnings.push(`variable ${name} is not set, so an empty string is used.`);
    const root = this.yaml.value;
    this.checkSections(root);
    const names = this.readNames(isMapping(root) ? root : {});
    const services = [...names.services.keys()].flatMap((key) => this.readService(key, names));
    const networks = this.readNetworks(names, services);
    const files = [...this.readFiles('secrets', names), ...this.readFiles('configs', names)];
    if (this.problems.length > 0) return this.refusal();
    const specs = services.map(({ spec }) => spec);
    this.warnings.push(...ignoredStackKeys(isMapping(root) ? root : {}, names, specs));
    return {
      kind: 'services',
      services,
      networks,
      volumes: [],
      files,
      warnings: this.warnings,
      notes: [],
      config: isMapping(root) ? root : {},
      builds: [],
    };
  }

  private refusal(): ReadStack {
    return { kind: 'problems', lines: problemLines(this.file, this.problems) };
  }

  private checkSections(root: unknown): void {
    const services = isMapping(root) ? root['services'] : undefined;
    if (!isMapping(services) || Object.keys(services).length === 0) {
      this.addProblem(
        ['services'],
        'no services are defined. Expected a Compose file with "services: { NAME: { image: … } }".',
      );
    }
    for (const key of Object.keys(isMapping(root) ? root : {})) {
      const isKnown =
        key === 'version' || key === 'name' || key.startsWith('x-') || SECTIONS.some((one) => one === key);
      if (!isKnown)
        this.addProblem([key], `unknown key "${key}". Expected one of version, name, ${SECTIONS.join(', ')}, x-….`);
    }
  }

  private addProblem(path: DocumentPath, text: string): void {
    this.problems.push({ position: this.yaml.positionOf(path, 'key'), text });
  }

  private readNames(root: Mapping): StackNames {
    const [services, networks, volumes, secrets, configs] = SECTIONS.map((section) => this.readSection(root, section));
    const none = new Map<string, StackResource>();
    return {
      stack: this.options.stack,
      services: services ?? none,
      // There whether the file speaks of it or not.
      networks: new Map([[STACK_DEFAULT_NETWORK, this.toResource(STACK_DEFAULT_NETWORK, {})], ...(networks ?? none)]),
      volumes: volumes ?? none,
      secrets: secrets ?? none,
      configs: configs ?? none,
    };
  }

  private readSection(root: Mapping, section: Section): ReadonlyMap<string, StackResource> {
    const given = root[section] ?? {};
    if (!isMapping(given)) {
      this.addProblem([section], `${section}: invalid value. Expected a mapping from names to definitions.`);
      return new Map();
    }
    const entries = Object.entries(given).filter(([key]) => !key.startsWith('x-'));
    return new Map(entries.map(([key, value]) => [key, this.toResource(key, isMapping(value) ? value : {})]));
  }

  private toResource(key: string, { external = false, name, ...definition }: Mapping): StackResource {
    const isExternal = external !== false;
    // An older form has the name below "external".
    const given = isMapping(external) ? external['name'] : name;
    const fallback = isExternal ? key : `${this.options.stack}_${key}`;
    return { name: typeof given === 'string' ? given : fallback, isExternal, definition };
  }

  private readService(key: string, names: StackNames): readonly DesiredService[] {
    const yaml = this.yaml.at(['services', key]);
    yaml.keepTextAt(TEXTUAL_PATHS);
    const { value } = yaml;
    const name = `${names.stack}_${key}`;
    const { document, ignored, problems } = prepareService(isMapping(value) ? value : {}, name, this.options);
    if (ignored.length > 0)
      this.warnings.push(`service ${key}: ignoring keys that do not apply in a cluster: ${ignored.join(', ')}`);
    this.problems.push(...valueProblems(yaml, problems));
    const shape = checkServiceShape(document);
    if ('problems' in shape) {
      this.problems.push(...shapeProblems(yaml, shape.problems));
      return [];
    }
    const made = toServiceSpec(shape.document, this.options.environment);
    const scoped = scopeService(made.spec, names);
    this.problems.push(...valueProblems(yaml, [...made.problems, ...scoped.problems]));
    return [{ spec: scoped.spec, modePlace: locationIn(this.file, yaml.positionOf(['deploy', 'mode'])) }];
  }

  /** Those that services use, as Docker makes them. */
  private readNetworks({ networks, stack }: StackNames, services: readonly DesiredService[]): readonly NetworkSpec[] {
    const used = new Set(services.flatMap(({ spec }) => spec.task.networks.map(({ target }) => target)));
    return [...networks].flatMap(([key, { name, isExternal, definition }]) => {
      if (isExternal || !used.has(name)) return [];
      const yaml = this.yaml.at(['networks', key]);
      const shape = checkNetworkShape({ ...definition, kind: 'Network', name });
      if ('problems' in shape) {
        this.problems.push(...shapeProblems(yaml, shape.problems));
        return [];
      }
      const { desired, problems } = toNetworkSpec(shape.document);
      this.problems.push(...valueProblems(yaml, problems));
      return [ofStack(desired, stack)];
    });
  }

  private readFiles(section: 'secrets' | 'configs', names: StackNames): readonly DesiredFile[] {
    const kind = section === 'secrets' ? 'Secret' : 'Config';
    return [...names[section]].flatMap(([key, { name, isExternal, definition }]) => {
      if (isExternal) return [];
      const yaml = this.yaml.at([section, key]);
      const shape = checkFileShape({ ...definition, kind, name });
      if ('problems' in shape) {
        this.problems.push(...shapeProblems(yaml, shape.problems));
        return [];
      }
      const { desired, problems } = toDesiredFile(shape.document, this.options.environment, this.file.name);
      this.problems.push(...valueProblems(yaml, problems));
      return [ofStack(desired, names.stack)];
    });
  }
}

function ofStack<T extends { readonly annotations: NetworkSpec['annotations'] }>(desired: T, stack: string): T {
  const { annotations } = desired;
  return { ...desired, annotations: { ...annotations, labels: { ...annotations.labels, [STACK_LABEL]: stack } } };
}
