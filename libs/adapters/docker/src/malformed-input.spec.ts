import { EngineError } from '@skep/ports';
import { checkParser, inChunks, malformedBytes, malformedJson } from '@skep/testing/malformed';
import { expect, it } from 'vitest';
import { parseEvent, readNetworkChanges } from './api/event-stream.ts';
import { demultiplexLog, splitTerminalLog } from './logs/log-frames.ts';
import { isSameImage } from './registry/same-image.ts';

const LINE = '2026-01-02T03:04:05.000000006Z a=b hello\n';
const FRAME = Buffer.concat([Buffer.from([1, 0, 0, 0, 0, 0, 0, LINE.length]), Buffer.from(LINE)]);
const ACTOR = { ID: 'c1', Attributes: { name: 'n', exitCode: '1' } };
const EVENTS = ['die', 'destroy'].map((Action) => ({ Type: 'network', Action, Actor: ACTOR, timeNano: 12 }));

it.each([
  ['framed', demultiplexLog, Buffer.concat([FRAME, FRAME])],
  ['terminal', splitTerminalLog, LINE + LINE],
])('reads or refuses any %s log', (_name, read, sample) =>
  checkParser(
    malformedBytes(sample),
    async (bytes) => {
      for await (const piece of read(inChunks(bytes), { details: true })) expect(piece.timestampMs).not.toBeNaN();
    },
    EngineError,
  ),
);

it('reads or skips any event', () =>
  checkParser(malformedJson(...EVENTS), async (line) => {
    const event = parseEvent(line)?.event;
    if (event !== undefined) expect(event.containerId).toBeTypeOf('string');
    for await (const { removed } of readNetworkChanges(inChunks(`${line}\n`))) {
      for (const name of removed) expect(name).toBeTypeOf('string');
    }
  }));

it('compares or refuses any index', () => {
  const platform = { os: 'linux', architecture: 'amd64' };
  return checkParser(
    malformedJson({ manifests: [{ digest: 'sha256:a', platform }] }),
    (text) => expect(isSameImage({ digest: 'one', text }, { digest: 'other', text: '{}' }, [platform])).toBe(false),
    SyntaxError,
  );
});
