import type { DocumentPath } from '../document-path.ts';
import type { Pairs } from '../service-document.ts';
import { isList, type Texts } from './stack-document.ts';
import type { Report } from './stack-report.ts';
import type { Hosts } from './build-document.ts';

/** Names with their values. A name without a value has null. */
export function toEntries(pairs: Pairs | undefined, at: DocumentPath, report: Report): [string, string | null][] {
  const entries = isList(pairs)
    ? pairs.map((line, index) => {
        const equals = line.indexOf('=');
        const name = equals < 0 ? line : line.slice(0, equals);
        return { name, text: equals < 0 ? null : line.slice(equals + 1), path: [...at, index] };
      })
    : Object.entries(pairs ?? {}).map(([name, text]) => ({ name, text, path: [...at, name] }));
  return entries.flatMap(({ name, text, path }): [string, string | null][] => {
    if (/^[^\s=]+$/.test(name)) return [[name, text]];
    report.ignore(path, 'A name cannot be empty or contain whitespace or "=". Write NAME=VALUE');
    return [];
  });
}

export function toTexts(pairs: Pairs | undefined, at: DocumentPath, report: Report): Texts {
  return Object.fromEntries(toEntries(pairs, at, report).map(([name, text]) => [name, text ?? '']));
}

/** A list of HOST=IP. */
export function toHostLines(hosts: Hosts): readonly string[] {
  if (isList(hosts)) return hosts.map((line) => line.trim().replace(/\s*[:=]\s*/, '='));
  return Object.entries(hosts).flatMap(([name, addresses]) => [addresses].flat().map((ip) => `${name}=${ip}`));
}
