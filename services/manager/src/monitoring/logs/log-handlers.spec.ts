import type { LogsMethods, SubscribeLogsResponse } from '@skep/contracts';
import { aNode } from '@skep/objects/testing';
import { type RpcClient, RpcError } from '@skep/ports';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, operatorApiOf, RecordedOutput } from '../../../testing/control-fixture.ts';
import { createLogBrokerHandlers } from './log-handlers.ts';

const request = { services: ['web'], tasks: [], follow: true };
const answer: SubscribeLogsResponse = { lines: [], warning: 'from the leader' };

/** A follower whose leader responds with `answers`. */
function follower(answers: () => AsyncIterable<SubscribeLogsResponse>) {
  const { store, dependencies } = controlFixture();
  store.seed({ action: 'create', kind: 'node', object: aNode({ id: 'm2', spec: { role: 'manager' } }) });
  store.setLeadership({ role: 'follower', isReadyLeader: false });
  const forwarded: unknown[] = [];
  const client: RpcClient<LogsMethods> = {
    subscribeLogs: (_request, { forward }) => {
      forwarded.push(forward?.caller);
      return answers();
    },
  };
  const handlers = operatorApiOf(dependencies, { leaderClient: () => client }).Logs;
  return { handlers, forwarded };
}

describe('a follower', () => {
  it("forwards the request to the leader with the caller's identity, and relays the stream", async () => {
    const { handlers, forwarded } = follower(async function* () {
      yield answer;
      yield answer;
    });
    const out = new RecordedOutput<SubscribeLogsResponse>();
    await handlers.subscribeLogs(request, aCall(), out);
    expect(out.messages).toEqual([answer, answer]);
    expect(forwarded).toEqual([{ kind: 'local' }]);
  });

  it('does not forward a request that was already forwarded', async () => {
    const { handlers, forwarded } = follower(async function* () {});
    const call = handlers.subscribeLogs(request, aCall({ forwardedBy: 'm2' }), new RecordedOutput());
    expect((await failureOf(call)).code).toBe('unavailable');
    expect(forwarded).toEqual([]);
  });

  it('reports a connection lost in mid-stream as a lost leader', async () => {
    const { handlers } = follower(async function* () {
      yield answer;
      throw new RpcError('unavailable', 'The connection to 10.0.0.1:2377 was lost: read ECONNRESET.', {
        isUnanswered: true,
      });
    });
    expect(await failureOf(handlers.subscribeLogs(request, aCall(), new RecordedOutput()))).toEqual({
      code: 'unavailable',
      message: 'The leader was lost during the stream. Try again.',
    });
  });

  it('reads from the leader only as fast as its own caller reads', async () => {
    let asked = 0;
    const { handlers } = follower(async function* () {
      for (;;) {
        asked += 1;
        yield answer;
      }
    });
    const out = new RecordedOutput<SubscribeLogsResponse>();
    out.gate = new Promise(() => undefined);
    void handlers.subscribeLogs(request, aCall(), out);
    await out.received(1);
    expect(asked).toBe(1);
  });

  it("refuses a node's subscription stream", async () => {
    const handlers = createLogBrokerHandlers(() => undefined);
    const call = Promise.resolve().then(() => handlers.listenSubscriptions({}, aCall(), new RecordedOutput()));
    expect((await failureOf(call)).code).toBe('unavailable');
  });
});
