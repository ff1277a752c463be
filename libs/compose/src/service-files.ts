import type { Environment } from './values/container-value.ts';
import type { PathProblem } from './document-path.ts';
import { toServiceSpec } from './document-to-spec.ts';
import { toDesiredFile, type DesiredFile } from './file-document.ts';
import { findingLines, formatPlace, shapeProblems, valueProblems } from './file-problems.ts';
import { findLabelMisses } from './near-misses.ts';
import { toNetworkSpec } from './network-document.ts';
import {
  type CheckedShape,
  checkFileShape,
  checkNetworkShape,
  checkServiceShape,
  checkVolumeShape,
} from './schema-check.ts';
import type { SourceBytes } from './source/decode.ts';
import { Budget } from './source/limits.ts';
import { parseYaml } from './source/parse-yaml.ts';
import { orRefused } from './source/refusal.ts';
import type { Finding, SourceNode } from './source/source-node.ts';
import { isNull, mapAt, mapChildren, nodeAt, placeOf, textAt } from './source/tree.ts';
import { toVolumeSpec } from './volume-document.ts';
import type { Annotations, NetworkSpec, ServiceSpec, VolumeSpec } from '@skep/contracts';
import type { PreStartStep } from '@skep/objects';

/** A service that a document defines. */
export interface DesiredService {
  readonly spec: ServiceSpec;
  /** Where a message about its mode points to: file:line:column. */
  readonly modePlace: string;
  /** From a Compose file's `platform`. */
  readonly architecture?: string;
  /** From a Compose file's `pull_policy`: the service stays on its digest when the tag moves. */
  readonly keepsDigest?: boolean;
  readonly withoutRestartPolicy?: boolean;
  readonly preStart?: readonly PreStartStep[];
}

/** The objects that a set of files defines, or all their problems, one per line in file order. */
export type ReadServices =
  | {
      readonly kind: 'services';
      readonly services: readonly DesiredService[];
      readonly networks: readonly NetworkSpec[];
      readonly volumes: readonly VolumeSpec[];
      readonly files: readonly DesiredFile[];
      readonly warnings: readonly string[];
    }
  | { readonly kind: 'problems'; readonly lines: readonly string[] };

/** Reads all documents of all files. Returns objects only if every document is valid. */
export function readServiceFiles(files: readonly SourceBytes[], environment: Environment): ReadServices {
  const reading = new Reading(environment);
  for (const file of files) reading.readFile(file);
  if (reading.lines.length > 0) return { kind: 'problems', lines: reading.lines };
  const { services, networks, volumes, files: expected } = reading;
  if (services.length + networks.length + volumes.length + expected.length > 0) {
    return { kind: 'services', services, networks, volumes, files: expected, warnings: findingLines(reading.warnings) };
  }
  return {
    kind: 'problems',
    lines: [
      `${files.map(({ name }) => name).join(', ')}: no documents found. Define at least one service or other object.`,
    ],
  };
}

/** Where a service's values are text, whatever they look like. */
const TEXTUAL_PATHS = [
  ['environment'],
  ['labels'],
  ['sysctls'],
  ['command'],
  ['entrypoint'],
  ['group_add'],
  ['healthcheck', 'test'],
  ['deploy', 'labels'],
];

type Kind = 'service' | 'network' | 'volume' | 'secret' | 'config';

/** How documents of one kind are read, apart from services. */
interface Reader<Document, Desired> {
  readonly what: Kind;
  readonly shape: CheckedShape<Document>;
  readonly convert: (document: Document) => { readonly desired: Desired; readonly problems: readonly PathProblem[] };
  /** The list to which a valid document's object is added. */
  readonly into: Desired[];
}

class Reading {
  readonly services: DesiredService[] = [];
  readonly networks: NetworkSpec[] = [];
  readonly volumes: VolumeSpec[] = [];
  readonly files: DesiredFile[] = [];
  readonly lines: string[] = [];
  readonly warnings: Finding[] = [];
  private readonly environment: Environment;
  private readonly budget = new Budget();
  /** By kind and name. Names are unique without regard to case, as in the cluster. */
  private readonly placeOfName = new Map<string, string>();

  constructor(environment: Environment) {
    this.environment = environment;
  }

  readFile(file: SourceBytes): void {
    if (this.budget.isExceeded) return;
    const { problems } = orRefused(() => {
      const parsed = parseYaml(file, this.budget);
      return { problems: [...parsed.problems, ...parsed.documents.flatMap((yaml) => this.readDocument(yaml))] };
    });
    for (const line of findingLines(problems)) this.lines.push(line);
  }

  private readDocument(yaml: SourceNode): Finding[] {
    const tagged = findTagged(yaml);
    if (tagged !== undefined) {
      return [{ place: tagged.place, text: `!${tagged.tag ?? ''} is only for merging Compose files. Remove the tag.` }];
    }
    const kind = textAt(yaml, 'kind')?.trim() ?? 'Service';
    switch (kind) {
      case 'Network':
        return this.readObject(yaml, {
          what: 'network',
          shape: checkNetworkShape(yaml),
          convert: toNetworkSpec,
          into: this.networks,
        });
      case 'Volume':
        return this.readObject(yaml, {
          what: 'volume',
          shape: checkVolumeShape(yaml),
          convert: toVolumeSpec,
          into: this.volumes,
        });
      case 'Secret':
      case 'Config':
        return this.readObject(yaml, {
          what: kind === 'Secret' ? 'secret' : 'config',
          shape: checkFileShape(yaml),
          convert: (document) => toDesiredFile(document, this.environment, yaml.place.file),
          into: this.files,
        });
      default:
        return this.readService(yaml);
    }
  }

  private readService(yaml: SourceNode): Finding[] {
    if (isComposeFile(yaml)) {
      const text = 'this is a Compose file. Deploy it with "swarmctl stack deploy", or write one object per document.';
      return [{ place: placeOf(yaml, ['services'], 'key'), text }];
    }
    const shape = checkServiceShape(TEXTUAL_PATHS.reduce((node, path) => mapAt(node, path, asText), yaml));
    if ('problems' in shape) return shapeProblems(yaml, shape.problems);
    const { spec, problems } = toServiceSpec(shape.document, this.environment);
    const found = [...valueProblems(yaml, problems), ...this.takeName(yaml, 'service', spec.annotations.name)];
    for (const miss of findLabelMisses(yaml, 'services')) this.warnings.push(miss);
    const modePlace = formatPlace(placeOf(yaml, ['deploy', 'mode']));
    if (found.length === 0) this.services.push({ spec, modePlace });
    return found;
  }

  private readObject<Document, Desired extends { readonly annotations: Annotations }>(
    yaml: SourceNode,
    { what, shape, convert, into }: Reader<Document, Desired>,
  ): Finding[] {
    if ('problems' in shape) return shapeProblems(yaml, shape.problems);
    const { desired, problems } = convert(shape.document);
    const found = [...valueProblems(yaml, problems), ...this.takeName(yaml, what, desired.annotations.name)];
    if (found.length === 0) into.push(desired);
    return found;
  }

  /** A problem when another document has the name already. */
  private takeName(yaml: SourceNode, what: Kind, name: string): Finding[] {
    const place = placeOf(yaml, ['name']);
    const key = `${what} ${name.toLowerCase()}`;
    const earlier = this.placeOfName.get(key);
    this.placeOfName.set(key, formatPlace(place));
    if (earlier === undefined) return [];
    return [{ place, text: `name: "${name}" is already used by the ${what} at ${earlier}. Choose another name.` }];
  }
}

function isComposeFile(yaml: SourceNode): boolean {
  return nodeAt(yaml, ['services']) !== undefined && nodeAt(yaml, ['image']) === undefined;
}

/** Keeps numbers and booleans exactly as written: `True` in an environment is not `true`. */
function asText(node: SourceNode): SourceNode {
  if (node.kind !== 'scalar') return mapChildren(node, asText);
  return isNull(node) ? node : { ...node, written: 'string' };
}

function findTagged(node: SourceNode): SourceNode | undefined {
  let found = node.tag === undefined ? undefined : node;
  mapChildren(node, (child) => {
    found ??= findTagged(child);
    return child;
  });
  return found;
}
