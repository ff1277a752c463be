import type { Config, ConfigSpec, FileReference, Secret, ServiceSpec } from '@skep/contracts';
import type { Filters } from '../query.ts';
import {
  base64,
  defined,
  omitEmpty,
  type Parsed,
  Reading,
  readBody,
  refused,
  struct,
  text,
  textMap,
} from './go-json.ts';
import { formatMeta, matchesAny, matchesCommon } from './meta.ts';

export const FILE_FILTERS = ['id', 'label', 'name', 'names'];

const FILE_SPEC = struct({
  Name: text,
  Labels: textMap,
  Data: base64,
  Driver: refused('the managers store the data themselves'),
  Templating: struct({ Name: text, Options: refused('templates have no options') }),
});

/** The spec of a secret or a config, which have the same fields. */
export function parseFileSpec(body: unknown): Parsed<ConfigSpec> {
  const reading = new Reading();
  const { Name, Labels, Data, Templating } = readBody(FILE_SPEC, body, reading);
  const spec = { annotations: { name: Name, labels: Labels }, data: Data, templateDriver: omitEmpty(Templating.Name) };
  return { value: defined(spec), warnings: reading.warnings };
}

/** The operator API has already removed a secret's data. */
export function formatFile(file: Secret | Config): object {
  const { annotations, data, templateDriver } = file.spec;
  return {
    ...formatMeta(file),
    Spec: {
      Name: annotations.name,
      Labels: annotations.labels,
      Data: omitEmpty(data),
      Templating: templateDriver === undefined ? undefined : { Name: templateDriver },
    },
  };
}

export function fileFilter(filters: Filters): (file: Secret | Config) => boolean {
  return ({ id, spec: { annotations } }) =>
    matchesCommon(filters, id, annotations) &&
    matchesAny(filters, 'names', (name) => name.toLowerCase() === annotations.name.toLowerCase());
}

/** By the ID of a secret or config: the version of it that a deploy is to use. */
export type FileVersions = ReadonlyMap<string, Secret | Config>;

/** The files keep their paths in the container. */
export function withFileVersions(spec: ServiceSpec, versions: FileVersions): ServiceSpec {
  const { container } = spec.task;
  if (container.files === undefined) return spec;
  const replace = (reference: FileReference): FileReference => {
    const version = versions.get(reference.source);
    if (version === undefined) return reference;
    const target = reference.target || reference.name;
    return { ...reference, source: version.id, name: version.spec.annotations.name, target };
  };
  const files = { secrets: container.files.secrets.map(replace), configs: container.files.configs.map(replace) };
  return { ...spec, task: { ...spec.task, container: { ...container, files } } };
}
