import { parseDuration } from './duration.ts';
import { type Parsed, problem, value } from './parsed.ts';
import type { NodeDownPolicy, ServiceSpec } from '@skep/contracts';
import { formatDuration, resolveNodeDownPolicy } from '@skep/objects';

const NODE_DOWN_EXPECTED = 'replace-at-once, never, or replace-after with a duration, such as "replace-after 5m"';

/** Parses a service's node-down policy. */
export function parseNodeDown(text: string): Parsed<NodeDownPolicy> {
  if (text === 'replace-at-once') return value({ action: 'replace' });
  if (text === 'never') return value({ action: 'keep' });
  const delay = /^replace-after (\S+)$/.exec(text)?.[1];
  const parsed = delay === undefined ? undefined : parseDuration(delay);
  return parsed?.kind === 'value' ? value({ action: 'replace', delayMs: parsed.value }) : problem(NODE_DOWN_EXPECTED);
}

/** As parseNodeDown reads it. */
export function formatNodeDown(spec: ServiceSpec): string {
  const { action, delayMs } = resolveNodeDownPolicy(spec);
  if (action === 'keep') return 'never';
  return delayMs === 0 ? 'replace-at-once' : `replace-after ${formatDuration(delayMs)}`;
}
