import type { FileObject } from '@skep/deploy/control';
import { describeAge } from '../formatting/age.ts';
import { renderPairs } from '../formatting/table.ts';

/** A human-readable description of a secret or config, including a config's content if it is text. */
export function describeFile({ id, meta, spec }: FileObject, services: readonly string[], nowMs: number): string {
  const { name, labels } = spec.annotations;
  const pairs = renderPairs([
    ['ID', id],
    ['Name', name],
    [
      'Labels',
      Object.entries(labels)
        .map(([label, value]) => `${label}=${value}`)
        .join(', '),
    ],
    ['Services', services.join(', ')],
    ['Created', describeAge(meta.createdAtMs, nowMs)],
    ['Updated', describeAge(meta.updatedAtMs, nowMs)],
  ]);
  if (spec.data === '') return pairs;
  const data = Buffer.from(spec.data, 'base64');
  const text = data.toString('utf8');
  const isText = !text.includes('\0') && Buffer.from(text).equals(data);
  return `${pairs}\n${isText ? text.replace(/\n?$/, '\n') : `(${data.length} bytes of binary data)\n`}`;
}
