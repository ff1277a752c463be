// Counts sequential round trips. Calls are held until the command can do nothing more, and then answered together.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { PassThrough } from 'node:stream';
import { LocalChannel } from '@skep/adapter-grpc/local';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { runCommandLine } from '../testing/captured-terminal.ts';
import { fakeLeader } from '../testing/fake-leader.ts';
import { FakeManager } from '../testing/fake-manager.ts';

const NO_CHANGES = { services: [], networks: [], nodes: [], secrets: [], configs: [], volumes: [], waitingTasks: 0 };
const realClient = Object.getOwnPropertyDescriptor(LocalChannel.prototype, 'client').value;

let manager;
let directory;
let stubs;
let held = [];

function hold(name, answer) {
  return new Promise((resolve) => held.push({ name, answer, resolve }));
}

/** The methods for networks, secrets or configs, none of whose updates changes anything. */
function objectStubs(Kind) {
  const kind = Kind.toLowerCase();
  const stored = new Map();
  return {
    [`list${Kind}s`]: () => ({ [`${kind}s`]: [...stored.values()], nextPageToken: '' }),
    [`get${Kind}`]: ({ reference }) => ({ [kind]: stored.get(reference) }),
    [`update${Kind}`]: (request) => ({ [kind]: stored.get(request[`${kind}Id`]) }),
    [`create${Kind}`]: ({ spec }) => {
      const id = spec.annotations.name;
      return { [kind]: stored.set(id, { id, spec, meta: { versionIndex: 1 } }).get(id) };
    },
  };
}

function dialDockerApi() {
  const responses = new PassThrough({ objectMode: true });
  const send = (text, end) => responses.write({ data: Buffer.from(text), end });
  void hold('dial', () => undefined).then(() => send('', false));
  const write = async ({ data }) => {
    const path = /^(?:GET|POST) (\S+)/.exec(String(data))?.[1];
    const answer = path?.endsWith('/start')
      ? '101 OK\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'
      : '200 OK\r\n\r\n{"Id":"e","ExitCode":0}';
    if (path) void hold(path, () => undefined).then(() => send(`HTTP/1.1 ${answer}`, true));
  };
  return { responses, write, end() {}, cancel() {} };
}

async function* subscribeLogs({ services }) {
  const tasks = manager.tasks.filter(({ serviceId }) => services.includes(serviceId));
  const lines = tasks.map((task) => ({ ...task, taskId: task.id, stream: 'stdout', data: Buffer.from('up\n') }));
  yield await hold('subscribeLogs', () => ({ lines, warning: '' }));
}

beforeEach(async () => {
  directory = mkdtempSync(`${tmpdir()}/skep-trips-`);
  manager = await FakeManager.start();
  manager.servicesPerPage = 1_000;
  manager.taskOf = () => ({ status: { state: 'running', container: { containerId: 'c', pid: 1, exitCode: 0 } } });
  const state = { verdict: 'succeeded', warnings: [], message: '', completedCount: 0, desiredCount: 0 };
  stubs = {
    ...Object.assign({}, ...['Network', 'Secret', 'Config', 'Volume'].map(objectStubs)),
    planChanges: () => NO_CHANGES,
    resolveImage: () => ({ digest: `sha256:${'a'.repeat(64)}`, platforms: [] }),
    judgeServices: ({ changes }) => ({ states: changes.map(({ serviceId }) => ({ ...state, serviceId })) }),
    listProblems: () => ({ problems: [] }),
    ...fakeLeader(manager),
  };
  vi.spyOn(LocalChannel.prototype, 'client').mockImplementation(function (service) {
    const methods = Object.entries(realClient.call(this, service)).map(([name, real]) => [
      name,
      // A slow machine tells the leader that it is alive, for which nothing waits.
      async (request, options) =>
        request.step === 'renew' ? {} : hold(name, () => (stubs[name] ?? real)(request, options)),
    ]);
    return { ...Object.fromEntries(methods), dialDockerApi, subscribeLogs };
  });
});

afterEach(async () => {
  vi.restoreAllMocks();
  await manager.stop();
  rmSync(directory, { recursive: true });
});

/** The calls of each round trip. */
async function tripsOf(line, code = 0) {
  const environment = { SKEP_HOST: manager.address, DOCKER_HOST: 'none', COMPOSE_FILE: `${directory}/compose.yaml` };
  let outcome;
  void runCommandLine(line.split(' '), { environment }).then((ended) => (outcome = ended));
  const trips = [];
  while (outcome === undefined) {
    await vi.dynamicImportSettled();
    // A command that is reading a file is not waiting for an answer.
    if (process.getActiveResourcesInfo().some((kind) => /FSReq|CloseReq/.test(kind))) continue;
    const calls = held;
    held = [];
    if (calls.length > 0) trips.push(calls.map(({ name }) => name));
    const answers = calls.map(async ({ answer }) => answer());
    await Promise.allSettled(answers);
    for (const [at, { resolve }] of calls.entries()) resolve(answers[at]);
  }
  expect(outcome.code, outcome.err).toBe(code);
  return trips;
}

/** Each service has a network, a secret and a config of its own. */
function deploy(serviceCount, tagCount = 8) {
  const each = (make) =>
    Object.fromEntries(Array.from({ length: serviceCount }, (_, at) => [`s${at}x`, make(`s${at}x`, at)]));
  const services = each((name, at) => ({
    ...{ image: `app:${at % tagCount}`, deploy: { replicas: 3 } },
    ...{ networks: [name], secrets: [name], configs: [name] },
  }));
  const files = each(() => ({ file: './content' }));
  writeFileSync(`${directory}/content`, 'text');
  writeFileSync(
    `${directory}/compose.yaml`,
    JSON.stringify({ services, networks: each(() => ({})), secrets: files, configs: files }),
  );
  return tripsOf('stack deploy --detach shop');
}

const COUNTS = {
  'service ls': 1,
  'service ps shop_s0x shop_s1x': 1,
  'service logs --tail 5 shop_s0x shop_s1x': 2,
  'stack ls': 1,
  'stack ps shop': 2,
  'node ls': 1,
  status: 1,
  'exec shop_s0x true': 4,
  'stack plan shop': 4,
  'stack deploy --detach shop': 7,
  'stack deploy shop': 9,
};

it.each([8, 80])('takes a fixed number of round trips with %i unchanged services', async (serviceCount) => {
  await deploy(serviceCount);
  for (const [line, count] of Object.entries(COUNTS)) {
    const trips = (await tripsOf(line)).map((calls) => [...new Set(calls)].join('+'));
    expect.soft(trips.length, `${line}: ${trips.join(', ')}`).toBe(count);
  }
});

it('asks for the services of other stacks once in a deploy, and without their statuses', async () => {
  await deploy(1);
  const requests = [];
  stubs.listServices = (request) => {
    requests.push(request);
    const services = [...manager.services.values()];
    return { services, statuses: [], nextPageToken: '' };
  };
  await tripsOf('stack deploy shop');
  expect(requests.filter(({ labels }) => labels['com.docker.stack.namespace'] !== 'shop')).toMatchObject([
    { withoutStatuses: true },
  ]);
});

it('learns without another round trip that an unchanged stack still answers errors', async () => {
  await deploy(1);
  const newest = { stack: 'shop', number: 3, state: 'failed', error: '', failedPaths: { items: ['/'] } };
  stubs.listRevisions = () => ({ revisions: [newest] });
  expect((await tripsOf('stack deploy shop', 3)).at(-1)).toEqual(['listRevisions', 'judgeServices']);
});

const sizesOf = (trips, method) => trips.map((calls) => calls.filter((name) => name === method).length).filter(Boolean);

it('looks each tag up once, and no more at a time than a node takes', async () => {
  expect(sizesOf(await deploy(30, 20), 'resolveImage')).toEqual([8, 8, 4]);
});
