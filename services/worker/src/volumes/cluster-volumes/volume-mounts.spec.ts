import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { mustExist } from '@skep/base';
import type { NodeVolume, Volume, VolumeDeed, VolumeOrderResult } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { aTask, aVolume, VirtualClock } from '@skep/testing';
import { DirectoryPlugin, DirectoryStorage } from '@skep/testing/csi';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { VolumeMounts } from './volume-mounts.ts';
import { VolumePlugins } from './volume-plugins.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const { signal } = new AbortController();

/** A node with its plugin and its mounts. */
interface TestNode {
  readonly plugin: DirectoryPlugin;
  readonly plugins: VolumePlugins;
  readonly mounts: VolumeMounts;
  readonly directory: string;
  readonly clock: VirtualClock;
}

const PASSWORD = 'open sesame';
/** As the leader sends them. */
const secrets = { password: Buffer.from(PASSWORD).toString('base64') };

let root: string;
let storage: DirectoryStorage;
const nodes: TestNode[] = [];

async function aNodeWithPlugin(name: string, zone?: string): Promise<TestNode> {
  const directory = path.join(root, name, 'volumes');
  const sockets = path.join(root, name, 'csi');
  const plugin = await DirectoryPlugin.start({
    socketPath: path.join(sockets, 'directory.sock'),
    storage,
    nodeId: name,
    publishBy: 'symlink',
    password: PASSWORD,
    volumesMax: 8,
    ...(zone === undefined ? {} : { zone }),
  });
  const plugins = new VolumePlugins(sockets, silent);
  const clock = new VirtualClock();
  const node = { plugin, plugins, mounts: new VolumeMounts({ directory, plugins, clock }), directory, clock };
  nodes.push(node);
  return node;
}

beforeEach(async () => {
  root = await mkdtemp(path.join(tmpdir(), 'skep-csi-'));
  storage = new DirectoryStorage(path.join(root, 'storage'));
});
afterEach(async () => {
  for (const { plugin } of nodes.splice(0)) await plugin.stop();
  await rm(root, { recursive: true, force: true });
});

const unmade = aVolume({ pluginVolume: undefined, spec: { driver: DirectoryPlugin.pluginName } });
const task = aTask({ volumes: { items: [{ target: '/data', volumeId: unmade.id, readOnly: false }] } });

function order(node: TestNode, deed: VolumeDeed, volume: Volume, pluginNodeId = ''): Promise<VolumeOrderResult> {
  return node.mounts.execute({ deed, volume, pluginNodeId, secrets }, signal);
}

async function make(node: TestNode): Promise<Volume> {
  const { pluginVolume } = await order(node, 'create', unmade);
  return { ...unmade, pluginVolume: mustExist(pluginVolume, 'what the plugin made') };
}

/** Attaches the volume to the node `to` with the plugin of `through`, and tells `to` that it is attached. */
async function bring(volume: Volume, through: TestNode, to: TestNode, name: string): Promise<void> {
  const { attachmentContext } = await order(through, 'attach', volume, name);
  const { id: volumeId, spec } = volume;
  const pluginVolume = mustExist(volume.pluginVolume, 'what the plugin made');
  const items: NodeVolume[] = [{ volumeId, spec, pluginVolume, attachmentContext, secrets }];
  to.mounts.takeVolumes(items);
}

describe('with a real plugin, a volume', () => {
  it('keeps its data on its way from node to node, and goes with them when it is deleted', async () => {
    const [one, two] = [await aNodeWithPlugin('one'), await aNodeWithPlugin('two')];
    const volume = await make(one);
    expect((await make(two)).pluginVolume).toEqual(volume.pluginVolume);
    expect(volume.pluginVolume).toMatchObject({ handle: `data-${volume.id}`, capacityBytes: 4096 });

    await bring(volume, one, one, 'one');
    const there = mustExist((await one.mounts.prepare(task, signal)).get('/data'), 'a path').path;
    await writeFile(path.join(there, 'word'), 'kept');
    // The next task of the node, or this one after the worker was started again.
    expect((await one.mounts.prepare(task, signal)).get('/data')).toEqual({ path: there, isDevice: false });
    await expect(order(one, 'attach', volume, 'two')).rejects.toThrow('the volume is attached to one');

    for (let time = 0; time < 2; time += 1) await order(one, 'unmount', volume);
    expect(await readdir(one.directory)).toEqual([]);
    await order(two, 'detach', volume, 'one');
    await bring(volume, one, two, 'two');
    const path2 = mustExist((await two.mounts.prepare(task, signal)).get('/data'), 'a path').path;
    expect(await readFile(path.join(path2, 'word'), 'utf8')).toBe('kept');

    await order(two, 'unmount', volume);
    await order(one, 'detach', volume, 'two');
    for (let time = 0; time < 2; time += 1) await order(one, 'delete', volume);
    expect(await readdir(storage.directory)).toEqual([]);
    expect(one.plugin.calls).toEqual([
      ...['CreateVolume', 'ControllerPublishVolume', 'NodeStageVolume', 'NodePublishVolume'],
      ...['NodeStageVolume', 'NodePublishVolume', 'ControllerPublishVolume'],
      ...['NodeUnpublishVolume', 'NodeUnstageVolume', 'NodeUnpublishVolume', 'NodeUnstageVolume'],
      ...['ControllerPublishVolume', 'ControllerUnpublishVolume', 'DeleteVolume', 'DeleteVolume'],
    ]);
  });

  it('of type block is a file for the device, and no directory', async () => {
    const node = await aNodeWithPlugin('one');
    const disk: Volume = { ...unmade, spec: { ...unmade.spec, access: 'block' } };
    const { pluginVolume } = await order(node, 'create', disk);
    const volume = { ...disk, pluginVolume: mustExist(pluginVolume, 'what the plugin made') };
    await bring(volume, node, node, 'one');
    const there = mustExist((await node.mounts.prepare(task, signal)).get('/data'), 'a place');
    expect([there.isDevice, (await stat(there.path)).isFile()]).toEqual([true, true]);
    await order(node, 'unmount', volume);
    expect(await readdir(node.directory)).toEqual([]);
  });

  it('is waited for until it is attached, but not for ever', async () => {
    const node = await aNodeWithPlugin('one');
    const volume = await make(node);
    const prepared = node.mounts.prepare(task, signal);
    await node.clock.advance(60_000);
    await bring(volume, node, node, 'one');
    expect([...(await prepared).keys()]).toEqual(['/data']);

    await order(node, 'unmount', volume);
    const failure = node.mounts.prepare(task, signal).catch((error: unknown) => error);
    await node.clock.advance(5 * 60_000);
    expect(await failure).toMatchObject({
      retry: 'terminal',
      message: expect.stringContaining('within 5 minutes') as string,
    });
  });

  it('that can not be mounted is tried again, and the plugin says why', async () => {
    const node = await aNodeWithPlugin('one');
    await bring(await make(node), node, node, 'one');
    node.plugin.failures.set('NodePublishVolume', ['the disk is away']);
    const failure = {
      retry: 'temporary',
      message: expect.stringMatching(/^cannot mount volume "data": .*the disk is away/) as string,
    };
    await expect(node.mounts.prepare(task, signal)).rejects.toMatchObject(failure);
    expect((await node.mounts.prepare(task, signal)).size).toBe(1);
  });

  it('is unmounted when the machine leaves, also by a worker that has mounted nothing itself', async () => {
    const node = await aNodeWithPlugin('one');
    await bring(await make(node), node, node, 'one');
    const mounted = mustExist((await node.mounts.prepare(task, signal)).get('/data'), 'a path').path;
    const { directory, plugins, clock } = node;
    await new VolumeMounts({ directory, plugins, clock }).removeAll(signal);
    await expect(stat(mounted)).rejects.toThrow('ENOENT');
    expect(await readdir(storage.directory)).toHaveLength(1);
  });
});

describe('the plugins of a node', () => {
  it('say who and where they are', async () => {
    const node = await aNodeWithPlugin('one', 'a');
    const description = { name: DirectoryPlugin.pluginName, pluginNodeId: 'one', isController: true, volumesMax: 8 };
    expect(await node.plugins.describe(signal)).toEqual([{ ...description, topology: { segments: { zone: 'a' } } }]);
    expect((await make(node)).pluginVolume?.accessibleTopologies).toEqual([{ segments: { zone: 'a' } }]);
  });

  it('are left out while they do not answer, and missed by name', async () => {
    const node = await aNodeWithPlugin('one');
    await node.plugin.stop();
    await writeFile(path.join(root, 'one', 'csi', 'dead.sock'), '');
    expect(await node.plugins.describe(signal)).toEqual([]);
    await expect(order(node, 'create', unmade)).rejects.toThrow(`no plugin ${DirectoryPlugin.pluginName} answers in`);
    expect(await new VolumePlugins(path.join(root, 'none'), silent).describe(signal)).toEqual([]);
  });
});
