import { aTask, VirtualClock } from '@skep/testing';
import { expect, it } from 'vitest';
import { ATTACH_WAIT_MS, AttachGate } from './attach-gate.ts';

const NEVER = new AbortController().signal;
const interactive = aTask({ spec: { container: { awaitAttach: true } } });

it('starts an interactive task when its client has attached, or has had its time', async () => {
  const clock = new VirtualClock();
  const gate = new AttachGate(clock);
  const started: string[] = [];
  gate.noteAttached('early');
  for (const id of ['early', 'late', 'never'])
    void gate.beforeStart(interactive, id, NEVER).then(() => started.push(id));
  await gate.beforeStart(aTask(), 'plain', NEVER);

  await clock.advance(ATTACH_WAIT_MS - 1);
  expect(started).toEqual(['early']);
  gate.noteAttached('late');
  await clock.advance(0);
  expect(started).toEqual(['early', 'late']);
  await clock.advance(1);
  expect(started).toEqual(['early', 'late', 'never']);
});

it('never starts a one-off run without its client', async () => {
  const clock = new VirtualClock();
  const task = aTask({ spec: { container: { awaitAttach: true, labels: { 'com.docker.compose.oneoff': 'True' } } } });
  const start = new AttachGate(clock).beforeStart(task, 'never', NEVER).catch(({ message }) => message);
  await clock.advance(ATTACH_WAIT_MS);
  expect(await start).toContain('no client attached');
});
