/** Says what a value asks for, as a phrase such as "privileged mode". Undefined or false if the value is harmless. */
type Finder<V> = (value: V) => string | false | undefined;

/** Who may set a value and who may see it. An empty rule lets operators set it, and viewers see it. */
export interface Rule<V> {
  /** It amounts to root on a node. Only an admin may set it, or change or enter what has it. */
  readonly root?: Finder<V>;
  /** Only an admin may set it. Operators can still change and enter what has it. */
  readonly admin?: Finder<V>;
  /** What a viewer sees instead. */
  readonly redact?: (value: V) => V;
  /** What messages must not quote of a redacted value, if not all of it. */
  readonly secrets?: (value: V) => readonly string[];
}

/** The rule of any field. */
export interface AnyRule extends Omit<Rule<never>, 'redact'> {
  readonly redact?: (value: never) => unknown;
}

/** Rules by paths in the body of Docker's "create container" request. `*` stands for any item or key. */
export type DockerRules = Readonly<Record<string, AnyRule>>;

/** A list's rule applies to each of its items, unless they are strings. */
type Subject<V> = V extends readonly (infer Item extends object)[] ? Item : V;

/** A field that holds a message needs a row for each field of that message. */
type Nested<V> = [V] extends [string | number | boolean | readonly unknown[]]
  ? unknown
  : string extends keyof V
    ? unknown
    : { readonly fields: Rows<V> };

type Row<V> = Rule<V> &
  Nested<V> & {
    /** The same setting of a container: paths that follow this row's rule, or rules for a value of another form. */
    readonly docker?: string | DockerRules;
  };

/** One row for each field of a message. A field without a row does not compile. */
export type Rows<Message> = { readonly [K in keyof Message]-?: Row<Subject<NonNullable<Message[K]>>> };

/** A row of any field. */
export interface AnyRow extends AnyRule {
  readonly fields?: Readonly<Record<string, AnyRow>>;
  readonly docker?: string | DockerRules;
}

/** Rows for fields that operators may set and viewers may see. */
export function open<const Name extends string>(...names: readonly Name[]): Readonly<Record<Name, object>> {
  return Object.fromEntries(names.map((name) => [name, {}])) as Record<Name, object>;
}

/** Finds any value that is not empty. */
export function whenSet(phrase: string): Finder<unknown> {
  return (value) => !isEmpty(value) && phrase;
}

export function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;
}

/** What the rules of one kind find in a message. */
export function findIn(row: AnyRow, kind: 'root' | 'admin', value: unknown): readonly string[] {
  if (value === undefined) return [];
  if (row.fields !== undefined && Array.isArray(value)) return value.flatMap((item) => findIn(row, kind, item));
  const nested = Object.entries(row.fields ?? {}).flatMap(([name, field]) => findIn(field, kind, fieldOf(value, name)));
  const own = row[kind]?.(value as never);
  return own ? [own, ...nested] : nested;
}

/** A message as a viewer sees it. `onHidden` gets each value that was redacted. */
export function redactIn<V>(row: AnyRow, value: V, onHidden?: (value: unknown) => void): V {
  if (value === undefined) return value;
  if (row.redact !== undefined) {
    onHidden?.(row.secrets?.(value as never) ?? value);
    return row.redact(value as never) as V;
  }
  if (row.fields === undefined) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => redactIn(row, item, onHidden)) as V;
  const fields = Object.entries(value as object).map(([name, field]: [string, unknown]) => [
    name,
    redactIn(row.fields?.[name] ?? {}, field, onHidden),
  ]);
  return Object.fromEntries(fields) as V;
}

function fieldOf(message: unknown, name: string): unknown {
  return (message as Readonly<Record<string, unknown>>)[name];
}
