import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { DockerCall } from '../docker-call.ts';
import { ListWriter } from './list-writer.ts';

const ORIGIN = { caller: { kind: 'local' }, remoteAddress: 'local', scope: 'cluster' } as const;

it('answers with the present list, and formats only what has changed', async () => {
  const writer = new ListWriter<{ id: number }>();
  let items = Array.from({ length: 600 }, (_, id) => ({ id }));
  let marked = -1;
  let formatted = 0;
  const view = ({ id }: { id: number }) => ({ id, isMarked: id === marked });
  const server = createServer((request, response) => {
    const format = (item: { id: number }) => {
      formatted += 1;
      return view(item);
    };
    void writer.reply(new DockerCall(request, response, ORIGIN, {}), items, format, ({ id }) => String(id === marked));
  });
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const formatsOfNextList = async () => {
    formatted = 0;
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    expect(await response.json()).toEqual(items.map(view));
    return formatted;
  };

  expect(await formatsOfNextList()).toBe(600);
  expect(await formatsOfNextList()).toBe(0);
  items = items.with(300, { id: 1_000 });
  expect(await formatsOfNextList()).toBe(1);
  marked = 599;
  expect(await formatsOfNextList()).toBe(1);
  for (const length of [599, 500, 2, 0]) {
    items = length === 0 ? [] : items.slice(-length);
    expect(await formatsOfNextList()).toBe(0);
  }
});
