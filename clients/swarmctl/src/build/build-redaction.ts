// Keeps build secrets out of a context, from which `COPY . .` would put them into the image.
import { lstatSync, readFileSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { StackBuild } from '@skep/compose';
import type { Folder } from './build-context.ts';
import { SECRET_BYTES_MAX } from './build-secrets.ts';

const ENV_FILE = /(^|\/)(\.env[^/]*|[^/]*\.env)$/;
const EXAMPLE_FILE = /(^|[./_-])(example|sample|template|dist)(\.env)?$/;
/** A quoted value can have several lines. */
const ASSIGNMENT =
  /^\uFEFF?[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:][ \t]*((?:"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*')?.*)/gm;
/** A shorter value, such as "postgres", can be in a file by chance. */
const VALUE_LENGTH_MIN = 10;

export interface Redaction {
  /** All builds of the stack, because one's context can hold another's secret. */
  readonly builds: readonly Pick<StackBuild, 'secrets' | 'ssh'>[];
  /** Files of variables, whatever their names. */
  readonly envFiles: readonly string[];
  /** May be called again with the same text. */
  readonly warn: (text: string) => void;
}

/** Leaves out the files of secrets and keys, and the lines of env files that set a secret's variable, and warns. */
export async function withoutSecrets(folder: Folder, redaction: Redaction): Promise<Folder> {
  const { builds, envFiles, warn } = redaction;
  const sources = builds.flatMap(({ secrets, ssh }) => [...secrets.map(({ source }) => source), ...ssh]);
  if (sources.length === 0) return folder;
  const paths = sources.flatMap((one) => ('path' in one ? one.path : []));
  const files = await resolveLinks(paths);
  const variables = sources.flatMap((one) => ('variable' in one ? one.variable : []));
  const values = [...files.map(readSmallFile), ...sources.map((one) => ('text' in one ? one.text : ''))]
    .map((value) => value.trim())
    .filter(({ length }) => length >= VALUE_LENGTH_MIN);
  const root = await realpath(folder.context);
  const named = folder.entries.filter((entry) => ENV_FILE.test(entry) && !EXAMPLE_FILE.test(entry));
  // An ignored .env can be a link to a file that is not ignored.
  const withVariables = await resolveLinks([...envFiles, ...['.env', ...named].map((entry) => path.join(root, entry))]);
  const withheld = new Set<string>();
  const replaced = new Map<string, string>();
  for (const entry of folder.entries) {
    const file = path.join(root, entry);
    const report = (subject: string, isSent: boolean): void => {
      const outcome = isSent ? 'can be copied into the image' : 'is left out of the context';
      warn(`${subject} ${file} ${outcome}. List the file in .dockerignore.`);
    };
    if (files.includes(file)) {
      report('the secret file', false);
      withheld.add(entry);
    } else if (values.length > 0 || withVariables.includes(file)) {
      // The connection's keepalive needs the event loop.
      await setImmediate();
      const text = readSmallFile(file);
      const rest = withVariables.includes(file) ? withoutVariables(text, variables) : text;
      if (rest !== text) {
        report('the build secret in', false);
        replaced.set(entry, rest);
      }
      if (values.some((value) => rest.includes(value))) report('the value of a build secret in', true);
    }
  }
  return { context: folder.context, entries: folder.entries.filter((entry) => !withheld.has(entry)), replaced };
}

function withoutVariables(text: string, names: readonly string[]): string {
  return text.replaceAll(ASSIGNMENT, (line, name: string, value: string) =>
    value && names.includes(name) ? '' : line,
  );
}

function resolveLinks(files: readonly string[]): Promise<readonly string[]> {
  return Promise.all(files.map((file) => realpath(file).catch(() => file)));
}

/** Empty for anything but a small, regular file. Synchronous calls are much faster for thousands of files. */
function readSmallFile(file: string): string {
  try {
    const stats = lstatSync(file);
    return stats.isFile() && stats.size <= SECRET_BYTES_MAX ? readFileSync(file, 'utf8') : '';
  } catch {
    // The build reports an unreadable file, if it needs it.
    return '';
  }
}
