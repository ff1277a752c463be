import type * as Bundle from './bundle.ts';

/** tools/package wraps the bundle in this function. */
type BundleFunction = (require: (name: string) => unknown, importMeta: { readonly url: string }) => typeof Bundle;

/** Slow to load, and imported by modules that seldom use them. A snapshot cannot contain the first two at all. */
const LOADED_ON_USE = ['node:http', 'node:http2', 'node:tls', 'node:child_process', 'node:crypto', 'node:zlib'];

/** Runs the bundle's top level. `url` is asked each time, because a snapshot may be moved with its release. */
export function callBundle(compiled: unknown, url: () => string): typeof Bundle {
  return (compiled as BundleFunction)(requireBuiltin, {
    get url() {
      return url();
    },
  });
}

function requireBuiltin(name: string): unknown {
  const load = (): object => process.getBuiltinModule(name) as object;
  if (!LOADED_ON_USE.includes(name)) return load();
  return new Proxy(
    {},
    {
      get: (_, key) => Reflect.get(load(), key) as unknown,
      ownKeys: () => Object.keys(load()),
      getOwnPropertyDescriptor: () => ({ enumerable: true, configurable: true }),
    },
  );
}
