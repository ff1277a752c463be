import { assertNever, evictOldest } from '@skep/base';
import type { ContainerSpec, NodeDescription, Task } from '@skep/contracts';
import { type ParsedTemplate, parseTemplate, type TemplateExpression, type TemplatePart } from './template-syntax.ts';

/** What a template may ask about the task it is for. Names are those of Docker Swarm. */
export interface TemplateContext {
  readonly service: {
    readonly id: string;
    readonly name: string;
    /** Undefined for a label that the service does not have. */
    readonly label: (name: string) => string | undefined;
  };
  readonly node: {
    readonly id: string;
    readonly hostname: string;
    readonly os: string;
    readonly architecture: string;
  };
  /** `slot` is the node's id for a task of a global service. */
  readonly task: { readonly id: string; readonly name: string; readonly slot: string };
  /** What else secrets and configs may ask. Absent: the template is none of them. */
  readonly container?: TemplateContainer;
}

/** The container as its own secrets and configs see it. Undefined for what it does not have. */
export interface TemplateContainer {
  /** The value of a variable. */
  readonly env: (name: string) => string | undefined;
  /** What a file of its own holds, by the target that the service gives it, or by its path. */
  readonly secret: (target: string) => string | undefined;
  readonly config: (target: string) => string | undefined;
}

/** Where a template is used. Secrets and configs may use more functions than the rest of a service spec. */
export type TemplateScope = 'spec' | 'file';

/** A template asks for what is not there. Terminal: it will not be there the next time. */
export class TemplateError extends Error {
  override readonly name = 'TemplateError';
}

const FIELDS: ReadonlyMap<string, (context: TemplateContext) => string> = new Map([
  ['.Service.ID', ({ service }) => service.id],
  ['.Service.Name', ({ service }) => service.name],
  ['.Node.ID', ({ node }) => node.id],
  ['.Node.Hostname', ({ node }) => node.hostname],
  ['.Node.Platform.OS', ({ node }) => node.os],
  ['.Node.Platform.Architecture', ({ node }) => node.architecture],
  ['.Task.ID', ({ task }) => task.id],
  ['.Task.Name', ({ task }) => task.name],
  ['.Task.Slot', ({ task }) => task.slot],
]);

/** The result of a `join` as the separator of another would double the text at each level. */
const SEPARATOR_LENGTH_MAX = 256;
/** Of one expanded template. Linux allows no more than the first for an environment variable. */
const EXPANDED_LENGTH_MAX = { spec: 128 * 1024, file: 16 * 1024 * 1024 } as const;

const PARSED = new Map<string, ParsedTemplate>();
const CACHED_COUNT_MAX = 1_000;
const CACHED_LENGTH_MAX = 256;

type Value = string | boolean;

interface TemplateFunction {
  /** How many values it takes. */
  readonly least: number;
  readonly most: number;
  readonly apply: (values: readonly Value[], context: TemplateContext) => Value;
}

/** Docker Swarm's `join`, whose first value stands between the others, and what Go has for conditions. */
const FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map<string, TemplateFunction>([
  [
    'join',
    { least: 1, most: Infinity, apply: ([separator, ...values], context) => join(values, String(separator), context) },
  ],
  ['eq', { least: 2, most: Infinity, apply: ([first, ...others]) => others.some((other) => other === first) }],
  ['ne', { least: 2, most: 2, apply: ([first, second]) => first !== second }],
  ['not', { least: 1, most: 1, apply: ([value = '']) => !holds(value) }],
  [
    'and',
    { least: 1, most: Infinity, apply: (values) => values.find((value) => !holds(value)) ?? values.at(-1) ?? '' },
  ],
  ['or', { least: 1, most: Infinity, apply: (values) => values.find(holds) ?? values.at(-1) ?? '' }],
]);

const FILE_FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map<string, TemplateFunction>([
  ...FUNCTIONS,
  // As in Docker, a variable that is not set is empty, and a file that is not there is a mistake.
  ['env', { least: 1, most: 1, apply: ([name], { container }) => container?.env(String(name)) ?? '' }],
  ['secret', { least: 1, most: 1, apply: ([target], { container }) => mustHave('secret', target, container?.secret) }],
  ['config', { least: 1, most: 1, apply: ([target], { container }) => mustHave('config', target, container?.config) }],
]);

const VOCABULARIES = {
  spec: { fields: FIELDS, functions: FUNCTIONS },
  file: { fields: FIELDS, functions: FILE_FUNCTIONS },
} as const satisfies Record<TemplateScope, unknown>;

/** Describes a valid template, for error messages. */
export const TEMPLATE_EXPECTED =
  `a template with the placeholders ${[...FIELDS.keys()].map((field) => `{{${field}}}`).join(', ')}, ` +
  `{{index .Service.Labels "NAME"}}, the functions ${[...FUNCTIONS.keys()].join(', ')} (in secrets and configs also ` +
  'env, secret and config), {{if}}, {{else}} and {{end}}, or {{"{{"}} for literal braces';

/** What templates may ask about a task. */
export function templateContextOf(
  task: Task,
  taskName: string,
  node: Pick<NodeDescription, 'hostname' | 'platform'>,
): TemplateContext {
  const labels = new Map(Object.entries(task.serviceLabels?.items ?? {}));
  return {
    service: { id: task.serviceId, name: task.serviceName, label: (name) => labels.get(name) },
    node: { id: task.nodeId, hostname: node.hostname, ...node.platform },
    task: { id: task.id, name: taskName, slot: task.slot === 0 ? task.nodeId : String(task.slot) },
  };
}

export function isTemplate(text: string): boolean {
  return text.includes('{{');
}

/** The first placeholder that means nothing, as it was written; undefined when the whole text can be filled in. */
export function findTemplateProblem(text: string, place: TemplateScope = 'spec'): string | undefined {
  if (!isTemplate(text)) return undefined;
  const parsed = parseTemplate(text, VOCABULARIES[place]);
  return 'problem' in parsed ? parsed.problem : undefined;
}

/**
 * The text with its placeholders filled in. One in which a placeholder means nothing stays as it is: validation has
 * refused it. Throws TemplateError when it asks for what is not there, or exceeds a limit.
 */
export function expandTemplate(text: string, context: TemplateContext): string {
  if (!isTemplate(text)) return text;
  const parsed = scopeOf(context) === 'spec' ? parseOnce(text) : parseTemplate(text, VOCABULARIES.file);
  return 'problem' in parsed ? text : fillIn(parsed.parts, context);
}

/** As expandTemplate, but undefined where that throws. The worker rejects the task with that error. */
export function maybeExpandTemplate(text: string, context: TemplateContext): string | undefined {
  try {
    return expandTemplate(text, context);
  } catch (error) {
    if (error instanceof TemplateError) return undefined;
    throw error;
  }
}

/** The start that a template has for every task of a service, on every node. `isExact` if nothing can follow it. */
export function fixedStartOf(
  text: string,
  service: TemplateContext['service'],
): { readonly start: string; readonly isExact: boolean } {
  const parsed = isTemplate(text) ? parseTemplate(text, VOCABULARIES.spec) : undefined;
  if (parsed === undefined || 'problem' in parsed) return { start: text, isExact: true };
  const unknown = (): never => {
    throw new TemplateError('The value depends on the task or its node.');
  };
  const context = Object.defineProperties({ service }, { node: { get: unknown }, task: { get: unknown } });
  let start = '';
  try {
    for (const part of parsed.parts) start = fillIn([{ kind: 'text', text: start }, part], context as TemplateContext);
    return { start, isExact: true };
  } catch (error) {
    if (error instanceof TemplateError) return { start, isExact: false };
    throw error;
  }
}

/** Whether the container's templates may ask for labels of the service; what its files hold is not known here. */
export function mayAskForLabels({ hostname, env, mounts, files }: ContainerSpec): boolean {
  const texts = mounts.flatMap(({ source, target, volume }) => [
    source,
    target,
    ...Object.values(volume?.labels ?? {}),
    ...Object.values(volume?.driverOptions ?? {}),
  ]);
  return files !== undefined || [hostname, ...env, ...texts].some((text) => text.includes('.Service.Labels'));
}

/** Managers expand the same few templates for every task. */
function parseOnce(text: string): ParsedTemplate {
  const parsed = PARSED.get(text) ?? parseTemplate(text, VOCABULARIES.spec);
  if (text.length <= CACHED_LENGTH_MAX && !PARSED.has(text)) evictOldest(PARSED.set(text, parsed), CACHED_COUNT_MAX);
  return parsed;
}

function fillIn(parts: readonly TemplatePart[], context: TemplateContext): string {
  const texts = parts.map((part) => {
    switch (part.kind) {
      case 'text':
        return part.text;
      case 'value':
        return String(evaluate(part.value, context));
      case 'choice':
        return fillIn(holds(evaluate(part.condition, context)) ? part.then : part.otherwise, context);
      default:
        return assertNever(part, 'part of a template');
    }
  });
  return join(texts, '', context);
}

function join(values: readonly Value[], separator: string, context: TemplateContext): string {
  if (separator.length > SEPARATOR_LENGTH_MAX) {
    throw new TemplateError(
      `A template joins with a separator of over ${SEPARATOR_LENGTH_MAX} characters. Shorten it.`,
    );
  }
  const lengthMax = EXPANDED_LENGTH_MAX[scopeOf(context)];
  const length = values.reduce((sum: number, value) => sum + String(value).length + separator.length, 0);
  if (length > lengthMax) throw new TemplateError(`A template expands to over ${lengthMax} characters. Shorten it.`);
  return values.join(separator);
}

function scopeOf({ container }: TemplateContext): TemplateScope {
  return container === undefined ? 'spec' : 'file';
}

function evaluate(expression: TemplateExpression, context: TemplateContext): Value {
  switch (expression.kind) {
    case 'text':
      return expression.text;
    case 'field':
      return FIELDS.get(expression.name)?.(context) ?? '';
    case 'label': {
      const name = String(evaluate(expression.name, context));
      const label = context.service.label(name);
      if (label !== undefined || !expression.isRequired) return label ?? '';
      throw new TemplateError(
        `A template refers to the label "${name}", which service ${context.service.name} does not have.`,
      );
    }
    case 'call': {
      const values = expression.values.map((value) => evaluate(value, context));
      return FILE_FUNCTIONS.get(expression.name)?.apply(values, context) ?? '';
    }
    default:
      return assertNever(expression, 'template expression');
  }
}

/** As Go has it: what is empty does not hold. */
function holds(value: Value): boolean {
  return value !== '' && value !== false;
}

function mustHave(
  kind: 'secret' | 'config',
  target: Value | undefined,
  read: ((target: string) => string | undefined) | undefined,
): string {
  const content = read?.(String(target));
  if (content !== undefined) return content;
  throw new TemplateError(`A template refers to the ${kind} "${target}", which its service does not have.`);
}

/** A context whose every value is a plain word, to see whether what a template gives can be what it should be. */
export const SAMPLE_TEMPLATE_CONTEXT: TemplateContext = {
  service: { id: 'x', name: 'x', label: () => 'x' },
  node: { id: 'x', hostname: 'x', os: 'x', architecture: 'x' },
  task: { id: 'x', name: 'x', slot: '1' },
};
