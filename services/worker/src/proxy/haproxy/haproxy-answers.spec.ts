import { CommandError } from '@skep/ports';
import { expect, it } from 'vitest';
import { parseProcesses } from './haproxy-master.ts';
import { findHaproxyProblem } from './haproxy-version.ts';

it.each([
  ['HA-Proxy version 2.2.9-2+deb11u6 2023/12/23', 'haproxy 2.2.9 is too old'],
  ['HAProxy version 2.4.9 2021/11/24', 'haproxy 2.4.9 is too old'],
  ['HAProxy version 2.4.14-1ubuntu1 2022/02/28', undefined],
  ['HAProxy version 3.0.11-1+deb13u4 2026/10/15', undefined],
  [new CommandError('not-found', 'no such program'), 'haproxy is not installed'],
])('judges the version %s', async (answer, problem) => {
  const run = () => (answer instanceof Error ? Promise.reject(answer) : Promise.resolve({ code: 0, stdout: answer }));
  expect(await findHaproxyProblem({ run }, new AbortController().signal)).toBe(problem);
});

it.each([
  `#<PID>          <type>          <relative PID>  <reloads>       <uptime>        <version>
10              master          0               3               0d00h00m07s     2.4.24
# workers
14              worker          1               0               0d00h00m01s     2.4.24
# old workers
12              worker          [was: 1]        1               0d00h00m04s     2.4.24
`,
  `#<PID>          <type>          <reloads>       <uptime>        <version>
10              master          3 [failed: 0]   0d00h00m07s     2.6.12
# workers
14              worker          0               0d00h00m01s     2.6.12
# old workers
12              worker          1               0d00h00m04s     2.6.12
# programs
`,
])('reads the list of processes, form %#', (answer) => {
  expect(parseProcesses(answer)).toEqual({ reloadCount: 3, current: 14, old: [12] });
});
