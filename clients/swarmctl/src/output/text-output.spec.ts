import { describe, expect, it } from 'vitest';
import { escapingSink } from '../cli/terminal.ts';
import { describeAge, describeSpan } from './formatting/age.ts';
import { progressDisplay } from './progress/progress.ts';
import { renderPairs, renderTable } from './formatting/table.ts';

describe('tables', () => {
  it('line columns up, three blanks apart and ten wide at least', () => {
    const rows = [
      ['a-long-identifier', 'x', 'last cell'],
      ['b', '', ''],
    ];
    expect(renderTable(['ID', 'N', 'LAST'], rows).split('\n')).toEqual([
      'ID                  N         LAST',
      'a-long-identifier   x         last cell',
      'b',
      '',
    ]);
  });

  it('leave pairs without a value out', () => {
    expect(
      renderPairs([
        ['ID', 'x'],
        ['Labels', ''],
        ['Hostname', 'web'],
      ]),
    ).toBe('ID:       x\nHostname: web\n');
  });
});

describe('spans of time', () => {
  it.each([
    [400, 'Less than a second'],
    [1_500, '1 second'],
    [59_000, '59 seconds'],
    [61_000, 'About a minute'],
    [600_000, '10 minutes'],
    [3_600_000, 'About an hour'],
    [5 * 3_600_000, '5 hours'],
    [3 * 86_400_000, '3 days'],
    [21 * 86_400_000, '3 weeks'],
    [100 * 86_400_000, '3 months'],
    [800 * 86_400_000, '2 years'],
    [-5, 'Less than a second'],
  ])('%j ms: %s', (spanMs, text) => {
    expect(describeSpan(spanMs)).toBe(text);
  });

  it('are told as ages', () => {
    expect(describeAge(0, 61_000)).toBe('about a minute ago');
    expect([describeAge(5_000, 0), describeAge(61_000, 0)]).toEqual(['less than a second ago', 'at a future date']);
  });
});

describe('progress', () => {
  const progress = (state: 'preparing' | 'running', error = '') => ({
    slots: [{ key: '1', label: '1/1', state, error, isSettled: state === 'running' }],
    settledCount: state === 'running' ? 1 : 0,
    desiredCount: 1,
    surplusCount: 0,
    kind: 'service' as const,
  });

  function shown(options: { isTty: boolean }): string {
    let text = '';
    const sink = escapingSink({ writeRaw: (chunk) => void (text += String(chunk)), isTty: options.isTty, columns: 80 });
    const display = progressDisplay(sink);
    for (const step of [
      progress('preparing'),
      progress('preparing'),
      progress('preparing', 'no such image'),
      progress('running'),
    ]) {
      display.show(step);
    }
    display.note('copied');
    display.status('done');
    return text;
  }

  it('is a line for each change when nobody can see lines change', () => {
    expect(shown({ isTty: false }).split('\n')).toEqual([
      '1/1: preparing',
      'overall progress: 0 out of 1 tasks',
      '1/1: preparing (no such image)',
      '1/1: running',
      'overall progress: 1 out of 1 tasks',
      'copied',
      'done',
      '',
    ]);
  });

  it('overwrites its lines on a terminal, only when they change, and keeps them below a note', () => {
    expect(shown({ isTty: true }).split('\u001b[2A\r\u001b[J')).toEqual([
      'overall progress: 0 out of 1 tasks\n1/1: preparing  [==================>           ]\n',
      'overall progress: 0 out of 1 tasks\n1/1: no such image\n',
      'overall progress: 1 out of 1 tasks\n1/1: running    [=============================>]\n',
      'copied\noverall progress: 1 out of 1 tasks\n1/1: running    [=============================>]\ndone\n',
    ]);
  });
});
