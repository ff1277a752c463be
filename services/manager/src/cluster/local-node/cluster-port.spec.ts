import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { chooseClusterPort, isAddressTaken } from './cluster-port.ts';

const worker = { listenAddress: '', advertiseAddress: '10.0.0.5:2377', isPortAutomatic: true };
const taking =
  (...ports: number[]) =>
  async (address: string) =>
    ports.some((port) => address.endsWith(`:${port}`));

it.each([
  [[], '', '10.0.0.5:2377'],
  [[2377], '0.0.0.0:7377', '10.0.0.5:7377'],
  [[2377, 7377], '0.0.0.0:7378', '10.0.0.5:7378'],
])('with the ports %j taken, a promoted worker listens on "%s"', async (taken, listenAddress, advertiseAddress) => {
  expect(await chooseClusterPort(worker, taking(...taken))).toEqual({ listenAddress, advertiseAddress });
});

it('keeps the port that an interrupted attempt chose, which the cluster may know', async () => {
  const chosen = { listenAddress: '0.0.0.0:7378', advertiseAddress: '10.0.0.5:7378' };
  expect(await chooseClusterPort({ ...worker, ...chosen }, taking(2377))).toEqual(chosen);
});

it('fails when every port is taken', async () => {
  await expect(chooseClusterPort(worker, async () => true)).rejects.toThrow('Cannot listen on 0.0.0.0:2377');
});

it('notices a listener', async () => {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  expect(await isAddressTaken(`127.0.0.1:${server.address().port}`)).toBe(true);
  expect(await isAddressTaken('127.0.0.1:0')).toBe(false);
});
