import { setImmediate } from 'node:timers/promises';
import { anId, aService } from '@skep/objects/testing';
import { HISTORY_EVENTS_MAX } from '@skep/store';
import { expect, it, vi } from 'vitest';
import { aCall, controlFixture } from '../../../../testing/control-fixture.ts';
import { createControlHandlers } from '../../operator/control-handlers.ts';
import { encodeJson } from '../../../monitoring/history/entry-codecs.ts';
import { EventStream } from './event-stream.ts';

it('ends a past range only after a slow archive has been read', async () => {
  const { store, clock, dependencies } = controlFixture();
  const filler = Array.from({ length: HISTORY_EVENTS_MAX }, (_, at) => ({ id: anId(`a${at}x`), meta: {} }));
  store.seed(...filler.map((object) => ({ action: 'create', kind: 'audit', object })));
  const data = encodeJson({ action: 'created', kind: 'service', object: aService({ meta: { updatedAtMs: 500 } }) });
  // Each read takes a second on the manager's clock.
  const read = async () => {
    await setImmediate();
    clock.pass(1_000);
    await setImmediate();
    return [{ position: [1, 0], atMs: 500, data }];
  };
  const Control = createControlHandlers({ ...dependencies, history: { embedded: { read }, external: undefined } });
  const api = { Control };
  const sent = [];
  const context = aCall();
  const call = {
    context,
    cluster: { api },
    headers: {},
    process: { clock },
    signal: context.signal,
    warn: () => undefined,
    startStream: () => undefined,
    write: async (text) => void (text === '' || sent.push(JSON.parse(text).Action)),
    response: { write: (text) => sent.push(JSON.parse(text).Action), end: () => sent.push('end') },
  };
  const query = { filters: new Map([['type', ['service']]]), since: 0n, until: 900_000_000n };
  const running = new EventStream(call, query).run();
  await vi.waitFor(() => {
    clock.pass(1_000);
    expect(sent).toContain('end');
  });
  await running;
  expect(sent).toEqual(['create', 'end']);
});
