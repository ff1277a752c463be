import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { readIfPresent } from '@skep/adapter-state-dir';

/** A JSON type: a primitive, a list of one shape, or an object with at least these fields. `name?` may be missing. */
export type Shape = 'string' | 'number' | readonly [Shape] | { readonly [field: string]: Shape };

/**
 * What a worker saved in format 1. Undefined if the file is missing, has another format or is damaged: the worker can
 * start without any of these files.
 */
export async function readSavedState<Saved>(path: string, shape: Shape): Promise<Saved | undefined> {
  const text = await readIfPresent(path);
  let saved: unknown;
  try {
    saved = JSON.parse(text ?? '');
  } catch {
    return undefined;
  }
  return hasShape(saved, shape) && (saved as { readonly format?: unknown }).format === 1 ? (saved as Saved) : undefined;
}

/** Replaces the file atomically. With `flush`, a power failure leaves the old or the new contents. */
export async function writeSavedState(
  path: string,
  saved: { readonly format: 1 },
  { flush = false } = {},
): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(`${path}.new`, JSON.stringify(saved), { mode: 0o600, flush });
  await rename(`${path}.new`, path);
}

function hasShape(value: unknown, shape: Shape): boolean {
  if (typeof shape === 'string') return typeof value === shape;
  if (Array.isArray(shape)) return Array.isArray(value) && value.every((item) => hasShape(item, shape[0] as Shape));
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.entries(shape).every(([name, inner]) => {
    const field = (value as Record<string, unknown>)[name.replace(/\?$/, '')];
    return (field === undefined && name.endsWith('?')) || hasShape(field, inner);
  });
}
