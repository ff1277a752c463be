import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { buildTestImage, eventually, LabCluster, needsPrograms, releasedProgram, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterFixture, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER } from '../docker-pool.ts';
import { expectIntact } from '../losses.ts';
import { DB_SERVICE, POSTGRES, PREFIX } from '../postgres-service.ts';

const PASSWORD = ' two\nlines \n';

// This kernel has no IPVS, so Swarm can run neither virtual IPs nor ingress ports.
const DB = DB_SERVICE.replace('ports: ["5432:5432"]', 'ports: [{ target: 5432, published: 5432, mode: host }]')
  .replace('    deploy:', '    secrets: [password]\n    deploy:\n      endpoint_mode: dnsrr')
  .replaceAll('interval: 1s', 'interval: 1s\n      timeout: 30s');
const COMPOSE_FILE = `
version: "3.9"
services:${DB}
  cache:
    image: skep/web:1
    volumes: [/scratch]
    configs: [motd]
    deploy:
      endpoint_mode: dnsrr
      update_config: { monitor: 1s }
      placement: { constraints: [node.labels.disk == ssd] }
  agent:
    image: skep/web:1
    networks: [default, shared]
    deploy: { mode: global, endpoint_mode: dnsrr, update_config: { monitor: 1s } }
networks:
  shared: { attachable: true }
volumes:
  pgdata:
secrets:
  password: { file: ./password }
configs:
  motd: { file: ./motd }
`;

const fixture = new ClusterFixture();
const swarmctl = (...args) => fixture.cluster.mustSwarmctl(args);
const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const file = (name) => `${fixture.cluster.client.directory}/${name}`;

async function dockerAt(socket, ...args) {
  const env = { DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: file('docker') };
  const { code, stdout, stderr } = await runCommand([DOCKER, ...args], { env, timeoutMs: SETTLE_TIMEOUT_MS });
  if (code !== 0) throw new Error(`docker ${args.join(' ')}: ${stderr}`);
  return stdout;
}

const docker = (node, ...args) => dockerAt(fixture.cluster.node(node).host.dockerSocket, ...args);

/** The one running container of a service, in whichever cluster. */
async function only(service) {
  const found = [];
  for (const { name } of fixture.cluster.workers) {
    const filter = `label=com.docker.swarm.service.name=${service}`;
    const lines = await docker(name, 'ps', '--filter', filter, '--format', '{{.ID}} {{.Label "com.skep.node.id"}}');
    for (const [id, skep] of lines.match(/.+/g)?.map((line) => line.split(' ')) ?? []) {
      found.push({ node: name, id, cluster: skep === '' ? 'swarm' : 'skep' });
    }
  }
  expect(found).toHaveLength(1);
  return found[0];
}

const exec = (service, ...command) =>
  until(`a command in ${service}`, async () => {
    const { node, id } = await only(service);
    return docker(node, 'exec', id, ...command);
  });
const sql = (statement) =>
  exec('shop_db', `${PREFIX}/bin/psql`, '-h', '127.0.0.1', '-U', 'postgres', '-XAtc', statement);
const scratch = () => exec('shop_cache', 'sh', '-c', 'stat -c "%u %a" /scratch /scratch/note; cat /scratch/note');
const containers = async () =>
  (await Promise.all(['shop_db', 'shop_cache', 'shop_agent'].map((name) => fixture.runningTasks(name))))
    .flat()
    .map(containerOf)
    .sort();

// Each step changes the clusters for the next.
describe('importing a Swarm', needsPrograms({ postgres: POSTGRES, docker: DOCKER }), () => {
  let home;

  beforeAll(async () => {
    const images = [await buildTestImage()];
    fixture.cluster = await LabCluster.create({ name: 'it-import', managerCount: 1, workerCount: 3, images });
    const address = fixture.cluster.node('w1').host.address;
    await docker('w1', 'swarm', 'init', '--advertise-addr', address);
    for (const [node, role] of Object.entries({ w2: 'manager', w3: 'worker' })) {
      const token = (await docker('w1', 'swarm', 'join-token', '--quiet', role)).trim();
      await docker(node, 'swarm', 'join', '--token', token, `${address}:2377`);
    }
    const labelled = (await docker('w3', 'info', '--format', '{{.Swarm.NodeID}}')).trim();
    await docker('w1', 'node', 'update', '--label-add', 'disk=ssd', labelled);
    writeFileSync(file('compose.yaml'), COMPOSE_FILE);
    writeFileSync(file('password'), PASSWORD);
    writeFileSync(file('motd'), 'welcome');
    await docker('w1', 'stack', 'deploy', '--resolve-image', 'never', '-c', file('compose.yaml'), 'shop');
    const job = ['--name', 'migrate', '--mode', 'replicated-job', 'skep/web:1', 'true'];
    await docker('w1', 'service', 'create', '--no-resolve-image', '--quiet', ...job);
    await until('Swarm runs the stack', async () => {
      const replicas = await docker('w1', 'stack', 'services', '--format', '{{.Replicas}}', 'shop');
      expect(replicas.trim().split('\n').sort()).toEqual(['1/1', '1/1', '3/3']);
    });
    await sql("create table rows as select 'swarm' as name");
    await exec(
      'shop_cache',
      'sh',
      '-c',
      'echo one > /scratch/note; chmod 750 /scratch /scratch/note; chown -R 7 /scratch',
    );
    home = (await only('shop_db')).node;
    await docker(home === 'w1' ? 'w2' : 'w1', 'volume', 'create', 'shop_pgdata');
  });

  afterAll(async () => {
    fixture.closeChannels();
    await fixture.maybeCluster?.destroy();
  });

  it('plans without a change, and moves nothing while a secret has no value', async () => {
    const plan = await fixture.cluster.swarmctl(['import', 'swarm', '--plan', '--with-secrets']);
    expect(plan).toMatchObject({ code: 0, stderr: expect.stringContaining('stale copy of shop_pgdata') });
    expect(plan.stdout).toContain(`shop_pgdata stays on ${home}, pinned`);
    expect(plan.stdout).toMatch(/shop_db +down for one restart/);
    const refused = await fixture.cluster.swarmctl(['import', 'swarm', '--yes']);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('Secret shop_password has no value') });
    expect(await swarmctl('network', 'ls')).not.toContain('shop');
    expect((await fixture.cluster.swarmctl(['import', 'swarm', '--finish', '--yes'])).code).toBe(1);
  });

  it('continues an import that was killed, and keeps the data, the secret and the config', async () => {
    const args = ['import', 'swarm', '--with-secrets', '--yes'];
    const env = { ...process.env, SKEP_HOST: `unix://${fixture.cluster.managers[0].socketPath}` };
    const first = spawn(releasedProgram('swarmctl'), args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    first.stdout.on('data', (text) => String(text).includes('Saving /scratch') && first.kill('SIGKILL'));
    expect(await once(first, 'exit')).toEqual([null, 'SIGKILL']);
    await swarmctl(...args);

    expect(await only('shop_db')).toMatchObject({ node: home, cluster: 'skep' });
    await sql("insert into rows values ('skep')");
    expectIntact('rows', await sql('select name from rows'), 'swarm\nskep\n');
    expect(await exec('shop_db', 'cat', '/run/secrets/password')).toBe(PASSWORD);
    expect(await exec('shop_cache', 'cat', '/motd')).toBe('welcome');
    expectIntact('files', await scratch(), '7 750\n7 750\none\n');
    expect(await fixture.tasks('migrate')).toEqual([]);
    expect(await swarmctl('audit')).toMatch(/importSwarmSecret.*shop_password/);
  });

  it('restarts nothing when either command line deploys the original file', async () => {
    const before = await containers();
    await swarmctl('stack', 'deploy', '-c', file('compose.yaml'), 'shop');
    const socket = fixture.cluster.managers[0].dockerApiSocketPath;
    await dockerAt(socket, 'stack', 'deploy', '--resolve-image', 'never', '-c', file('compose.yaml'), 'shop');
    await swarmctl('stack', 'deploy', '-c', file('compose.yaml'), 'shop');
    expect(before).toHaveLength(5);
    expect(await containers()).toEqual(before);
  });

  it('goes back to Swarm with what was written since', async () => {
    await exec('shop_cache', 'sh', '-c', 'echo two >> /scratch/note');
    await swarmctl('import', 'swarm', '--undo', '--yes');
    expect(await only('shop_db')).toMatchObject({ node: home, cluster: 'swarm' });
    expectIntact('rows', await sql('select name from rows'), 'swarm\nskep\n');
    expectIntact('files', await scratch(), '7 750\n7 750\none\ntwo\n');
    expect(await swarmctl('service', 'ls', '--quiet')).toBe('');
    expect((await docker('w1', 'service', 'ps', '--quiet', 'migrate')).trim().split('\n')).toHaveLength(1);
  });

  it('imports again, and makes the engines leave the Swarm without a restart', async () => {
    await swarmctl('import', 'swarm', '--yes');
    const before = await containers();
    await swarmctl('import', 'swarm', '--finish', '--yes');
    for (const { name } of fixture.cluster.workers) {
      expect(await docker(name, 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('inactive\n');
    }
    expect(await containers()).toEqual(before);
    const query = [`${PREFIX}/bin/psql`, '-h', fixture.cluster.node(home).host.address, '-U', 'postgres', '-XAtc'];
    const rows = await fixture.cluster.client.exec([...query, 'select name from rows']);
    expect(rows.code, rows.stderr).toBe(0);
    expectIntact('rows', rows.stdout, 'swarm\nskep\n');
    expect(await exec('shop_cache', 'nc', 'db', '5432', '-e', 'true')).toBe('');
    expectIntact('files', await scratch(), '7 750\n7 750\none\ntwo\n');
  });
});
