import { describe, expect, it } from 'vitest';
import { followEvents, parseEvent } from './event-stream.ts';

function line(action: string, id: string, timeNano: string): string {
  const actor = { ID: id, Attributes: { 'com.docker.swarm.task': '' } };
  const event = JSON.stringify({ Type: 'container', Action: action, Actor: actor });
  return `${event.slice(0, -1)},"timeNano":${timeNano}}\n`;
}

/** Plays one list of chunks for each connection, then fails to connect until the test ends it. */
function play(connections: readonly (readonly string[] | 'refused')[]) {
  const sinces: string[] = [];
  const stop = new AbortController();
  const open = async (since: string): Promise<AsyncIterable<Uint8Array>> => {
    const chunks = connections[sinces.length];
    sinces.push(since);
    if (chunks === 'refused') throw new Error('the engine is away');
    if (chunks === undefined) {
      stop.abort();
      throw new Error('the engine is away');
    }
    return (async function* () {
      for (const chunk of chunks) yield new TextEncoder().encode(chunk);
    })();
  };
  const events = followEvents({ open, sinceNano: 5_000_000_001n, sleep: async () => {}, signal: stop.signal });
  return { events, sinces };
}

async function actions(events: ReturnType<typeof followEvents>): Promise<string[]> {
  const found: string[] = [];
  for await (const event of events) {
    found.push('containerId' in event ? `${event.action} ${event.containerId}` : event.action);
  }
  return found;
}

describe('following events', () => {
  it('goes on where the connection broke, without repeating what was told', async () => {
    const { events, sinces } = play([
      [line('start', 'a', '6000000002'), line('die', 'b', '7000000000')],
      [line('die', 'b', '7000000000'), line('die', 'c', '7000000000'), line('destroy', 'b', '8000000000')],
    ]);
    expect(await actions(events)).toEqual([
      'start a',
      'die b',
      'interrupted',
      'resynchronise',
      'die c',
      'destroy b',
      'interrupted',
    ]);
    expect(sinces).toEqual(['5.000000001', '7.000000000', '8.000000000']);
  });

  it('tells of an engine that was away at first', async () => {
    expect(await actions(play(['refused', []]).events)).toEqual(['resynchronise', 'interrupted']);
  });

  it('puts events together that arrive in pieces, and skips what is not one', async () => {
    const text =
      `${line('start', 'a', '6000000000')}not json\n\n` +
      `${line('exec_create: ls', 'a', '6000000001')}${line('health_status: healthy', 'a', '6000000002')}`;
    const { events } = play([[text.slice(0, 30), text.slice(30, 31), text.slice(31)]]);
    expect(await actions(events)).toEqual(['start a', 'health a', 'interrupted']);
  });

  it('reads the time exactly, and not from a label that looks like it', () => {
    const attributes = '"Attributes":{"note":"\\"timeNano\\":1","x":"{\\"timeNano\\":2}"}';
    const text = `{"Action":"die","Actor":{"ID":"a",${attributes}},"time":1700000000,"timeNano":1700000000123456789}`;
    expect(parseEvent(text)?.timeNano).toBe(1_700_000_000_123_456_789n);
  });
});
