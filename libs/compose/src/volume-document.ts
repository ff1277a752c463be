import type { VolumeSpec, VolumeTopology } from '@skep/contracts';
import { type SpecProblem, validateVolumeSpec } from '@skep/objects';
import { type DocumentPath, invalidValue, type PathProblem } from './document-path.ts';
import { parseBytes } from './values/size.ts';
import { choice, list, mapping, scalars, type Schema, text } from './schema.ts';

type Scalar = string | number | boolean;

/** A document with `kind: Volume`: a cluster volume. Keys are those of one in a Compose file, and flags' names. */
export interface VolumeDocument {
  readonly kind: 'Volume';
  readonly name: string;
  readonly driver: string;
  readonly driver_opts?: Readonly<Record<string, Scalar>>;
  readonly labels?: Readonly<Record<string, Scalar>>;
  readonly group?: string;
  readonly type?: 'mount' | 'block';
  readonly scope?: VolumeSpec['scope'];
  readonly sharing?: VolumeSpec['sharing'];
  readonly availability?: VolumeSpec['availability'];
  readonly required_bytes?: string | number;
  readonly limit_bytes?: string | number;
  readonly topology_required?: readonly Readonly<Record<string, Scalar>>[];
  readonly topology_preferred?: readonly Readonly<Record<string, Scalar>>[];
  /** By the plugin's names for them. */
  readonly secrets?: Readonly<Record<string, string>>;
}

const size: Schema = { type: ['string', 'number'], expected: 'a size such as 64k, 512m or 2g' };
const topologies = list('a list of topologies', scalars('a topology such as { zone: a }'));

/** JSON schema of a VolumeDocument. */
export const volumeSchema: Schema = mapping(
  {
    kind: ['Kind of the document', choice('Volume')],
    name: ['Volume name', text()],
    driver: ['CSI plugin that provides the volume', text()],
    driver_opts: ['Plugin options', scalars('a mapping of options')],
    labels: ['Volume labels', scalars('a mapping of labels')],
    group: ['Volume group; a mount can request any volume in a group', text()],
    type: ['Access type: a file system or a device (default mount)', choice('mount', 'block')],
    scope: ['Whether one node or several can use the volume at a time (default single)', choice('single', 'multi')],
    sharing: ['How tasks can share the volume (default none)', choice('none', 'readonly', 'onewriter', 'all')],
    availability: ['Whether tasks can use the volume (default active)', choice('active', 'pause', 'drain')],
    required_bytes: ['Minimum size of the volume', size],
    limit_bytes: ['Maximum size of the volume', size],
    topology_required: ['Topologies the volume must be accessible from; any one is enough', topologies],
    topology_preferred: ['Preferred topologies of the volume', topologies],
    secrets: [
      'Secrets passed to the plugin, by the key it expects',
      { type: 'object', expected: 'a mapping from keys to secret names', additionalProperties: text() },
    ],
  },
  ['kind', 'name', 'driver'],
);

/** Where the document says what a problem of the spec is about. */
const DOCUMENT_PATHS: Readonly<Record<string, DocumentPath>> = {
  'annotations.name': ['name'],
  'annotations.labels': ['labels'],
  group: ['group'],
  driver: ['driver'],
  driverOptions: ['driver_opts'],
  requiredBytes: ['required_bytes'],
  limitBytes: ['limit_bytes'],
  requiredTopologies: ['topology_required'],
  preferredTopologies: ['topology_preferred'],
  secrets: ['secrets'],
};

/** The spec that a document asks for, and what is wrong with it. */
export function toVolumeSpec(document: VolumeDocument): {
  readonly desired: VolumeSpec;
  readonly problems: readonly PathProblem[];
} {
  const unread: PathProblem[] = [];
  const bytesOf = (key: 'required_bytes' | 'limit_bytes'): number => {
    const given = document[key] ?? 0;
    const parsed = parseBytes(String(given));
    if (parsed.kind === 'value') return parsed.value;
    unread.push({ path: [key], text: invalidValue(given, parsed.expected) });
    return 0;
  };
  const spec: VolumeSpec = {
    annotations: { name: document.name, labels: toTexts(document.labels) },
    group: document.group ?? '',
    driver: document.driver,
    driverOptions: toTexts(document.driver_opts),
    scope: document.scope ?? 'single',
    sharing: document.sharing ?? 'none',
    availability: document.availability ?? 'active',
    requiredBytes: bytesOf('required_bytes'),
    limitBytes: bytesOf('limit_bytes'),
    requiredTopologies: (document.topology_required ?? []).map(toTopology),
    preferredTopologies: (document.topology_preferred ?? []).map(toTopology),
    // Not written out: what the volume has by default is absent, and compared as it is.
    ...(document.type === 'block' ? { access: document.type } : {}),
    ...(document.secrets === undefined ? {} : { secrets: { items: document.secrets } }),
  };
  return { desired: spec, problems: unread.length > 0 ? unread : validateVolumeSpec(spec).map(toProblem) };
}

function toTopology(segments: Readonly<Record<string, Scalar>>): VolumeTopology {
  return { segments: toTexts(segments) };
}

function toTexts(given: Readonly<Record<string, Scalar>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
}

function toProblem({ path, given, expected }: SpecProblem): PathProblem {
  const [, list = path, index] = /^(.*)\[(\d+)\]$/.exec(path) ?? [];
  const place = DOCUMENT_PATHS[list] ?? [];
  return {
    path: index === undefined ? place : [...place, Number(index)],
    text: invalidValue(given, expected),
  };
}
