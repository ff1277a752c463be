/**
 * Starts a released swarmctl that has no snapshot, from a V8 code cache. Node's own compile cache is taken before a
 * module runs, so it lacks the functions that V8 compiles on first call. This one is taken after a command.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import { exitWhenWritten } from '../cli/exit.ts';
import { callBundle } from './bundle-function.ts';
import { privateCacheDirectory } from './cache-directory.ts';
import { CodeCacheFile } from './code-cache-file.ts';

async function launch(filename: string): Promise<number> {
  const source = readFileSync(filename);
  const directory = privateCacheDirectory(process.env, process.geteuid?.());
  const file = directory === undefined ? undefined : new CodeCacheFile(directory, filename, source);
  const cache = file?.read();
  // The bundle is ASCII, and Latin-1 is the fastest way to decode that.
  const script = new Script(source.toString('latin1'), { filename, cachedData: cache?.code });
  const cached = script.cachedDataRejected === true ? undefined : cache?.commands;
  const { run, processTerminal } = callBundle(script.runInThisContext(), () => pathToFileURL(filename).href);

  const commands = new Set(cached);
  const exitCode = await run(process.argv.slice(2), processTerminal(), (command) => commands.add(command));
  if (commands.size !== cached?.length) file?.write({ commands: [...commands], code: script.createCachedData() });
  return exitCode;
}

void launch(path.join(import.meta.dirname, 'bundle.js')).then(exitWhenWritten);
