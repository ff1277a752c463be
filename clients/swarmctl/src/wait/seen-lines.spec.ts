import type { LogLine } from '@skep/contracts';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SeenLines } from './seen-lines.ts';

function aLine(taskId: string, timestampMs: number, text: string): LogLine {
  return { serviceId: 's', taskId, nodeId: 'n', timestampMs, stream: 'stdout', data: new TextEncoder().encode(text) };
}

describe('lines that were seen', () => {
  it('are told from new ones however often the logs are read, each time further', () => {
    const aStep = fc.record({ task: fc.constantFrom('a', 'b'), passedMs: fc.nat(2) });
    fc.assert(
      fc.property(fc.array(aStep, { maxLength: 40 }), fc.array(fc.nat(40), { maxLength: 5 }), (steps, readings) => {
        let nowMs = 1_000;
        const log = steps.map(({ task, passedMs }, index) => {
          nowMs += passedMs;
          return aLine(task, nowMs, `${index}`);
        });
        const seen = new SeenLines();
        const printed: LogLine[] = [];
        for (const length of [...readings, log.length]) {
          seen.restart();
          printed.push(...log.slice(0, length).filter((line) => seen.isNew(line)));
        }
        expect(printed.toSorted((a, b) => log.indexOf(a) - log.indexOf(b))).toEqual(log);
      }),
    );
  });
});
