import { volumeRemedy } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { progressDisplay } from './progress.ts';

describe('progress on a terminal', () => {
  it.each([1, 30])('shows a long reason in full, once, for %i waiting tasks', (count) => {
    const error = `volume "shop_db" is on node w1, which is down. ${volumeRemedy('shop_db', 'unreachable')}`;
    const slots = Array.from({ length: count }, (_, at) => ({ key: `${at}`, label: `${at}`, state: 'pending', error }));
    let text = '';
    const sink = { isTty: true, columns: 80, writeRaw: (data) => (text += data) };
    const progress = { kind: 'service', slots, settledCount: 0, desiredCount: count, surplusCount: 0 };
    progressDisplay(sink).show(progress);
    expect(text.replaceAll('\n', ' ').split(error)).toHaveLength(2);
    expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThan(80);
  });

  it('shows in full why an update is held', () => {
    const remark = `volume: volume "shop_db" is on node w1, which is paused. ${volumeRemedy('shop_db', 'reachable')}`;
    let text = '';
    const sink = { isTty: true, columns: 80, writeRaw: (data) => (text += data) };
    const progress = {
      kind: 'service',
      slots: [],
      settledCount: 0,
      desiredCount: 1,
      surplusCount: 0,
      wait: { cause: 'volume', text: remark },
    };
    progressDisplay(sink).show(progress);
    expect(text.replaceAll('\n', ' ')).toContain(remark);
  });
});
