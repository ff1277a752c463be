import { expect, it } from 'vitest';
import { Table } from './table.ts';

it('shows medians and ratios, and leaves out what a system lacks', () => {
  const [skep, swarm] = [{ name: 'Skep' }, { name: 'Swarm' }];
  const table = new Table([skep, swarm]);
  for (const seconds of [90, 1.234, 1]) table.add('start', skep, seconds, 's');
  table.add('start', swarm, 12.34, 's');
  table.add('CPU', skep, 2, '%');
  expect(table.toString().split('\n')).toEqual([
    '',
    '|  | Skep | Swarm | Ratio to Swarm |',
    '|---|---|---|---|',
    '| start | 1.23 s | 12.3 s | 0.1 |',
    '| CPU | 2% |  |  |',
  ]);
});
