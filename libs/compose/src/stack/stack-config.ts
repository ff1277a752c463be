import { readFileMode } from '../values/file-mode.ts';
import { present } from '../values/parsed.ts';
import type { MountDocument, NormalService } from './stack-document.ts';

/** A Compose file as plain data. */
export type ComposeModel = Readonly<Record<string, unknown>>;

/** A service as the model shows it. Compose accepts a tmpfs mode only as a number. */
export function toModelService(service: NormalService): NormalService {
  return { ...service, ...present('volumes', service.volumes?.map(withNumericMode)) };
}

function withNumericMode(mount: MountDocument): MountDocument {
  const bits = readFileMode(String(mount.tmpfs?.mode), 8)?.bits;
  // An unusual mode stays octal text if its decimal digits would be read as another mode.
  if (bits === undefined || readFileMode(String(bits), 10)?.bits !== bits) return mount;
  return { ...mount, tmpfs: { ...mount.tmpfs, mode: bits } };
}

/** The model as a file must spell it: dollar signs in values are doubled, so that they are not interpolated again. */
export function escapeModel(model: object): ComposeModel {
  return Object.fromEntries(Object.entries(model).map(([key, value]) => [key, escapeValue(value)]));
}

function escapeValue(value: unknown): unknown {
  if (typeof value === 'string') return value.replaceAll('$', () => '$$');
  if (Array.isArray(value)) return value.map(escapeValue);
  return typeof value === 'object' && value !== null ? escapeModel(value) : value;
}
