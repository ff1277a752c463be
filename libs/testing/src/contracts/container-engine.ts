import { deepEqual, equal, notEqual, ok, rejects } from 'node:assert/strict';
import type { ContainerSpec } from '@skep/contracts';
import { emptyContainerSpec, TASK_ID_LABEL } from '@skep/objects';
import type { ContainerCreation, ContainerEngine, ContainerInspection, EngineNetwork } from '@skep/ports';
import { EngineError } from '@skep/ports';

/** A state that is not reached within this time counts as never reached. */
const PATIENCE_MS = 20_000;

/** What a case may use. The suite removes what carries its own names, so one engine serves all cases in turn. */
interface EngineUnderTest {
  readonly engine: ContainerEngine;
  /** An image on the engine with `sh`, `sleep` and `echo`. */
  readonly image: string;
}

export interface EngineContractCase {
  readonly title: string;
  readonly run: (given: EngineUnderTest) => Promise<void>;
}

/**
 * What every ContainerEngine promises, whatever stands behind it. Framework-free: a spec turns each case into a test.
 * Both the real engine's adapter and the in-memory one are held to it, so that what is tested on the one is true of the
 * other.
 */
export const containerEngineContract: readonly EngineContractCase[] = [
  { title: 'describes the node it runs on', run: describesNode },
  { title: 'knows which images it has', run: knowsImages },
  { title: 'says pull-failed, to try again, when the registry does not answer', run: failsPull },
  { title: 'keeps an image that a container uses', run: keepsUsedImage },
  { title: 'tells how full its disk is', run: tellsDiskUsage },
  { title: 'says image-not-found when a container is created from an image it lacks', run: refusesUnknownImage },
  { title: 'creates a container once, however often it is asked for the same task', run: adoptsOwnContainer },
  { title: 'refuses a container name that another task holds', run: refusesTakenName },
  { title: 'shows a created container with the labels of spec and creation', run: showsCreated },
  { title: 'runs a container once, however often it is started', run: startsOnce },
  { title: 'says not-found when a missing container is started', run: refusesMissingStart },
  { title: 'keeps the exit code of a container that ended', run: keepsExitCode },
  { title: 'stops a container, and agrees when it is stopped or gone', run: stopsRepeatedly },
  { title: 'kills a container, and agrees when it has ended or is gone', run: killsRepeatedly },
  { title: 'removes a running container, and agrees when it is gone', run: removesRepeatedly },
  { title: 'measures a container that runs, and no other', run: measures },
  { title: 'lists containers by label name and by label value', run: listsByLabel },
  { title: "tells a container's life as events until the signal aborts", run: tellsEvents },
  { title: 'gives output back with its stream and time', run: givesLogs },
  { title: 'makes a network once, replaces it while unused, and forgets it', run: managesNetworks },
  { title: 'gives a container the address it was promised in each network', run: givesAddresses },
  { title: 'starts a container without networks', run: runsWithoutNetwork },
];

let caseNumber = 0;

/** One case's engine calls, with names of its own and a clean slate after it. */
class Bench {
  readonly engine: ContainerEngine;
  readonly image: string;
  readonly signal = AbortSignal.timeout(120_000);
  readonly taskId: string;
  private readonly networks: string[] = [];

  constructor(given: EngineUnderTest) {
    caseNumber += 1;
    this.engine = given.engine;
    this.image = given.image;
    this.taskId = `contract${process.pid}x${caseNumber}`;
  }

  creation(more: Partial<ContainerSpec> = {}, extra: Partial<ContainerCreation> = {}): ContainerCreation {
    return {
      name: `case.1.${this.taskId}`,
      spec: { ...plainSpec(this.image), ...more },
      labels: { [TASK_ID_LABEL]: this.taskId },
      env: [],
      networks: [],
      hostPorts: [],
      ...extra,
    };
  }

  network(number: number, more: Partial<EngineNetwork> = {}): EngineNetwork {
    const name = `case-${this.taskId}-${number}`;
    this.networks.push(name);
    return {
      name,
      bridge: `ct${caseNumber}n${number}`,
      subnet: `10.${100 + caseNumber}.${number}.0/24`,
      gateway: `10.${100 + caseNumber}.${number}.1`,
      internal: true,
      mtuBytes: 1400,
      labels: { 'com.skep.case': this.taskId },
      options: {},
      ...more,
    };
  }

  async create(more: Partial<ContainerSpec> = {}, extra: Partial<ContainerCreation> = {}): Promise<string> {
    return await this.engine.createContainer(this.creation(more, extra), this.signal);
  }

  async inspect(id: string): Promise<ContainerInspection | undefined> {
    return await this.engine.inspectContainer(id, this.signal);
  }

  async ended(id: string): Promise<ContainerInspection> {
    const deadline = Date.now() + PATIENCE_MS;
    for (;;) {
      const found = await this.inspect(id);
      if (found?.status === 'exited') return found;
      ok(Date.now() < deadline, `container ${id} is ${found?.status ?? 'gone'}, wanted exited`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  async clean(): Promise<void> {
    const mine = await this.engine.listContainers({ name: TASK_ID_LABEL, value: this.taskId }, this.signal);
    for (const container of mine) await this.engine.removeContainer(container.id, this.signal);
    for (const name of this.networks) await this.engine.removeNetwork(name, this.signal);
  }
}

async function onBench(given: EngineUnderTest, act: (bench: Bench) => Promise<void>): Promise<void> {
  const bench = new Bench(given);
  try {
    await act(bench);
  } finally {
    await bench.clean();
  }
}

/** A spec that sets nothing but the image and a command that runs until it is stopped. */
function plainSpec(image: string): ContainerSpec {
  return { ...emptyContainerSpec(image), command: ['sleep', '1000'], stopSignal: 'SIGKILL' };
}

function isEngineError(code: EngineError['code']): (error: unknown) => boolean {
  return (error) => {
    ok(error instanceof EngineError, `not an EngineError: ${String(error)}`);
    equal(error.code, code, error.message);
    return true;
  };
}

async function describesNode(given: EngineUnderTest): Promise<void> {
  await onBench(given, async ({ engine, signal }) => {
    const node = await engine.describe(signal);
    notEqual(node.hostname, '');
    equal(node.platform.os, 'linux');
    ok(node.resources.nanoCpus >= 1_000_000_000);
    ok(node.resources.memoryBytes > 0);
    notEqual(node.engine.version, '');
  });
}

async function knowsImages(given: EngineUnderTest): Promise<void> {
  await onBench(given, async ({ engine, image, signal }) => {
    const id = await engine.findImage(image, signal);
    notEqual(id, undefined);
    equal(await engine.findImage('127.0.0.1:1/case/none:1', signal), undefined);
    const listed = (await engine.listImages(signal)).find((each) => each.id === id);
    ok(listed?.references.includes(image), `${image} is listed under ${listed?.references.join(' ')}`);
    ok((listed?.sizeBytes ?? 0) > 0);
    await engine.removeImage('127.0.0.1:1/case/none:1', signal);
  });
}

async function failsPull(given: EngineUnderTest): Promise<void> {
  await onBench(given, async ({ engine, signal }) => {
    await rejects(engine.pullImage('127.0.0.1:1/case/none:1', '', signal), (error) => {
      isEngineError('pull-failed')(error);
      return error instanceof EngineError && error.retry === 'temporary';
    });
  });
}

async function keepsUsedImage(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    await bench.create();
    await rejects(bench.engine.removeImage(bench.image, bench.signal), isEngineError('conflict'));
    notEqual(await bench.engine.findImage(bench.image, bench.signal), undefined);
  });
}

async function tellsDiskUsage(given: EngineUnderTest): Promise<void> {
  await onBench(given, async ({ engine, signal }) => {
    const { usedBytes, totalBytes } = await engine.diskUsage(signal);
    ok(usedBytes > 0 && usedBytes <= totalBytes, `${usedBytes} of ${totalBytes} bytes are used`);
  });
}

async function refusesUnknownImage(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    await rejects(bench.create({ image: '127.0.0.1:1/case/none:1' }), isEngineError('image-not-found'));
  });
}

async function adoptsOwnContainer(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    equal(await bench.create(), await bench.create());
  });
}

async function refusesTakenName(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    await bench.create();
    const rival = bench.create({}, { labels: { [TASK_ID_LABEL]: 'someone-else' } });
    await rejects(rival, isEngineError('conflict'));
  });
}

async function showsCreated(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const labels = { [TASK_ID_LABEL]: bench.taskId, tier: 'creation' };
    const id = await bench.create({ labels: { tier: 'spec', team: 'red' } }, { labels });
    const found = await bench.inspect(id);
    equal(found?.status, 'created');
    equal(found?.name, `case.1.${bench.taskId}`);
    equal(found?.image, bench.image);
    deepEqual({ tier: found?.labels['tier'], team: found?.labels['team'] }, { tier: 'creation', team: 'red' });
    equal(await bench.inspect('nothing-of-this-name'), undefined);
  });
}

async function startsOnce(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    const first = await bench.inspect(id);
    await bench.engine.startContainer(id, bench.signal);
    const second = await bench.inspect(id);
    equal(first?.status, 'running');
    ok((first?.pid ?? 0) > 0);
    ok((first?.startedAtMs ?? 0) > 0);
    equal(first?.health, 'none');
    equal(second?.pid, first?.pid);
  });
}

async function refusesMissingStart(given: EngineUnderTest): Promise<void> {
  await onBench(given, async ({ engine, signal }) => {
    await rejects(engine.startContainer('nothing-of-this-name', signal), isEngineError('not-found'));
  });
}

async function keepsExitCode(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create({ command: ['sh', '-c', 'exit 3'] });
    await bench.engine.startContainer(id, bench.signal);
    const ended = await bench.ended(id);
    equal(ended.exitCode, 3);
    equal(ended.pid, 0);
    // Not compared with the start: Docker may note the start of a process this short after its end.
    ok(ended.finishedAtMs > 0);
  });
}

async function stopsRepeatedly(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    await bench.engine.stopContainer(id, 500, bench.signal);
    equal((await bench.inspect(id))?.status, 'exited');
    await bench.engine.stopContainer(id, 500, bench.signal);
    await bench.engine.stopContainer('nothing-of-this-name', 500, bench.signal);
  });
}

async function killsRepeatedly(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    await bench.engine.killContainer(id, bench.signal);
    equal((await bench.ended(id)).exitCode, 137);
    await bench.engine.killContainer(id, bench.signal);
    await bench.engine.killContainer('nothing-of-this-name', bench.signal);
  });
}

async function removesRepeatedly(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    await Promise.all([bench.engine.removeContainer(id, bench.signal), bench.engine.removeContainer(id, bench.signal)]);
    equal(await bench.inspect(id), undefined);
    await bench.engine.removeContainer(id, bench.signal);
  });
}

async function measures(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    equal(await bench.engine.measureContainer(id, bench.signal), undefined);
    await bench.engine.startContainer(id, bench.signal);
    const usage = await bench.engine.measureContainer(id, bench.signal);
    ok(usage !== undefined && usage.cpuNanos > 0 && usage.memoryBytes > 0);
    await bench.engine.removeContainer(id, bench.signal);
    equal(await bench.engine.measureContainer(id, bench.signal), undefined);
  });
}

async function listsByLabel(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    const byValue = await bench.engine.listContainers({ name: TASK_ID_LABEL, value: bench.taskId }, bench.signal);
    const byName = await bench.engine.listContainers({ name: TASK_ID_LABEL }, bench.signal);
    const other = await bench.engine.listContainers({ name: TASK_ID_LABEL, value: 'no-such-task' }, bench.signal);
    deepEqual([byValue.map((found) => found.id), other], [[id], []]);
    ok(byName.some((found) => found.id === id));
  });
}

async function tellsEvents(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const stop = new AbortController();
    const events = bench.engine.events(TASK_ID_LABEL, stop.signal);
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    await bench.engine.killContainer(id, bench.signal);
    await bench.ended(id);
    await bench.engine.removeContainer(id, bench.signal);
    const actions: string[] = [];
    for await (const event of events) {
      if (!('containerId' in event) || event.containerId !== id) continue;
      equal(event.labels[TASK_ID_LABEL], bench.taskId);
      if (event.action !== 'kill') actions.push(event.action);
      if (event.action === 'destroy') stop.abort();
    }
    deepEqual(actions, ['create', 'start', 'die', 'destroy']);
  });
}

async function givesLogs(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const startedAtMs = Date.now();
    const id = await bench.create({ command: ['sh', '-c', 'echo one; echo two >&2'] });
    await bench.engine.startContainer(id, bench.signal);
    await bench.ended(id);
    const lines: string[] = [];
    for await (const piece of bench.engine.logs(id, { follow: false }, bench.signal)) {
      ok(piece.timestampMs >= startedAtMs - 1000);
      lines.push(`${piece.stream} ${new TextDecoder().decode(piece.data)}`);
    }
    // The two streams are read apart, so their order is not promised.
    deepEqual(lines.sort(), ['stderr two\n', 'stdout one\n']);
  });
}

async function managesNetworks(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const network = bench.network(1);
    await bench.engine.ensureNetwork(network, bench.signal);
    await bench.engine.ensureNetwork(network, bench.signal);
    const changed = { ...network, labels: { ...network.labels, 'com.skep.generation': '2' } };
    await bench.engine.ensureNetwork(changed, bench.signal);
    const mine = (await bench.engine.listNetworks('com.skep.case', bench.signal)).filter(
      (found) => found.name === network.name,
    );
    deepEqual(
      mine.map((found) => found.labels),
      [changed.labels],
    );
    await bench.engine.removeNetwork(network.name, bench.signal);
    await bench.engine.removeNetwork(network.name, bench.signal);
    deepEqual(await bench.engine.listNetworks(`com.skep.case=${bench.taskId}`, bench.signal), []);
  });
}

async function givesAddresses(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const first = bench.network(1);
    const second = bench.network(2);
    await bench.engine.ensureNetwork(first, bench.signal);
    await bench.engine.ensureNetwork(second, bench.signal);
    const wanted = { [first.name]: replaceHost(first.subnet, 11), [second.name]: replaceHost(second.subnet, 12) };
    const networks = Object.entries(wanted).map(([name, address]) => ({ name, address }));
    const id = await bench.create({}, { networks });
    await bench.engine.startContainer(id, bench.signal);
    deepEqual((await bench.inspect(id))?.addresses, wanted);
    const replacement = bench.engine.ensureNetwork({ ...first, internal: false }, bench.signal);
    await rejects(replacement, isEngineError('conflict'));
  });
}

async function runsWithoutNetwork(given: EngineUnderTest): Promise<void> {
  await onBench(given, async (bench) => {
    const id = await bench.create();
    await bench.engine.startContainer(id, bench.signal);
    const found = await bench.inspect(id);
    deepEqual(
      Object.values(found?.addresses ?? {}).filter((address) => address !== ''),
      [],
    );
  });
}

function replaceHost(subnet: string, host: number): string {
  return subnet.replace(/\.0\/\d+$/, `.${host}`);
}
