import { statSync } from 'node:fs';
import { DockerEngine } from '@skep/adapter-docker';
import type { ContainerSpec } from '@skep/contracts';
import { emptyContainerSpec } from '@skep/objects';
import type { Clock, ContainerCreation } from '@skep/ports';
import { buildTestImage, containerEngineContract, eventually, Lab, nodeBinary } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const clock: Clock = {
  monotonicMs: () => performance.now(),
  wallTimeMs: () => Date.now(),
  sleep: (durationMs, signal) => {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const timer = setTimeout(resolve, durationMs);
      signal.addEventListener('abort', () => (clearTimeout(timer), resolve()), { once: true });
    });
  },
};

/** A registry that takes connections and says nothing. */
const SILENT_REGISTRY = "require('net').createServer(() => {}).listen(5002, () => console.log('listens'))";

/** A registry that answers the ping, and every request for an image with the status in the image's name. */
const REFUSING_REGISTRY = `require('http').createServer((request, response) => {
  const status = Number(/status-(\\d+)/.exec(request.url)?.[1] ?? 200);
  const unknown = '{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}';
  response.writeHead(status, { 'content-type': 'application/json' }).end(status === 404 ? unknown : '');
}).listen(5003, () => console.log('listens'))`;

describe('a real Docker Engine', () => {
  let lab: Lab | undefined;
  let engine: DockerEngine | undefined;
  let image = '';

  beforeAll(async () => {
    const testImage = await buildTestImage();
    image = testImage.reference;
    lab = await Lab.create({ name: 'docker-engine', hosts: [{ name: 'e1', engine: true }], images: [testImage] });
    engine = new DockerEngine({ socketPath: lab.host('e1').dockerSocket, clock });
  }, 120_000);

  afterAll(async () => {
    engine?.close();
    await lab?.destroy();
  }, 60_000);

  for (const { title, run } of containerEngineContract) {
    it(title, async () => {
      if (engine === undefined) throw new Error('the engine did not start');
      await run({ engine, image });
    }, 60_000);
  }

  it('tells a stop from another signal', async () => {
    const signal = new AbortController().signal;
    const command = ['sh', '-c', 'trap "" USR1; trap "exit 0" TERM; echo ready; sleep 100 & wait'];
    const creation = { name: 'signalled', spec: { ...emptyContainerSpec(image), command } };
    const id = await engine.createContainer({ ...creation, labels: {}, env: [], networks: [], hostPorts: [] }, signal);
    await engine.startContainer(id, signal);
    await engine.logs(id, { follow: true }, signal).next();
    await lab.host('e1').engine.json('POST', `/containers/${id}/kill?signal=USR1`);
    expect(await engine.signalHistory(id, signal)).toEqual({ signals: ['10'], wasStopped: false });
    await engine.stopContainer(id, 10_000, signal);
    expect(await engine.signalHistory(id, signal)).toEqual({ signals: ['10', '15'], wasStopped: true });
  });

  it('tells a stop from an end, also after it has dropped their events', async () => {
    const signal = new AbortController().signal;
    const run = async (name, script) => {
      const spec = { ...emptyContainerSpec(image), command: ['sh', '-c', script] };
      const id = await engine.createContainer({ name, spec, labels: {}, env: [], networks: [], hostPorts: [] }, signal);
      await engine.startContainer(id, signal);
      return id;
    };
    const api = lab.host('e1').engine;
    const stopped = await run('stopped', 'trap "exit 0" TERM; echo ready; sleep 100 & wait');
    const ended = await run('ended', 'true');
    await engine.logs(stopped, { follow: true }, signal).next();
    await engine.stopContainer(stopped, 10_000, signal);
    await api.json('POST', `/containers/${ended}/wait`);
    for (let count = 0; count < 260; count += 1) await api.json('POST', '/volumes/create', { Name: 'noise' });
    const verdictOn = async (id) => {
      const container = await engine.inspectContainer(id, signal);
      return [container.exitCode, await engine.mayHaveStopped(container, signal)];
    };
    expect([await verdictOn(stopped), await verdictOn(ended)]).toEqual([
      [0, true],
      [0, false],
    ]);
  });

  it('tells an end from its own shutdown by a container that outlived the former', async () => {
    const signal = new AbortController().signal;
    const host = lab.host('e1');
    const run = async (name, script) => {
      const spec = { ...emptyContainerSpec(image), command: ['sh', '-c', script], stopGracePeriodMs: 1_000 };
      const id = await engine.createContainer({ name, spec, labels: {}, env: [], networks: [], hostPorts: [] }, signal);
      await engine.startContainer(id, signal);
      return id;
    };
    const server = await run('server', 'trap "exit 0" TERM; sleep 100 & wait');
    const early = await run('early', 'true');
    await host.engine.json('POST', `/containers/${early}/wait`);
    // It ends within the server's stop timeout and the margin, so it proves nothing and stays in doubt.
    const late = await run('late', 'sleep 7');
    await host.engine.json('POST', `/containers/${late}/wait`);
    await host.stopEngine();
    await host.startEngine();
    const verdictOn = async (id) => engine.mayHaveStopped(await engine.inspectContainer(id, signal), signal);
    expect(await Promise.all([server, early, late].map(verdictOn))).toEqual([true, false, true]);
  }, 60_000);

  describe('with a container on several networks', () => {
    const signal = new AbortController().signal;
    const networks = [
      { name: 'z-gateway', address: '', macAddress: '02:43:0a:00:09:04' },
      { name: 'c-overlay', address: '10.90.1.7' },
      { name: 'a-overlay', address: '10.90.2.7' },
      { name: 'b-overlay', address: '10.90.3.7' },
    ];
    const creation = (name: string, spec: Partial<ContainerSpec> = {}): ContainerCreation => ({
      name,
      spec: { ...emptyContainerSpec(image), stopSignal: 'SIGKILL', ...spec },
      labels: { 'com.docker.swarm.task.id': name },
      env: [],
      networks,
      hostPorts: [],
    });

    /** The lines that a script prints in a new container. */
    async function runIn(wanted: ContainerCreation, script: string): Promise<string[] | undefined> {
      const id = (await engine?.createContainer(wanted, signal)) ?? '';
      await engine?.startContainer(id, signal);
      const seen = await lab?.host('e1').engine.exec(id, ['sh', '-c', script]);
      await engine?.removeContainer(id, signal);
      return seen?.output.trim().split('\n');
    }

    beforeAll(async () => {
      for (const [index, { name }] of networks.entries()) {
        const addresses = { subnet: `10.90.${index}.0/24`, gateway: `10.90.${index}.1` };
        const rest = { internal: index > 0, mtuBytes: 1400, labels: {}, options: {} };
        await engine?.ensureNetwork({ name, bridge: name, ...addresses, ...rest }, signal);
      }
    });

    it.each([
      { title: 'a new container', left: undefined },
      { title: 'one that an interrupted attempt left on its first network only', left: networks.slice(0, 1) },
    ])('sets the MAC addresses, interface names and default route of $title', async ({ left }) => {
      const wanted = creation(left === undefined ? 'new' : 'adopted');
      if (left !== undefined) await engine?.createContainer({ ...wanted, networks: left }, signal);
      const id = (await engine?.createContainer(wanted, signal)) ?? '';
      expect(await engine?.createContainer(wanted, signal)).toBe(id);
      expect(await runIn(wanted, 'cat /sys/class/net/eth*/address; ip route | grep default')).toEqual([
        '02:43:0a:00:09:04',
        '02:42:0a:5a:02:07',
        '02:42:0a:5a:03:07',
        '02:42:0a:5a:01:07',
        'default via 10.90.0.1 dev eth0',
      ]);
    });

    it('sets the sysctls of single interfaces', async () => {
      const sysctls = { 'net.ipv4.conf.eth1.arp_ignore': '2', 'net.ipv4.conf.eth1.arp_announce': '1' };
      const script = 'cd /proc/sys/net/ipv4/conf; cat eth0/arp_ignore eth1/arp_ignore eth1/arp_announce';
      expect(await runIn(creation('sysctls', { sysctls }), script)).toEqual(['0', '2', '1']);
    });

    it('creates the source of a bind mount when it is asked to', async () => {
      const source = `${lab?.host('e1').directory}/made/for/it`;
      const mount = { type: 'bind', source, target: '/b', readOnly: true, tmpfsSizeBytes: 0 } as const;
      const wanted = creation('bind', { mounts: [{ ...mount, createSource: true }] });
      expect(await runIn(wanted, 'grep " /b " /proc/mounts')).toEqual([expect.stringMatching(/ ro[, ]/)]);
      expect(statSync(source).isDirectory()).toBe(true);
    });

    it('mounts only the subpath of a volume, or refuses to', async () => {
      const mount = { type: 'volume', source: 'parts', target: '/v', readOnly: false, tmpfsSizeBytes: 0 } as const;
      await runIn(creation('whole', { mounts: [mount] }), 'mkdir /v/part; touch /v/part/inside');
      const volume = { noCopy: false, labels: {}, driver: '', driverOptions: {}, subpath: 'part' };
      const { apiVersion = '' } = (await engine?.describe(signal))?.engine ?? {};
      const listing = runIn(creation('part', { mounts: [{ ...mount, volume }] }), 'ls /v');
      if (apiVersion >= '1.45') expect(await listing).toEqual(['inside']);
      else await expect(listing).rejects.toThrow(/volume-subpath .* needs Docker Engine 26/);
    });

    it('connects and disconnects a running container, however often it is asked', async () => {
      const id =
        (await engine?.createContainer({ ...creation('again'), networks: networks.slice(0, 1) }, signal)) ?? '';
      await engine?.startContainer(id, signal);
      for (const _ of [1, 2]) await engine?.connectContainer('a-overlay', id, [], signal);
      expect(await engine?.networkContainers('a-overlay', signal)).toEqual([id]);
      for (const _ of [1, 2]) await engine?.disconnectContainer('a-overlay', id, signal);
      expect(await engine?.networkContainers('a-overlay', signal)).toEqual([]);
      await expect(engine?.connectContainer('no-such-network', id, [], signal)).rejects.toMatchObject({
        code: 'not-found',
      });
      await engine?.removeContainer(id, signal);
    });
  });

  it("takes a registry's refusal as final, and its failure as temporary", async () => {
    const registry = await lab
      ?.host('e1')
      .spawn([nodeBinary(), '-e', REFUSING_REGISTRY], { what: 'refusing-registry' });
    await eventually(() => expect(registry?.logTail()).toContain('listens'), { timeoutMs: 30_000, what: 'a registry' });
    for (const [status, retry] of Object.entries({
      401: 'terminal',
      403: 'terminal',
      404: 'terminal',
      500: 'temporary',
    })) {
      const pull = engine?.pullImage(`127.0.0.1:5003/status-${status}:1`, '', AbortSignal.timeout(30_000));
      const error = await pull?.catch((reason: unknown) => reason);
      expect.soft(error, String(error)).toMatchObject({ retry });
    }
    await registry?.kill();
  });

  it('is not waited for without end while a registry says nothing', async () => {
    const host = lab?.host('e1');
    if (host === undefined) throw new Error('there is no lab');
    const registry = await host.spawn([nodeBinary(), '-e', SILENT_REGISTRY], { what: 'silent-registry' });
    await eventually(() => expect(registry.logTail()).toContain('listens'), { timeoutMs: 30_000, what: 'a registry' });
    const impatient = new DockerEngine({ socketPath: host.dockerSocket, clock, pullStallMs: 500 });
    const pull = impatient.pullImage('127.0.0.1:5002/web:1', '', AbortSignal.timeout(30_000));
    await expect(pull).rejects.toThrow('cannot pull image "127.0.0.1:5002/web:1": it made no progress for 0.5 s');
    impatient.close();
    await registry.kill();
  });
});
