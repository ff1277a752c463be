// Turns the Compose file of a revision into one that the dashboard can deploy without the project's folder.
import type { Config, Secret } from '@skep/contracts';
import { STACK_LABEL, VERSION_OF_LABEL } from '@skep/objects';

type Definition = Readonly<Record<string, unknown>>;
type Section = Readonly<Record<string, Definition>>;

export interface StackFacts {
  readonly stack: string;
  /** By the service's name in the cluster. */
  readonly images: ReadonlyMap<string, string>;
  /** The secrets and configs that the stack's services use now. */
  readonly usedFileIds: ReadonlySet<string>;
  readonly secrets: readonly Secret[];
  readonly configs: readonly Config[];
}

export interface EditableFile {
  readonly model: object;
  /** What differs from the recorded file. */
  readonly notes: readonly string[];
}

/** Values stay as recorded, where each `$` is already doubled. */
export function toEditableFile(json: string, facts: StackFacts): EditableFile {
  const model = JSON.parse(json) as Record<string, Section | undefined>;
  const notes = new Set<string>();
  const change = (name: string, changeOne: (definition: Definition, key: string) => Definition): void => {
    const entries = Object.entries(model[name] ?? {}).map(([key, one]) => [key, changeOne(one, key)] as const);
    if (entries.length > 0) model[name] = Object.fromEntries(entries);
  };
  // Only services of active profiles were recorded, and the dashboard cannot activate one.
  change('services', ({ profiles: _, ...service }, key) => {
    const { build, ...rest } = service;
    const image = facts.images.get(`${facts.stack}_${key.replaceAll('.', '-')}`);
    if (build === undefined || image === undefined) return service;
    notes.add('The dashboard cannot build, so a service with "build" has the image that it runs now.');
    return { ...rest, image };
  });
  for (const section of ['secrets', 'configs'] as const) {
    change(section, (definition) => {
      if (definition['external'] === true || 'content' in definition) return definition;
      const name = storedVersionOf(String(definition['name']), facts[section], facts);
      if (name === undefined) return definition;
      notes.add(
        'Secrets, and configs from files, are marked "external" and keep their content. ' +
          'To change one, replace its definition with "file: NAME" and attach that file.',
      );
      return { name, external: true };
    });
  }
  return { model, notes: [...notes] };
}

/** The name of the version that is in use, or else of the newest. */
function storedVersionOf(
  name: string,
  stored: readonly (Secret | Config)[],
  { stack, usedFileIds }: StackFacts,
): string | undefined {
  const versions = stored
    .filter(({ spec: { annotations } }) => {
      const plainName = annotations.labels[VERSION_OF_LABEL] ?? annotations.name;
      return plainName.toLowerCase() === name.toLowerCase() && (annotations.labels[STACK_LABEL] ?? stack) === stack;
    })
    .sort((a, b) => b.meta.createdAtMs - a.meta.createdAtMs);
  return (versions.find(({ id }) => usedFileIds.has(id)) ?? versions[0])?.spec.annotations.name;
}
