/**
 * Writes libs/contracts/src/generated from proto/: plain TypeScript types with the proto's comments, the tables that
 * the gRPC adapter needs to write and read them, and the descriptor. `--check` writes nothing and fails when
 * what is there is stale.
 *
 * Rules of the mapping (docs/internals/decisions/0002-contract-types-are-the-objects.md):
 * - a message whose one oneof is called `kind` and that has no other field becomes a union discriminated by `kind`;
 * - an enum value FOO_BAR_BAZ_QUX of enum FooBar becomes the string 'baz-qux'; UNSPECIFIED is never seen;
 * - message fields and `optional` scalars may be absent; other scalars, lists and maps are always there;
 * - 64-bit integers are numbers and must be safe; bytes are Uint8Array.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import protobuf from 'protobufjs';
import { emitShapes, getters } from './emit-shapes.ts';
import { emitTypes } from './emit-types.ts';
import { findStale, type GeneratedFiles, writeGenerated } from './generated-files.ts';
import { declarations } from './names.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const protoDir = path.join(root, 'proto');
const outDir = path.join(root, 'libs/contracts/src/generated');
// protobufjs brings the files of google.protobuf along.
const wellKnownDir = path.dirname(fileURLToPath(import.meta.resolve('protobufjs/package.json')));
const HEADER = '// Generated from proto/ by `npm run contracts`. Do not edit.\n\n';

function load(): { files: string[]; parsed: protobuf.Root } {
  const files = readdirSync(path.join(protoDir, 'skep/v1'))
    .filter((name) => name.endsWith('.proto'))
    .sort()
    .map((name) => `skep/v1/${name}`);
  const parsed = new protobuf.Root();
  parsed.resolvePath = (_origin, target) => path.join(target.startsWith('google/') ? wellKnownDir : protoDir, target);
  parsed.loadSync(files, { keepCase: false, alternateCommentMode: true, preferTrailingComment: false });
  parsed.resolveAll();
  return { files, parsed };
}

function generate(): GeneratedFiles {
  const { files, parsed } = load();
  const output = new Map<string, string>();
  const sources = files.map((file) => path.join(protoDir, file));
  for (const [name, text] of emitTypes(parsed, sources)) output.set(name, HEADER + text);
  output.set('shapes.ts', HEADER + emitShapes(parsed));
  output.set('descriptor.ts', `${HEADER}${emitDescriptor(parsed)}`);
  return output;
}

/** The messages and services alone: options and their definition only matter to this generator. */
function emitDescriptor(parsed: protobuf.Root): string {
  const nested = getters(declarations(parsed), (object) => withoutOptions(object.toJSON()));
  return (
    `/* oxlint-disable typescript/explicit-module-boundary-types -- a getter's type is its literal */\n\n` +
    `/** The contract in protobufjs' JSON form. */\n` +
    `export const descriptor = { nested: { skep: { nested: { v1: { nested: {\n${nested}} } } } } };\n`
  );
}

/** Those of options.proto. */
const OWN_OPTIONS = new Set(['(required)', '(served_as)']);

function withoutOptions(value: unknown): string {
  return JSON.stringify(value, (key, inner: unknown) => (OWN_OPTIONS.has(key) ? undefined : inner));
}

const output = generate();
if (process.argv.includes('--check')) {
  const stale = findStale(outDir, output);
  if (stale.length > 0) {
    console.error(
      `libs/contracts/src/generated is stale (${stale.join(', ')}): run \`npm run contracts\` and commit the result.`,
    );
    process.exit(1);
  }
  console.log(`libs/contracts/src/generated matches proto/ (${output.size} files).`);
} else {
  writeGenerated(outDir, output);
  console.log(`Wrote ${output.size} files to libs/contracts/src/generated.`);
}
