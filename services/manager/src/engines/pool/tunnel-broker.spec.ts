import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { AttachTunnelRequest, AttachTunnelResponse } from '@skep/contracts';
import { describe, expect, it } from 'vitest';
import { aCall, controlFixture, failureOf, RecordedOutput } from '../../../testing/control-fixture.ts';
import { TunnelBroker } from './tunnel-broker.ts';

const NOTHING = new Uint8Array(0);
const NEVER = new AbortController().signal;

/** A broker whose tunnels are attached by the node `attachingNode`, whichever node was asked. */
function brokerWith(attachingNode: string) {
  const node = { input: new PassThrough({ objectMode: true }), out: new RecordedOutput<AttachTunnelResponse>() };
  const lost = new AbortController();
  const attach = (tunnelId: string, input = node.input) => {
    input.write({ tunnelId, data: NOTHING, end: false } satisfies AttachTunnelRequest);
    const caller = { kind: 'certificate', nodeId: attachingNode, role: 'worker', clusterId: 'c' } as const;
    return broker.handlers.attachTunnel(input, aCall({ caller, signal: lost.signal }), node.out);
  };
  const ids: string[] = [];
  const targets: object[] = [];
  const broker = new TunnelBroker({
    authorised: (_target, _context, dial) => dial(),
    clock: controlFixture().dependencies.clock,
    isExpected: () => false,
    random: controlFixture().dependencies.random,
    requestTunnel: ({ tunnelId, target }) => {
      ids.push(tunnelId);
      targets.push(target);
      return Promise.race([attach(tunnelId), node.out.received(1)]);
    },
  });
  return { broker, node, lost, attach, ids, targets };
}

describe('a tunnel', () => {
  it('is accepted only from the node that was asked, and only once', async () => {
    expect((await failureOf(brokerWith('w2').broker.dial({ nodeId: 'w1' }, NEVER))).code).toBe('not-found');

    const { broker, attach, ids } = brokerWith('w1');
    await broker.dial({ nodeId: 'w1' }, NEVER);
    expect((await failureOf(attach(ids[0] ?? '', new PassThrough({ objectMode: true })))).code).toBe('not-found');
  });

  it('to a transfer names no container', async () => {
    const { broker, targets } = brokerWith('w1');
    await broker.dial({ nodeId: 'w1', transfer: {} }, NEVER);
    expect(targets).toEqual([{ nodeId: 'w1', transfer: {} }]);
  });

  it('delivers what the node sends after this side has ended', async () => {
    const { broker, node } = brokerWith('w1');
    const socket = await broker.dial({ nodeId: 'w1' }, NEVER);

    socket.end('ping');
    const sent = await node.out.received(3);
    node.input.write({ data: Buffer.from('pong'), end: true });

    expect(sent.map(({ data, end }) => `${Buffer.from(data).toString()} ${end}`)).toEqual([
      ' false',
      'ping false',
      ' true',
    ]);
    expect(String(await socket.toArray())).toBe('pong');
  });

  it('takes no more from the node than its reader has room for', async () => {
    const { broker, node } = brokerWith('w1');
    const socket = await broker.dial({ nodeId: 'w1' }, NEVER);
    for (let count = 0; count < 100; count += 1) node.input.write({ data: Buffer.alloc(64 * 1024), end: false });

    await once(socket, 'readable');
    await setImmediate();

    expect(socket.readableLength).toBe(64 * 1024);
  });

  it('fails its reader when the node is lost', async () => {
    const { broker, lost } = brokerWith('w1');
    const reading = (await broker.dial({ nodeId: 'w1' }, NEVER)).toArray();

    lost.abort(new Error('connection lost'));

    await expect(reading).rejects.toThrow('connection lost');
  });
});
