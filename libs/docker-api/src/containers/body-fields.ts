import { DockerError } from '../docker-error.ts';
import { WideInteger } from '../wide-integer.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

/** Reads the fields of a request that is otherwise forwarded unchanged. Null and absent fields are empty. */
export class BodyFields {
  readonly json: JsonObject;
  private readonly path: string;

  constructor(value: unknown, path = '') {
    if (value !== undefined && value !== null && (typeof value !== 'object' || Array.isArray(value))) {
      throw new DockerError(400, `invalid request: ${path || 'the body'} must be an object`);
    }
    this.json = (value ?? {}) as JsonObject;
    this.path = path;
  }

  get keys(): readonly string[] {
    return Object.keys(this.json);
  }

  text(key: string): string {
    const value = this.json[key] ?? '';
    return typeof value === 'string' ? value : this.refuse(key, 'a string');
  }

  integer(key: string): number {
    const value = this.json[key] ?? 0;
    if (value instanceof WideInteger) return value.valueOf();
    return typeof value === 'number' && Number.isSafeInteger(value) ? value : this.refuse(key, 'an integer');
  }

  flag(key: string): boolean {
    const value = this.json[key] ?? false;
    return typeof value === 'boolean' ? value : this.refuse(key, 'true or false');
  }

  texts(key: string): readonly string[] {
    const items = this.list(key).map((item) => item ?? '');
    return items.every((item) => typeof item === 'string') ? items : this.refuse(key, 'a list of strings');
  }

  textMap(key: string): Readonly<Record<string, string>> {
    const map = this.object(key);
    return Object.fromEntries(map.keys.map((name) => [name, map.text(name)]));
  }

  object(key: string): BodyFields {
    return new BodyFields(this.json[key], this.pathOf(key));
  }

  objects(key: string): readonly BodyFields[] {
    return this.list(key).map((item, index) => new BodyFields(item, `${this.pathOf(key)}[${index}]`));
  }

  private list(key: string): readonly unknown[] {
    const value = this.json[key] ?? [];
    return Array.isArray(value) ? value : this.refuse(key, 'a list');
  }

  private pathOf(key: string): string {
    return this.path === '' ? key : `${this.path}.${key}`;
  }

  private refuse(key: string, expected: string): never {
    throw new DockerError(400, `invalid request: ${this.pathOf(key)} must be ${expected}`);
  }
}
