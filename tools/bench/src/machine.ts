import { cpus, release } from 'node:os';
import { CURRENT_RELEASE, mustRunCommand } from '@skep/testing';
import { median } from './latency.ts';

const ROUNDS = 21;

/** What the figures of a run depend on. */
export async function describeMachine(): Promise<void> {
  const node = `${CURRENT_RELEASE}/bin/node`;
  const timesMs: number[] = [];
  while (timesMs.length < ROUNDS) {
    const startedAtMs = performance.now();
    await mustRunCommand([node, '-e', '0']);
    timesMs.push(performance.now() - startedAtMs);
  }
  const versionOf = async (program: string): Promise<string | undefined> =>
    /\d+(\.\d+)+/.exec(await mustRunCommand([program, '--version']))?.[0];
  const versions = await Promise.all([node, 'dockerd', 'docker'].map(versionOf));
  const processor = `${cpus().length} × ${cpus()[0]?.model}`;
  console.log(`
| Processor | Linux | Node.js | Docker Engine | Docker CLI | \`node -e 0\` |
|---|---|---|---|---|---|
| ${processor} | ${release()} | ${versions.join(' | ')} | ${median(timesMs).toFixed(0)} ms |`);
}
