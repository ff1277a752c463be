import { type Parsed, problem, value } from './parsed.ts';

const UNIT_STEPS = ['', 'k', 'm', 'g', 't', 'p'];
const NANO_CPUS_PER_CORE = 1_000_000_000;

/** "512m" to bytes. Units are powers of 1024 in upper or lower case, with or without "b" or "ib", as Docker has it. */
export function parseBytes(text: string): Parsed<number> {
  const found = /^(\d+(?:\.\d+)?)\s*([kmgtp]?)(?:i?b)?$/i.exec(text.trim());
  const bytes =
    found === null ? Number.NaN : Number(found[1]) * 1024 ** UNIT_STEPS.indexOf(found[2]?.toLowerCase() ?? '');
  const rounded = Math.floor(bytes);
  return Number.isSafeInteger(rounded) ? value(rounded) : problem('a size such as 64k, 512m or 2g');
}

/** "0.5" cores to billionths of a core. */
export function parseCpus(text: string): Parsed<number> {
  const found = /^(\d*)(?:\.(\d{0,9}))?$/.exec(text.trim());
  if (found === null || !/\d/.test(text)) return problem('a number of cores such as 0.5 or 2');
  const nanoCpus =
    Number(found[1] === '' ? 0 : found[1]) * NANO_CPUS_PER_CORE + Number((found[2] ?? '').padEnd(9, '0'));
  return Number.isSafeInteger(nanoCpus) ? value(nanoCpus) : problem('a number of cores such as 0.5 or 2');
}

/** Billionths of a core as a number of cores: 500000000 is "0.5". */
export function formatCpus(nanoCpus: number): string {
  return String(nanoCpus / NANO_CPUS_PER_CORE);
}
