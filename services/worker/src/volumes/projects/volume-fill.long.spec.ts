import { describe, expect, it } from 'vitest';
import { aVolume, V1, V2, V3 } from '../../../testing/shell-volume.ts';

describe.runIf(process.platform === 'linux')('a fill that is interrupted after any command', () => {
  it.each([
    ['is done again', V1, V2],
    ['is rolled back', V1, V1],
    ['gives way to the next release', V1, V3],
    ['as the first one, gives way to the next release', undefined, V3],
    ['as the first one, leaves nothing for a task without files', undefined, undefined],
  ])('%s', async (_, first, next) => {
    const start = aVolume();
    if (first) await start.deploy(first);
    // A copy of the volume for each point at which the fill could end.
    const cuts = [];
    const cut = (script) => {
      const copy = aVolume();
      copy.run(`cp -a ${start.path}/. .\n${script}`);
      cuts.push(copy);
    };
    const onScript = (script) => {
      const lines = script.split('\n');
      if (script.includes('.skep-files.next')) cut('');
      if (!script.includes('mv -f -t')) return;
      for (const [at, line] of lines.entries()) if (!line.endsWith('|')) cut(lines.slice(0, at + 1).join('\n'));
    };
    await start.deploy(V2, { onScript });
    expect(cuts.length).toBeGreaterThan(8);
    for (const volume of cuts) expect([await volume.deploy(next), volume.read()]).toEqual([[], next ?? {}]);
    expect([await cuts.at(-1).deploy(V3), cuts.at(-1).read()]).toEqual([[], V3]);
  });
});
