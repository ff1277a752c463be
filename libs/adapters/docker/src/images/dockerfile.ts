import { DockerfileParser } from 'dockerfile-ast';

/** No image reference is longer. */
const VALUE_LENGTH_MAX = 1_024;

/** A word of a Dockerfile that stands for an image. */
export interface ImageUse {
  /** With build arguments applied. It may be invalid. */
  readonly reference: string;
  /** The word's offsets in the text. */
  readonly start: number;
  readonly end: number;
}

interface Range {
  readonly start: { readonly line: number; readonly character: number };
}

/** The images that a Dockerfile names: in FROM, COPY --from, RUN --mount and the syntax directive. */
export function imageUsesOf(text: string, buildArgs: ReadonlyMap<string, string>): readonly ImageUse[] {
  const dockerfile = DockerfileParser.parse(text);
  const variables = new Map<string, string>();
  const stages = new Set(['scratch']);
  const lineStarts = [0, ...[...text.matchAll(/\r\n?|\n/g)].map((match) => match.index + match[0].length)];
  const uses: ImageUse[] = [];
  const add = (word: string, range: Range, offset = 0): void => {
    const reference = expand(word, variables);
    const start = (lineStarts[range.start.line] ?? 0) + range.start.character + offset;
    if (!stages.has(reference.toLowerCase())) uses.push({ reference, start, end: start + word.length });
  };
  for (const declaration of dockerfile.getInitialARGs().flatMap((argument) => argument.getProperties())) {
    const name = declaration.getName();
    variables.set(name, buildArgs.get(name) ?? expand(declaration.getValue() ?? '', variables));
  }
  const syntax = dockerfile.getDirectives().find((directive) => directive.getName().toLowerCase() === 'syntax');
  if (syntax !== undefined) add(syntax.getValue(), syntax.getValueRange());
  for (const from of dockerfile.getFROMs()) {
    const [image] = from.getArguments();
    if (image !== undefined) add(image.getValue(), image.getRange());
    stages.add(from.getBuildStage()?.toLowerCase() ?? '');
  }
  for (const instruction of dockerfile.getInstructions()) {
    const flags = /^(?:COPY|RUN)(?:\s|\\|--\S+)*/i.exec(instruction.getTextContent())?.[0] ?? '';
    for (const { 0: source, index } of flags.matchAll(/(?<=(?:--|,|=)from=)[^\s,]+/g)) {
      // A number is the index of a stage.
      if (!/^\d{1,4}$/.test(source)) add(source, instruction.getRange(), index);
    }
  }
  return uses;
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
