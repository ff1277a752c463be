import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { checkRedis, RedisArchive } from '@skep/adapter-redis';
import { parseRedisUrl } from '@skep/objects';
import { archiveContract, eventually, Lab, mustRunCommand, needsPrograms } from '@skep/testing';
import { GenericContainer, Wait } from 'testcontainers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { buildRedisImage, REDIS_IMAGE, REDIS_SERVER } from '../redis-image.ts';
import { freePort, redisCli, relayTo, startRedis, testDirectory } from './redis-servers.ts';

const { signal } = new AbortController();
const EVENTS = { kind: 'events' };
/** As the guide recommends. */
const ACL = '~skep:* +@read +@write +@scripting +@connection -@dangerous +cluster|slots';
const MIB = 1024 * 1024;

const optionsOf = (url, others = {}) => ({
  address: parseRedisUrl(url),
  clusterId: 'c1',
  ageMsMax: 3_600_000,
  sizeBytesMax: 64 * MIB,
  ...others,
});
const check = (url, others) => checkRedis(optionsOf(url, others), signal);
const soon = (what, attempt) => eventually(attempt, { timeoutMs: 60_000, what });
const entry = (major, bytes = 8, atMs = Date.now()) => ({ position: [major, 0], atMs, data: Buffer.alloc(bytes, 120) });
const logsOf = (taskId) => ({
  kind: 'logs',
  task: { taskId, taskName: 'web.1', serviceId: 's1', serviceName: 'web', nodeId: 'n1', stack: '' },
});
const add = (archive, major) => archive.append([{ stream: EVENTS, entries: [entry(major)] }], signal);
const majors = async (archive, stream = EVENTS) =>
  (await archive.read(stream, { limit: 10_000 }, signal)).map(({ position }) => position[0]);

function open(url, others) {
  const archive = new RedisArchive(optionsOf(url, others));
  onTestFinished(() => archive.close());
  return archive;
}

function runContractCase(run, url, others) {
  const clusterId = randomUUID();
  return run({ open: async (limits) => open(url, { ...others, ...limits, clusterId }) });
}

/** Server settings for TLS alone, and the certificate that a client must trust. */
async function tlsSettings() {
  const directory = testDirectory();
  const request = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis';
  const files = `-addext subjectAltName=IP:127.0.0.1 -keyout ${directory}/key -out ${directory}/crt`;
  await mustRunCommand(`${request} ${files}`.split(' '));
  const paths = [`cert-file ${directory}/crt`, `key-file ${directory}/key`, `ca-cert-file ${directory}/crt`];
  const tls = [...paths, 'port PORT', 'auth-clients no', 'replication yes', 'cluster yes'].map((line) => `tls-${line}`);
  return {
    lines: ['port 0', ...tls],
    ca: readFileSync(`${directory}/crt`, 'utf8'),
    cli: ['--tls', '--cacert', `${directory}/crt`],
  };
}

describe('the archive contract, on Redis in a container,', needsPrograms({ redis: REDIS_SERVER }), () => {
  let lab;
  let relay;

  beforeAll(async () => {
    const hosts = [{ name: 'redis', engine: true }];
    lab = await Lab.create({ name: 'it-redis', hosts, images: [await buildRedisImage()] });
    vi.stubEnv('DOCKER_HOST', `unix://${lab.host('redis').dockerSocket}`);
    // Its image cannot be pulled, and the lab removes the container.
    vi.stubEnv('TESTCONTAINERS_RYUK_DISABLED', 'true');
    const container = await new GenericContainer(REDIS_IMAGE)
      .withCommand(['redis-server', '--requirepass', 'secret'])
      .withExposedPorts(6379)
      .withWaitStrategy(Wait.forLogMessage('Ready to accept connections'))
      .start();
    relay = await relayTo(lab.host('redis'), container.getMappedPort(6379));
  });

  afterAll(async () => {
    relay?.close();
    await lab?.destroy();
  });

  it.each(archiveContract)('$title', ({ run }) =>
    runContractCase(run, `redis://127.0.0.1:${relay.port}`, { password: 'secret' }),
  );
});

describe('the Redis archive', needsPrograms({ redis: REDIS_SERVER }), () => {
  it('works as an ACL user in its own database, and says what is wrong with a login', async () => {
    const { port } = await startRedis(['requirepass other', `user skep on >hunter2 ${ACL}`, 'user idle on >hunter2']);
    const password = 'hunter2';
    for (const { run } of archiveContract) await runContractCase(run, `redis://skep@127.0.0.1:${port}/3`, { password });
    await check(`redis://skep@127.0.0.1:${port}/3`, { password });
    expect((await redisCli(port, '-a', 'other', 'info', 'keyspace')).match(/db\d+/g)).toEqual(['db3']);
    await expect(check(`redis://127.0.0.1:${port}`)).rejects.toThrow(/NOAUTH.*Check the user name/);
    await expect(check(`redis://127.0.0.1:${port}`, { password })).rejects.toThrow(/^(?!.*hunter2).*WRONGPASS/);
    await expect(check(`redis://idle@127.0.0.1:${port}`, { password })).rejects.toThrow(/NOPERM.*Allow the user/);
    await expect(check(`redis://skep@127.0.0.1:${port}/99`, { password })).rejects.toThrow(/database number/);
  });

  it('trusts a private CA only when it is given, and checks the host name', async () => {
    const { lines, ca } = await tlsSettings();
    const { port } = await startRedis(lines);
    await check(`rediss://127.0.0.1:${port}`, { ca });
    await expect(check(`rediss://127.0.0.1:${port}`)).rejects.toThrow(/self-signed.*--archive-ca-config/);
    await expect(check(`rediss://localhost:${port}`, { ca })).rejects.toThrow(/does not match/);
    await expect(check(`redis://127.0.0.1:${port}`)).rejects.toThrow(/Cannot use Redis/);
  });

  it('bounds the output of all tasks together, and keeps events out of its way', async () => {
    const { port } = await startRedis([]);
    const archive = open(`redis://127.0.0.1:${port}`, { sizeBytesMax: 4 * MIB });
    const used = async () => Number(/used_memory:(\d+)/.exec(await redisCli(port, 'info', 'memory'))[1]);
    await add(archive, 1);
    const before = await used();
    const batches = Array.from({ length: 1200 }, (_, task) => ({
      stream: logsOf(`t${task}`),
      entries: Array.from({ length: 40 }, (_, line) => entry(line + 1, 200, Date.now() - 1200 + task)),
    }));
    await archive.append(batches, signal);
    await archive.close();
    expect((await used()) - before).toBeLessThan(4 * MIB);
    const reader = open(`redis://127.0.0.1:${port}`);
    const tasks = (await reader.findTasks({ service: 'web' }, signal)).map(({ taskId }) => taskId);
    expect(tasks.length).toBeGreaterThan(200);
    expect(tasks).not.toContain('t0');
    expect((await redisCli(port, 'keys', 'skep:{c1}:logs:*')).split('\n')).toHaveLength(tasks.length);
    expect(await majors(reader, logsOf('t1199'))).toHaveLength(40);
    expect(await majors(reader)).toEqual([1]);
  });

  it('takes room from series when the others need it', async () => {
    const archive = open(`redis://127.0.0.1:${(await startRedis([])).port}`, { sizeBytesMax: 800_000 });
    const series = { kind: 'series-week' };
    const fill = (stream, length) =>
      archive.append([{ stream, entries: Array.from({ length }, (_, at) => entry(at + 1, 10_000)) }], signal);
    await fill(series, 9);
    expect(await majors(archive, series)).toHaveLength(9);
    await Promise.all([fill(EVENTS, 9), fill({ kind: 'audit' }, 9), fill(logsOf('t1'), 59)]);
    expect(await majors(archive, logsOf('t1'))).toHaveLength(59);
    expect(await majors(archive, series)).toEqual([8, 9]);
  });

  it('pages through more tasks and entries than one command returns', async () => {
    const archive = open(`redis://127.0.0.1:${(await startRedis([])).port}`);
    const numbers = Array.from({ length: 1100 }, (_, index) => index + 1);
    const batches = numbers.map((number) => ({ stream: logsOf(`t${number}`), entries: [entry(1)] }));
    await archive.append([{ stream: EVENTS, entries: numbers.map((number) => entry(number)) }, ...batches], signal);
    expect(await archive.findTasks({ service: 's1' }, signal)).toHaveLength(1100);
    expect(await majors(archive)).toEqual(numbers);
    const newest = await archive.read(EVENTS, { limit: 700, newestFirst: true }, signal);
    expect(newest.map(({ position }) => position[0])).toEqual(numbers.toReversed().slice(0, 700));
  });

  it('reads up to a size, over more bytes than one command returns', async () => {
    const archive = open(`redis://127.0.0.1:${(await startRedis([])).port}`, { sizeBytesMax: 100_000_000 });
    const entries = [1, 2, 3, 4, 5, 6, 7, 8].map((number) => entry(number, 600_000));
    await archive.append([{ stream: EVENTS, entries }], signal);
    expect(await majors(archive)).toHaveLength(8);
    expect(await archive.read(EVENTS, { limit: 500, bytesMax: 2_500_000 }, signal)).toHaveLength(5);
  });

  it('leaves no key behind once nothing is written any more', async () => {
    const { port } = await startRedis([]);
    const archive = open(`redis://127.0.0.1:${port}`, { ageMsMax: 1_000 });
    const batches = [EVENTS, logsOf('t1')].map((stream) => ({ stream, entries: [entry(1, 8, Date.now() + 60_000)] }));
    await archive.append(batches, signal);
    await soon('the keys expire', async () => (await redisCli(port, 'dbsize')) === '0');
  });

  it('fails fast while Redis is frozen or down, and reconnects', async () => {
    const { port, process } = await startRedis([]);
    const archive = open(`redis://127.0.0.1:${port}`);
    await add(archive, 1);
    process.kill('SIGSTOP');
    await expect(archive.read(EVENTS, { limit: 1 }, AbortSignal.timeout(10))).rejects.toThrow(/aborted/);
    await expect(add(archive, 2)).rejects.toThrow(/no answer within 4 s/);
    await expect(archive.read(EVENTS, { limit: 1 }, AbortSignal.timeout(100))).rejects.toThrow(/no answer/);
    process.kill('SIGCONT');
    await soon('a write after the freeze', () => add(archive, 3));
    process.kill('SIGKILL');
    await once(process, 'exit');
    await soon('a refusal', () => expect(add(archive, 4)).rejects.toThrow(/ECONNREFUSED/));
    await startRedis([], { port });
    await soon('a write after the restart', () => add(archive, 5));
    expect(await majors(archive)).toEqual([5]);
  });

  it('follows a Sentinel failover, over TLS and with two passwords', async () => {
    const { lines, ca, cli } = await tlsSettings();
    const server = [...lines, 'requirepass secret', 'masterauth secret', 'repl-diskless-sync-delay 0'];
    const primary = await startRedis(server);
    const replica = await startRedis([...server, `replicaof 127.0.0.1 ${primary.port}`]);
    const onReplica = (...args) => redisCli(replica.port, ...cli, '-a', 'secret', ...args);
    await soon('replication', async () => (await onReplica('role')).includes('connected'));
    const watch = [`monitor main 127.0.0.1 ${primary.port} 1`, 'auth-pass main secret'];
    const timing = ['down-after-milliseconds main 1000', 'failover-timeout main 3000'];
    const settings = [...lines, 'requirepass watch', ...[...watch, ...timing].map((line) => `sentinel ${line}`)];
    const stopped = await startRedis(settings, { isSentinel: true });
    stopped.process.kill('SIGSTOP');
    const { port } = await startRedis(settings, { isSentinel: true });
    const sentinels = `rediss+sentinel://127.0.0.1:${port}`;
    const login = { ca, password: 'secret', sentinelPassword: 'watch' };
    await expect(check(`${sentinels}/other`, login)).rejects.toThrow(/No such master/);
    await expect(check(`${sentinels}/main`, { ca, password: 'secret' })).rejects.toThrow(/NOAUTH/);
    await expect(check(`rediss://127.0.0.1:${replica.port}`, login)).rejects.toThrow(/This is a replica/);
    const archive = open(`rediss+sentinel://127.0.0.1:${stopped.port},127.0.0.1:${port}/main`, login);
    await soon('a write past the frozen sentinel', () => add(archive, 1));
    await soon('the copy', async () => (await onReplica('xlen', 'skep:{c1}:events')) === '1');
    primary.process.kill('SIGKILL');
    await soon('a write to the new primary', () => add(archive, 2));
    expect(await majors(archive)).toEqual([1, 2]);
  });

  it('leaves a primary that Sentinel has replaced while it is alive, and closes every connection', async () => {
    const primary = await startRedis(['repl-diskless-sync-delay 0']);
    const replica = await startRedis([`replicaof 127.0.0.1 ${primary.port}`]);
    await soon('replication', async () => (await redisCli(replica.port, 'role')).includes('connected'));
    const { port } = await startRedis([`sentinel monitor main 127.0.0.1 ${primary.port} 1`], { isSentinel: true });
    const subscribers = async () => (await redisCli(port, 'client', 'list')).match(/ sub=1 /g)?.length ?? 0;
    const archive = open(`redis+sentinel://127.0.0.1:${port}/main`);
    await add(archive, 1);
    await soon('the subscription', async () => (await subscribers()) === 1);
    await soon('the failover', async () => (await redisCli(port, 'sentinel', 'failover', 'main')) === 'OK');
    await soon('the end of the first connection', async () => (await subscribers()) === 0);
    await add(archive, 2);
    expect(await redisCli(replica.port, 'xlen', 'skep:{c1}:events')).toBe('2');
    await archive.close();
    await soon('the end of the second connection', async () => (await subscribers()) === 0);
  });

  it('keeps the contract on Redis Cluster over TLS, whichever node has its slot', async () => {
    const { lines, ca, cli } = await tlsSettings();
    const ports = [];
    for (let node = 0; node < 3; node += 1) {
      const clustered = ['cluster-enabled yes', `cluster-port ${await freePort()}`, 'requirepass secret'];
      ports.push((await startRedis([...lines, ...clustered])).port);
    }
    const on = (port, ...args) => redisCli(port, ...cli, '-a', 'secret', ...args);
    await on(ports[0], '--cluster', 'create', ...ports.map((port) => `127.0.0.1:${port}`), '--cluster-yes');
    for (const port of ports) await soon('slots', async () => (await on(port, 'cluster', 'info')).includes('state:ok'));
    const url = `rediss+cluster://127.0.0.1:${ports[0]}`;
    const login = { ca, password: 'secret' };
    for (const { run } of archiveContract) await runContractCase(run, url, login);
    // These IDs hash to the first, second and third node.
    for (const [index, clusterId] of ['b', 'c', 'a'].entries()) {
      await add(open(url, { ...login, clusterId }), 1);
      expect(await on(ports[index], 'xlen', `skep:{${clusterId}}:events`)).toBe('1');
    }
    await on(ports[0], 'acl', 'setuser', 'skep', 'on', '>hunter2', ...ACL.split(' '));
    await check(`rediss+cluster://skep@127.0.0.1:${ports[0]}`, { ca, password: 'hunter2', clusterId: 'b' });
    await expect(check(url, { ca, password: 'wrong' })).rejects.toThrow(/WRONGPASS/);
    const asStandalone = check(`rediss://127.0.0.1:${ports[0]}`, { ...login, clusterId: 'a' });
    await expect(asStandalone).rejects.toThrow(/use redis\+cluster/);
  });
});
