import type { DocumentPath } from '../document-path.ts';
import { isList, type NormalService } from './stack-document.ts';
import type { Report } from './stack-report.ts';
import { EXTENSION_KEYS } from './extension-keys.ts';

/** The service with each extension under its plain key. */
export function withPlainKeys(service: NormalService, report: Report): NormalService {
  return EXTENSION_KEYS.reduce((changed, { key, extension, steps }) => {
    const rename = (value: unknown, path: DocumentPath): unknown => {
      if (typeof value !== 'object' || value === null) return value;
      if (isList(value)) return value.map((item, index) => rename(item, [...path, index]));
      const step = steps[path.length];
      const { [step ?? extension]: child, ...rest } = value as Readonly<Record<string, unknown>>;
      if (child === undefined) return value;
      if (step !== undefined) return { ...rest, [step]: rename(child, [...path, step]) };
      if (key in rest) {
        report.ignore([...path, extension], `${key} overrides it`);
        return rest;
      }
      report.move([...path, extension], [...path, key]);
      return { ...rest, [key]: child };
    };
    return rename(changed, []) as NormalService;
  }, service);
}
