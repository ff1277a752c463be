import type { VolumeSpec, VolumeTopology } from '@skep/contracts';
import { type SpecProblem, validateVolumeSpec } from '@skep/objects';
import type { DocumentPath, PathProblem } from './document-path.ts';
import { parseBytes } from './values/size.ts';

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

const text = { type: 'string' } as const;
const texts = { type: 'object', additionalProperties: { type: ['string', 'number', 'boolean'] } } as const;
const size = { type: ['string', 'number'], description: 'a size such as 64k, 512m or 2g' } as const;
const places = { type: 'array', items: { ...texts, description: 'a place such as { zone: a }' } } as const;

/** JSON schema of a VolumeDocument. */
export const volumeSchema = {
  type: 'object',
  required: ['kind', 'name', 'driver'],
  additionalProperties: false,
  properties: {
    kind: { enum: ['Volume'] },
    name: text,
    driver: text,
    driver_opts: texts,
    labels: texts,
    group: text,
    type: { enum: ['mount', 'block'] },
    scope: { enum: ['single', 'multi'] },
    sharing: { enum: ['none', 'readonly', 'onewriter', 'all'] },
    availability: { enum: ['active', 'pause', 'drain'] },
    required_bytes: size,
    limit_bytes: size,
    topology_required: places,
    topology_preferred: places,
    secrets: { type: 'object', description: 'names of secrets', additionalProperties: text },
  },
};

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
  readonly wanted: VolumeSpec;
  readonly problems: readonly PathProblem[];
} {
  const unread: PathProblem[] = [];
  const bytesOf = (key: 'required_bytes' | 'limit_bytes'): number => {
    const given = document[key] ?? 0;
    const parsed = parseBytes(String(given));
    if (parsed.kind === 'value') return parsed.value;
    unread.push({ path: [key], text: `"${given}" given, wanted ${parsed.wanted}` });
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
  return { wanted: spec, problems: unread.length > 0 ? unread : validateVolumeSpec(spec).map(toProblem) };
}

function toTopology(segments: Readonly<Record<string, Scalar>>): VolumeTopology {
  return { segments: toTexts(segments) };
}

function toTexts(given: Readonly<Record<string, Scalar>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
}

function toProblem({ path, given, expected: wanted }: SpecProblem): PathProblem {
  const [, list = path, index] = /^(.*)\[(\d+)\]$/.exec(path) ?? [];
  const place = DOCUMENT_PATHS[list] ?? [];
  return {
    path: index === undefined ? place : [...place, Number(index)],
    text: `"${given}" given, wanted ${wanted}`,
  };
}
