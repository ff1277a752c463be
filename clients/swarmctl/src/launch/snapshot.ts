/**
 * The script of `node --build-snapshot`: it rehearses the everyday commands, and Node.js then saves the heap. A process
 * that starts from that snapshot gets the arguments of one that starts launcher.ts.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString, startupSnapshot } from 'node:v8';
import { exitWhenWritten } from '../cli/exit.ts';
import { callBundle } from './bundle-function.ts';

/** What the start script sets if the user has not. Programs that swarmctl starts must not inherit it. */
const OWN_TUNABLES = 'glibc.malloc.hugetlb=1';

const bundleFile = (): string => path.resolve(process.argv[1] ?? '', '../bundle.js');
// A snapshot cannot contain a Script of node:vm. Calling eval indirectly gives the bundle no access to this scope.
const compiled: unknown = (0, eval)(`${readFileSync(bundleFile(), 'latin1')}//# sourceURL=bundle.js`);
const { rehearse, run, processTerminal } = callBundle(compiled, () => pathToFileURL(bundleFile()).href);

// The codecs are made with "new Function", and most of them are not called here.
setFlagsFromString('--no-lazy-eval');
void rehearse().then(() => setFlagsFromString('--lazy-eval'));

startupSnapshot.setDeserializeMainFunction(() => {
  if (process.env['GLIBC_TUNABLES'] === OWN_TUNABLES) delete process.env['GLIBC_TUNABLES'];
  void run(process.argv.slice(2), processTerminal()).then(exitWhenWritten);
});
