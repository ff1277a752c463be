// @module-tag linux
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, constants, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { connect, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { LINK_PIPES } from '@skep/helper-containers';
import { OPERATION_LABEL } from '@skep/objects';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { HelperLinks } from './helper-links.ts';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const { signal } = new AbortController();
const newKey = () => randomBytes(32).toString('base64');

let root;
let address;
let helperCount;
beforeEach(async () => {
  root = mkdtempSync(`${tmpdir()}/skep-links-`);
  helperCount = 0;
  const server = await listen(() => undefined);
  address = { host: '127.0.0.1', port: server.address().port };
  await once(server.close(), 'close');
});
afterEach(() => rmSync(root, { recursive: true }));

async function listen(onConnection) {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

function aWorker({ at = address, labels = { [OPERATION_LABEL]: 'move' } } = {}) {
  const inspectContainer = async (id) => ({ status: 'running', labels, pid: Number(id) });
  const links = new HelperLinks({
    engine: { inspectContainer },
    addressOf: () => at,
    rootOf: (pid) => `${root}/${pid}`,
  });
  const life = new AbortController();
  const running = links.run(life.signal);
  const stop = () => (life.abort(), running);
  onTestFinished(stop);
  return {
    stop,
    listen: ({ containerId }, linkId, key) => links.open({ containerId, linkId, key }, signal),
    dial: ({ containerId }, linkId, key) => links.open({ containerId, linkId, key, listenerNodeId: 'other' }, signal),
  };
}

/** It holds its pipes until `begin`, as the helpers' script does. */
function aHelper() {
  const containerId = String(++helperCount);
  const [input, output] = [LINK_PIPES.input, LINK_PIPES.output].map((path) => `${root}/${containerId}${path}`);
  mkdirSync(`${root}/${containerId}/tmp`, { recursive: true });
  execFileSync('mkfifo', [input, output]);
  const held = [input, output].map((path) => openSync(path, O_RDWR));
  const release = () => held.splice(0).forEach((fd) => closeSync(fd));
  onTestFinished(release);
  const begin = () => {
    const stdin = new Socket({ fd: openSync(input, O_RDONLY | O_NONBLOCK), writable: false });
    const stdout = new Socket({ fd: openSync(output, O_WRONLY | O_NONBLOCK), readable: false });
    release();
    return { stdin, stdout: stdout.on('error', () => undefined) };
  };
  return { containerId, begin };
}

async function exchange(helpers, sent) {
  const ends = helpers.map((helper) => helper.begin());
  ends.forEach(({ stdout }, index) => stdout.write(sent[index], () => stdout.destroy()));
  return Promise.all(ends.map(({ stdin }) => buffer(stdin)));
}

it('carries bytes both ways, which the network cannot read', async () => {
  const seen = [];
  const tap = await listen((client) => {
    const server = connect({ ...address, allowHalfOpen: true });
    client.allowHalfOpen = true;
    for (const one of [client, server]) one.on('data', (data) => seen.push(data)).on('error', () => undefined);
    client.pipe(server).pipe(client);
  });
  onTestFinished(() => void tap.close());
  const [helpers, key] = [[aHelper(), aHelper()], newKey()];
  await aWorker().listen(helpers[0], 'link', key);
  await aWorker({ at: { ...address, port: tap.address().port } }).dial(helpers[1], 'link', key);
  const sent = [Buffer.alloc(3_000_000, 'private rows '), Buffer.from('private answer')];
  const received = await exchange(helpers, sent);
  expect([received[0].equals(sent[1]), received[1].equals(sent[0])]).toEqual([true, true]);
  expect(Buffer.concat(seen).length).toBeGreaterThan(3_000_000);
  expect(Buffer.concat(seen).includes('private')).toBe(false);
});

it('admits only the key of the link, once, and listens no longer than it expects one', async () => {
  const [source, target, keys] = [aWorker(), aWorker(), [newKey(), newKey()]];
  const [first, second] = keys.map(() => [aHelper(), aHelper()]);
  await source.listen(first[0], 'first', keys[0]);
  await source.listen(second[0], 'second', keys[1]);
  await expect(target.dial(aHelper(), 'first', keys[1])).rejects.toThrow();
  await expect(target.dial(aHelper(), 'third', keys[0])).rejects.toThrow();
  await target.dial(first[1], 'first', keys[0]);
  expect((await exchange(first, ['a', 'b'])).map(String)).toEqual(['b', 'a']);
  await expect(target.dial(aHelper(), 'first', keys[0])).rejects.toThrow();
  await target.dial(second[1], 'second', keys[1]);
  expect((await exchange(second, ['c', 'd'])).map(String)).toEqual(['d', 'c']);
  await expect(target.dial(aHelper(), 'second', keys[1])).rejects.toThrow('ECONNREFUSED');
});

it("ends both helpers' input when a worker stops", async () => {
  const [helpers, key, target] = [[aHelper(), aHelper()], newKey(), aWorker()];
  await aWorker().listen(helpers[0], 'link', key);
  await target.dial(helpers[1], 'link', key);
  const ends = helpers.map((helper) => helper.begin());
  ends[1].stdout.write('linked');
  await once(ends[0].stdin, 'data');
  await target.stop();
  expect((await Promise.all(ends.map(({ stdin }) => buffer(stdin)))).map(String)).toEqual(['', '']);
  for (const { stdout } of ends) stdout.destroy();
});

it('links no container that is not a helper', async () => {
  await expect(aWorker({ labels: {} }).listen(aHelper(), 'link', newKey())).rejects.toThrow('no helper container');
});

it('reports a port that is taken, and listens once it is free', async () => {
  const other = await listen(() => undefined);
  const source = aWorker({ at: { ...address, port: other.address().port } });
  await expect(source.listen(aHelper(), 'link', newKey())).rejects.toThrow('EADDRINUSE');
  await once(other.close(), 'close');
  await source.listen(aHelper(), 'link', newKey());
});
