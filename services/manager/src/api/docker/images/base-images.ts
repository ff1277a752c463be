import { listedImageName } from '@skep/objects';
import { DockerfileParser } from 'dockerfile-ast';

/** A larger one is not read: parsing it would stall the manager. */
export const DOCKERFILE_BYTES_MAX = 64 * 1024;
/** No image reference is longer. */
const VALUE_LENGTH_MAX = 1_024;

/** The images that a Dockerfile names: in FROM, COPY --from, RUN --mount and the syntax directive. */
export function baseImagesOf(text: string, buildArgs: ReadonlyMap<string, string>): readonly string[] {
  const dockerfile = DockerfileParser.parse(text);
  const variables = new Map<string, string>();
  const stages = new Set(['scratch']);
  const images = new Set<string>();
  const add = (word: string | null | undefined): void => {
    const reference = expand(word ?? '', variables);
    const isImage = listedImageName(reference) !== undefined || /^(?:sha256:)?[0-9a-f]+$/.test(reference);
    if (isImage && !stages.has(reference.toLowerCase())) images.add(reference);
  };
  for (const declaration of dockerfile.getInitialARGs().flatMap((argument) => argument.getProperties())) {
    const name = declaration.getName();
    variables.set(name, buildArgs.get(name) ?? expand(declaration.getValue() ?? '', variables));
  }
  add(
    dockerfile
      .getDirectives()
      .find((directive) => directive.getName().toLowerCase() === 'syntax')
      ?.getValue(),
  );
  for (const from of dockerfile.getFROMs()) {
    add(from.getArguments()[0]?.getValue());
    stages.add(from.getBuildStage()?.toLowerCase() ?? '');
  }
  for (const instruction of dockerfile.getInstructions()) {
    const flags = /^(?:\s|\\|--\S+)*/.exec(instruction.getTextContent().replace(/^(?:COPY|RUN)|[^]*/i, ''))?.[0] ?? '';
    for (const [, source = ''] of flags.matchAll(/(?:--|,|=)from=([^\s,]+)/g)) {
      // A number is the index of a stage.
      if (!/^\d{1,4}$/.test(source)) add(source);
    }
  }
  return [...images];
}

/** `$NAME`, `${NAME}`, `${NAME:-default}` and `${NAME:+alternative}`, and quotes. */
function expand(word: string, variables: ReadonlyMap<string, string>): string {
  const expanded = word
    .slice(0, VALUE_LENGTH_MAX)
    .replace(/\$(?:(\w+)|\{(\w+)(?::?([-+])((?:[^{}]|\{\w+\})*))?\})/g, (...match) => {
      const [, bare, braced, operator, operand = ''] = match as (string | undefined)[];
      const value = variables.get(bare ?? braced ?? '') ?? '';
      if (operator === undefined) return value;
      if (operator === '-') return value || expand(operand, variables);
      return value && expand(operand, variables);
    });
  return expanded.replaceAll(/["']/g, '').slice(0, VALUE_LENGTH_MAX);
}
