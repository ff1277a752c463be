import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { eventually, releasedProgram } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const fixture = clusterForFile('users', { managers: 3, workers: 1 });
const directory = mkdtempSync(path.join(tmpdir(), 'skep-users-'));
afterAll(() => rmSync(directory, { recursive: true }));

const PASSWORD = 'correct-horse-battery';
const PROBE = fileURLToPath(new URL('./call-every-rpc.ts', import.meta.url));
const TABLE = fileURLToPath(new URL('../../../../docs/reference/access-grpc.md', import.meta.url));
const env = { SKEP_CONFIG: directory };
const within = (what) => ({ timeoutMs: SETTLE_TIMEOUT_MS, what });
const root = (...args) => fixture.cluster.mustSwarmctl(args);
/** Runs swarmctl on a machine outside the cluster. */
const remote = (...args) => fixture.cluster.client.exec([releasedProgram('swarmctl'), ...args], { env });
const as = (user, ...args) => remote('--context', user, ...args);

async function must(user, ...args) {
  const { code, stdout, stderr } = await as(user, ...args);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function addUser(name, ...flags) {
  const bundle = path.join(directory, `${name}.tar`);
  await root('user', 'create', name, ...flags, '--output', bundle);
  expect(statSync(bundle).mode & 0o777).toBe(0o600);
  expect((await remote('context', 'import', name, bundle)).code).toBe(0);
}

function stackFile(name, extra = '') {
  const file = path.join(directory, `${name}.yml`);
  writeFileSync(path.join(directory, 'key'), PASSWORD);
  writeFileSync(
    file,
    `services:
  web:
    image: skep/web:1
    command: [sh, -c, "echo hello from ${name}; sleep 1000"]
    stop_grace_period: 1s
    environment: { PASSWORD: ${PASSWORD} }
    secrets: [key]
    deploy: { update_config: { monitor: 1s } }
    ${extra}
secrets: { key: { file: ./key } }
`,
  );
  return ['stack', 'deploy', '--no-resolve-image', '-c', file, name];
}

const denied = (text) => ({ code: 1, stderr: expect.stringContaining(text) });

beforeAll(async () => {
  await addUser('viewer', '--role', 'viewer');
  await addUser('operator', '--role', 'operator');
  await addUser('ci', '--role', 'operator', '--stack', 'shop', '--expires', '90d');
  await addUser('admin', '--role', 'admin');
  await Promise.all([must('ci', ...stackFile('shop')), must('operator', ...stackFile('blog'))]);
});

describe('users on another machine', () => {
  it('lets a viewer read state and logs, but no values, and change nothing', async () => {
    expect(await must('viewer', 'service', 'logs', 'shop_web')).toContain('hello from shop');
    const inspected = await must('viewer', 'service', 'inspect', 'shop_web');
    expect(inspected).toContain('PASSWORD=<redacted>');
    expect(inspected).not.toContain(PASSWORD);
    expect(await must('viewer', 'info')).toContain('manager');
    expect(await as('viewer', 'join-token', 'worker')).toMatchObject(denied('needs the admin role'));
    expect(await as('viewer', 'service', 'scale', 'shop_web=2')).toMatchObject(denied('needs the operator role'));
  });

  it('keeps an operator within its stack, and away from root', async () => {
    expect(await must('ci', 'service', 'ls', '--format', '{{.Name}}')).toBe('shop_web\n');
    await must('ci', 'service', 'scale', 'shop_web=2');
    expect(await as('ci', 'service', 'logs', 'blog_web')).toMatchObject(denied('belongs to another stack'));
    expect(await as('ci', 'service', 'rm', 'blog_web')).toMatchObject(denied('belongs to another stack'));
    const steal = await as('ci', 'service', 'update', '--secret-add', 'blog_key', 'shop_web');
    expect(steal).toMatchObject(denied('blog_key'));
    const before = await root('service', 'inspect', 'shop_web');
    const binding = await as('ci', ...stackFile('shop', 'volumes: ["/:/host"]'));
    expect(binding).toMatchObject(denied('the bind mount of /, which amounts to root'));
    expect(await root('service', 'inspect', 'shop_web')).toBe(before);
  });

  it('keeps an operator from a volume that already binds a path of a node', async () => {
    const body = { Name: 'outside', DriverOpts: { type: 'none', o: 'bind', device: directory } };
    const { dockerSocket } = fixture.cluster.node('w1').host;
    const post = [
      'curl',
      '-fsS',
      '--unix-socket',
      dockerSocket,
      '--json',
      JSON.stringify(body),
      'http://d/volumes/create',
    ];
    expect((await fixture.cluster.client.exec(post)).code).toBe(0);
    await eventually(
      async () => expect(await root('node', 'inspect', 'w1')).toContain('outside'),
      within('the report'),
    );
    const mounting = await as('operator', 'service', 'update', '--mount-add', 'source=outside,target=/o', 'blog_web');
    expect(mounting).toMatchObject(denied('root on a node'));
  });

  it('ends the open streams of a removed user at once', async () => {
    await addUser('leaver', '--role', 'viewer');
    const argv = [releasedProgram('swarmctl'), '--context', 'leaver', 'service', 'logs', '-f', 'shop_web'];
    const output = path.join(directory, 'followed');
    writeFileSync(output, '');
    const following = fixture.cluster.client.exec(['sh', '-c', `"$@" > ${output}`, 'sh', ...argv], { env });
    await eventually(async () => expect(readFileSync(output, 'utf8')).toContain('hello'), within('the first line'));
    await must('admin', 'user', 'rm', 'leaver');
    expect(await following).toMatchObject(denied('was removed'));
    expect(await as('leaver', 'service', 'ls')).toMatchObject(denied('was removed'));
  });

  it('revokes a bundle that is replaced', async () => {
    await addUser('forgetful', '--role', 'viewer');
    const bundle = path.join(directory, 'second.tar');
    await must('admin', 'user', 'update', 'forgetful', '--role', 'operator', '--output', bundle);
    expect(await as('forgetful', 'node', 'ls')).toMatchObject(denied('was replaced'));
    await remote('context', 'import', '--force', 'forgetful', bundle);
    await must('forgetful', 'network', 'create', 'mine');
  });

  it('fails over when the leader dies, and keeps the audit log', async () => {
    const leader = await fixture.leader();
    await leader.kill();
    const records = JSON.parse(await must('admin', 'audit', '--user', 'ci', '--since', '1d', '--format', 'json'));
    const summary = records.map(({ action, objectName, outcome }) => `${action} ${objectName} ${outcome}`);
    expect(summary.filter((line) => line.startsWith('createService'))).toEqual(['createService shop_web succeeded']);
    expect(summary).toContain('removeService blog_web denied');
    expect(new Set(records.map(({ source }) => source))).toEqual(new Set([fixture.cluster.client.address]));
    const everything = await must('admin', 'audit');
    expect(everything).toMatch(/ anonymous .* join +node w1 +succeeded/);
    expect(everything).toMatch(/ login +denied: The user of this bundle was removed/);
    expect(everything).not.toMatch(new RegExp(`${PASSWORD}|SWMTKN`));
    await leader.start();
    await eventually(() => fixture.nodes(leader), within('the old leader is back'));
  });
});

// Run this file with "vitest --update" to rewrite the table.
it('admits each caller to the RPCs in the reference, and to no others', async () => {
  const { cluster } = fixture;
  await addUser('removed', '--role', 'admin');
  await root('user', 'rm', 'removed');
  const userOf = (name) => ({
    kind: 'user',
    ...JSON.parse(readFileSync(`${directory}/contexts/${name}.json`, 'utf8')),
  });
  const nodeOf = (node) => {
    const read = (file) => readFileSync(`${node.stateDirectory}/certificates/${file}`, 'utf8');
    return { rootCertificatePem: read('root.crt'), certificatePem: read('node.crt'), privateKeyPem: read('node.key') };
  };
  const leader = await fixture.leader();
  const [follower] = await fixture.followers();
  const address = `${leader.host.address}:2377`;
  // The last ones change the cluster.
  const callers = {
    'No certificate': [address, { kind: 'anonymous', rootCertificatePem: userOf('admin').rootCertificatePem }],
    'Removed user': [address, userOf('removed')],
    Viewer: [address, userOf('viewer')],
    Operator: [address, userOf('operator')],
    Worker: [address, nodeOf(cluster.node('w1'))],
    Admin: [address, userOf('admin')],
    Manager: [address, nodeOf(follower)],
    'Local socket': [`unix://${leader.socketPath}`],
  };
  // The admin's calls start a root rotation. It waits for this worker, so that the certificates above stay valid.
  await cluster.node('w1').kill();
  const columns = [];
  for (const [target, credentials] of Object.values(callers)) {
    const argv = [process.execPath, PROBE, target, ...(credentials ? [JSON.stringify(credentials)] : [])];
    const { code, stdout, stderr } = await cluster.client.exec(argv);
    expect(code, stderr).toBe(0);
    columns.push(JSON.parse(stdout));
  }

  // Two handlers answer permission-denied to the empty request of a caller that was admitted.
  const refusal = /^(permission-denied|unauthenticated|unimplemented): (?!Task {2}is not|The cluster is at feature)/;
  const cellOf = (outcome) => (refusal.test(outcome) ? '' : 'yes');
  const rows = Object.keys(columns[0])
    .toSorted()
    .map((rpc) => `| \`${rpc}\` | ${columns.map((column) => cellOf(column[rpc])).join(' | ')} |\n`);
  const [introduction] = readFileSync(TABLE, 'utf8').split('| RPC |');
  const header = `| RPC | ${Object.keys(callers).join(' | ')} |\n|---|${'---|'.repeat(columns.length)}\n`;
  await expect(`${introduction}${header}${rows.join('')}`).toMatchFileSnapshot(TABLE);
});
