import type { Environment } from './values/container-value.ts';
import type { PathProblem } from './document-path.ts';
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
import { toNetworkSpec } from './network-document.ts';
import {
  type CheckedShape,
  checkFileShape,
  checkNetworkShape,
  checkServiceShape,
  checkVolumeShape,
} from './schema-check.ts';
import { TEXTUAL_PATHS } from './service-schema.ts';
import { toVolumeSpec } from './volume-document.ts';
import { type YamlDocument, readYaml } from './yaml-source.ts';
import type { Annotations, NetworkSpec, ServiceSpec, VolumeSpec } from '@skep/contracts';

/** A service that a document defines. */
export interface DesiredService {
  readonly spec: ServiceSpec;
  /** Where a message about its mode points to: file:line:column. */
  readonly modePlace: string;
}

/** The objects that a set of files defines, or all their problems, one per line in file order. */
export type ReadServices =
  | {
      readonly kind: 'services';
      readonly services: readonly DesiredService[];
      readonly networks: readonly NetworkSpec[];
      readonly volumes: readonly VolumeSpec[];
      readonly files: readonly DesiredFile[];
    }
  | { readonly kind: 'problems'; readonly lines: readonly string[] };

/** Reads all documents of all files. Returns objects only if every document is valid. */
export function readServiceFiles(files: readonly SourceFile[], environment: Environment): ReadServices {
  const reading = new Reading(environment);
  for (const file of files) reading.readFile(file);
  if (reading.lines.length > 0) return { kind: 'problems', lines: reading.lines };
  const { services, networks, volumes, files: expected } = reading;
  if (services.length + networks.length + volumes.length + expected.length > 0) {
    return { kind: 'services', services, networks, volumes, files: expected };
  }
  return {
    kind: 'problems',
    lines: [
      `${files.map(({ name }) => name).join(', ')}: no documents found. Define at least one service or other object.`,
    ],
  };
}

type Kind = 'service' | 'network' | 'volume' | 'secret' | 'config';

/** How documents of one kind are read, apart from services. */
interface Reader<Document, Desired> {
  readonly what: Kind;
  readonly shape: CheckedShape<Document>;
  readonly convert: (document: Document) => { readonly desired: Desired; readonly problems: readonly PathProblem[] };
  /** Where what is wanted goes when nothing is wrong. */
  readonly into: Desired[];
}

class Reading {
  readonly services: DesiredService[] = [];
  readonly networks: NetworkSpec[] = [];
  readonly volumes: VolumeSpec[] = [];
  readonly files: DesiredFile[] = [];
  readonly lines: string[] = [];
  private readonly environment: Environment;
  /** By kind and name. Names are unique without regard to case, as in the cluster. */
  private readonly placeOfName = new Map<string, string>();

  constructor(environment: Environment) {
    this.environment = environment;
  }

  readFile(file: SourceFile): void {
    const { documents, problems } = readYaml(file.content);
    const found: Problem[] = [...problems];
    if (!problems.some(({ isFatal }) => isFatal)) {
      found.push(...documents.flatMap((document) => this.readDocument(file, document)));
    }
    this.lines.push(...problemLines(file, found));
  }

  private readDocument(file: SourceFile, yaml: YamlDocument): Problem[] {
    const { value } = yaml;
    switch (kindOf(value)) {
      case 'Network':
        return this.readObject(file, yaml, {
          what: 'network',
          shape: checkNetworkShape(value),
          convert: toNetworkSpec,
          into: this.networks,
        });
      case 'Volume':
        return this.readObject(file, yaml, {
          what: 'volume',
          shape: checkVolumeShape(value),
          convert: toVolumeSpec,
          into: this.volumes,
        });
      case 'Secret':
      case 'Config':
        return this.readObject(file, yaml, {
          what: kindOf(value) === 'Secret' ? 'secret' : 'config',
          shape: checkFileShape(value),
          convert: (document) => toDesiredFile(document, this.environment, file.name),
          into: this.files,
        });
      default:
        return this.readService(file, yaml);
    }
  }

  private readService(file: SourceFile, yaml: YamlDocument): Problem[] {
    if (isComposeFile(yaml.value)) {
      const text = 'this is a Compose file. Deploy it with "swarmctl stack deploy", or write one object per document.';
      return [{ position: yaml.positionOf(['services'], 'key'), text }];
    }
    yaml.keepTextAt(TEXTUAL_PATHS);
    const shape = checkServiceShape(yaml.value);
    if ('problems' in shape) return shapeProblems(yaml, shape.problems);
    const { spec, problems } = toServiceSpec(shape.document, this.environment);
    const found = [...valueProblems(yaml, problems), ...this.takeName(file, yaml, 'service', spec.annotations.name)];
    const modePlace = locationIn(file, yaml.positionOf(['deploy', 'mode']));
    if (found.length === 0) this.services.push({ spec, modePlace });
    return found;
  }

  private readObject<Document, Desired extends { readonly annotations: Annotations }>(
    file: SourceFile,
    yaml: YamlDocument,
    { what, shape, convert, into }: Reader<Document, Desired>,
  ): Problem[] {
    if ('problems' in shape) return shapeProblems(yaml, shape.problems);
    const { desired, problems } = convert(shape.document);
    const found = [...valueProblems(yaml, problems), ...this.takeName(file, yaml, what, desired.annotations.name)];
    if (found.length === 0) into.push(desired);
    return found;
  }

  /** A problem when another document has the name already. */
  private takeName(file: SourceFile, yaml: YamlDocument, what: Kind, name: string): Problem[] {
    const position = yaml.positionOf(['name']);
    const key = `${what} ${name.toLowerCase()}`;
    const earlier = this.placeOfName.get(key);
    this.placeOfName.set(key, locationIn(file, position));
    if (earlier === undefined) return [];
    return [{ position, text: `name: "${name}" is already used by the ${what} at ${earlier}. Choose another name.` }];
  }
}

function isComposeFile(document: unknown): boolean {
  return typeof document === 'object' && document !== null && 'services' in document && !('image' in document);
}

function kindOf(document: unknown): unknown {
  return typeof document === 'object' && document !== null && 'kind' in document ? document.kind : undefined;
}
