import type { Entry } from '@skep/raft';
import { expect, it } from 'vitest';
import { Findings } from './findings.ts';
import { RaftChecker } from './raft-checker.ts';

it.each([
  ['log-matching', (checker: RaftChecker, id: string, entry: Entry) => checker.written(id, [entry], () => 0)],
  ['state-machine-safety', (checker: RaftChecker, id: string, entry: Entry) => checker.applied(id, entry, 1)],
])('finds bytes that were changed in place, against %s', (name, tell) => {
  const findings = new Findings();
  const checker = new RaftChecker(findings, { onLeader: () => {}, onCommit: () => {} });
  const entry: Entry = { kind: 'normal', term: 1, index: 1, data: Uint8Array.of(1, 2, 3) };
  tell(checker, 'a', entry);
  tell(checker, 'b', entry);
  expect(findings.first).toBeUndefined();
  entry.data[1] = 9;
  tell(checker, 'c', entry);
  expect(findings.first?.checker).toBe(name);
});
