import { duplexPair } from 'node:stream';
import { FileChannel } from '@skep/adapter-docker/transfer';
import { aNode, aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { FileKeeper } from './file-keeper.ts';

const serviceWith = (filesId) =>
  aService({ spec: { task: { container: { mounts: [{ project: { stack: 'shop', filesId } }] } } } });

it('keeps the files of services and revisions on two nodes, also after a loss', async () => {
  const held = { a: ['shop/now', 'shop/then', 'shop/unused'], full: [], b: [], c: [] };
  const nodes = () => Object.keys(held).map((id) => aNode({ id, description: { hasProjectFiles: true } }));
  async function serve(channel, nodeId, sentId) {
    if (sentId) return channel.ask({ fileSet: sentId });
    const { inventory, fileSet } = await channel.read();
    if (inventory) return { held: (held[nodeId] = held[nodeId].filter((key) => inventory.keep.includes(key))) };
    if (nodeId === 'full') return { failure: { message: 'no room' } };
    held[nodeId].push(`shop/${fileSet}`);
    return { loadedId: fileSet };
  }
  const pool = {
    askAll: async (ask, signal) => ({
      answers: await Promise.all(
        nodes().map(async (node) => ({ engine: { nodeId: node.id }, value: await ask({ node }, signal) })),
      ),
    }),
    dial: async ({ nodeId, transfer }) => {
      const [outer, inner] = duplexPair();
      const channel = new FileChannel(inner);
      outer.once('close', () => inner.destroy());
      serve(channel, nodeId, transfer.files.sentFilesId).then(
        (answer) => channel.end(answer),
        () => undefined,
      );
      return outer;
    },
  };
  const list = (kind) => ({ node: nodes(), service: [serviceWith('now')], revision: [{}] })[kind];
  const parts = { store: { view: { list } }, pool, clock: { monotonicMs: () => 0 }, logger: { warn() {} } };
  const keeper = new FileKeeper({ ...parts, servicesOf: () => [serviceWith('then')] });
  const needed = ['shop/now', 'shop/then'];
  await keeper.runJob('', new AbortController().signal);
  expect(held).toEqual({ a: needed, full: [], b: needed, c: [] });
  delete held.a;
  await keeper.runJob('', new AbortController().signal);
  expect(held).toEqual({ full: [], b: needed, c: needed });
});
