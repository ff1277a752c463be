// Docker tells an absent field from an empty one: an empty entrypoint would erase the image's. What a spec leaves open
// is left out.

export function listOrAbsent<T>(list: readonly T[]): T[] | undefined {
  return list.length === 0 ? undefined : [...list];
}

export function textOrAbsent(text: string): string | undefined {
  return text === '' ? undefined : text;
}

export function mapOrAbsent<T>(map: Readonly<Record<string, T>>): Readonly<Record<string, T>> | undefined {
  return Object.keys(map).length === 0 ? undefined : map;
}

export function withoutAbsent(body: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(body).filter(([, value]) => value !== undefined));
}
