import { type Parsed, problem, value } from './parsed.ts';
import type { Affinity, GenericResource } from '@skep/contracts';

const AFFINITY_EXPECTED =
  "weight=N with node=RULE or service=NAME[,domain=node.labels.NAME], such as 'weight=50,node=node.labels.disk == ssd'";

/** An affinity as flags give it. The rule for nodes may hold commas, so it comes last. */
export function parseAffinity(text: string): Parsed<Affinity> {
  const affinity = { weight: 0, node: '', service: '', domain: '' };
  let rest = text.trim();
  while (rest !== '') {
    const found = /^(weight|service|domain|node)\s*=(.*)$/is.exec(rest);
    if (found === null) return problem(AFFINITY_EXPECTED);
    const key = (found[1] ?? '').toLowerCase();
    const after = found[2] ?? '';
    const end = key === 'node' ? -1 : after.indexOf(',');
    const given = (end === -1 ? after : after.slice(0, end)).trim();
    rest = end === -1 ? '' : after.slice(end + 1).trim();
    if (key === 'weight') {
      if (!/^[+-]?\d+$/.test(given)) return problem(AFFINITY_EXPECTED);
      affinity.weight = Number(given);
    } else affinity[key as 'node' | 'service' | 'domain'] = given;
  }
  if (affinity.weight === 0 || (affinity.node === '') === (affinity.service === '')) return problem(AFFINITY_EXPECTED);
  return value(affinity);
}

/** As parseAffinity reads it. */
export function formatAffinity({ weight, node, service, domain }: Affinity): string {
  const to = node === '' ? `service=${service}${domain === '' ? '' : `,domain=${domain}`}` : `node=${node}`;
  return `weight=${weight},${to}`;
}

/** "gpu=2": so many of a generic resource. */
export function parseGenericResource(text: string): Parsed<GenericResource> {
  const found = /^([^=\s]+)=(\d+)$/.exec(text.trim());
  if (found === null) return problem('KIND=COUNT, such as gpu=2');
  return value({ kind: found[1] ?? '', count: Number(found[2]), values: [] });
}
