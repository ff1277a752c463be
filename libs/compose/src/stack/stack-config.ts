/** A Compose file as plain data. */
export type ComposeModel = Readonly<Record<string, unknown>>;

/** The model as a file must spell it: dollar signs in values are doubled, so that they are not interpolated again. */
export function escapeModel(model: object): ComposeModel {
  return Object.fromEntries(Object.entries(model).map(([key, value]) => [key, escapeValue(value)]));
}

function escapeValue(value: unknown): unknown {
  if (typeof value === 'string') return value.replaceAll('$', () => '$$');
  if (Array.isArray(value)) return value.map(escapeValue);
  return typeof value === 'object' && value !== null ? escapeModel(value) : value;
}
