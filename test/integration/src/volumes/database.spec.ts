import { writeFileSync } from 'node:fs';
import { buildTestImage, eventually, LabCluster, needsPrograms } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterFixture, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { expectNoneLost } from '../losses.ts';
import { DB_SERVICE, POSTGRES, PREFIX } from '../postgres-service.ts';
import { RCLONE, useS3Repository } from '../s3-server.ts';

const VOLUME = 'shop_pgdata';

const COMPOSE_FILE = `
services:${DB_SERVICE}
    environment: { RELEASE: "\${RELEASE}" }
volumes:
  pgdata:
`;

const fixture = new ClusterFixture();
const swarmctl = (...args) => fixture.cluster.mustSwarmctl(args);
const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
const task = async () => (await fixture.running('shop_db', 1))[0];
const home = async () => fixture.workerOf(await task());
const otherThan = (...nodes) => fixture.cluster.workers.find((node) => node.isRunning && !nodes.includes(node));

function deploy(release) {
  const file = `${fixture.cluster.client.directory}/compose.yaml`;
  writeFileSync(file, COMPOSE_FILE);
  return fixture.cluster.mustSwarmctl(['stack', 'deploy', '-c', file, 'shop'], undefined, { RELEASE: release });
}

/** Runs a statement from outside the cluster, through the published port. Undefined if it was not acknowledged. */
async function sql(statement) {
  const address = `host=${otherThan().host.address} user=postgres connect_timeout=2 tcp_user_timeout=3000`;
  const { code, stdout } = await fixture.cluster.client.exec([`${PREFIX}/bin/psql`, address, '-XAtc', statement]);
  return code === 0 ? stdout : undefined;
}

/** A client that inserts one row after another, and remembers which the database has acknowledged. */
class Writer {
  readonly acknowledged = [];
  private isStopped = false;
  private readonly running = this.run();

  private async run() {
    for (let id = 1; !this.isStopped; id += 1) {
      if ((await sql(`insert into rows values (${id})`)) !== undefined) this.acknowledged.push(id);
    }
  }

  /** Waits until writes succeed again, and checks that no earlier one is lost. */
  async expectNoLoss() {
    const count = this.acknowledged.length;
    await until('more acknowledged rows', async () => expect(this.acknowledged.length).toBeGreaterThan(count + 5));
    await expectRows([...this.acknowledged]);
  }

  async stop() {
    this.isStopped = true;
    await this.running;
  }
}

async function expectRows(ids) {
  const rows = await until('the rows', async () => (await sql('select id from rows')).split('\n'));
  const found = new Set(rows.map(Number));
  const lost = ids.filter((id) => !found.has(id));
  expectNoneLost('acknowledged rows', lost);
}

// Each step changes the cluster for the next.
describe('PostgreSQL in a stack', needsPrograms({ postgres: POSTGRES, rclone: RCLONE }), () => {
  let writer;

  beforeAll(async () => {
    const images = [await buildTestImage()];
    fixture.cluster = await LabCluster.create({ name: 'it-database', managerCount: 3, workerCount: 2, images });
    await deploy('1');
    await until('the table', async () => expect(await sql('create table if not exists rows (id int)')).toBeDefined());
    writer = new Writer();
    // Other work makes the database's node the scheduler's last choice.
    const crowd = ['--replicas', '3', '--constraint', `node.hostname==${(await home()).name}`];
    await swarmctl('service', 'create', '--name', 'crowd', ...crowd, 'skep/web:1');
  });

  afterAll(async () => {
    await writer?.stop();
    fixture.closeChannels();
    await fixture.maybeCluster?.destroy();
  });

  it('keeps every row through a crash', async () => {
    await writer.expectNoLoss();
    const [before, node] = [await task(), await home()];
    await node.host.exec(['docker', '-H', `unix://${node.host.dockerSocket}`, 'kill', containerOf(before)]);
    await until('a new task', async () => expect((await task()).id).not.toBe(before.id));
    await writer.expectNoLoss();
  });

  it('keeps every row through an update', async () => {
    await deploy('2');
    expect((await task()).spec.container.env).toEqual(['RELEASE=2']);
    await writer.expectNoLoss();
  });

  it('waits for its drained node, and every command says why', async () => {
    const { name } = await home();
    const reason = new RegExp(`${VOLUME}[^]*${name}[^]*volume move[^]*volume restore[^]*volume release`);
    const said = async (...args) => {
      const { stdout, stderr } = await fixture.cluster.swarmctl(args);
      return stdout + stderr;
    };
    expect(await said('plan', '--drain', name)).toMatch(reason);
    expect(await said('plan', '--lose', name)).toMatch(new RegExp(`"${VOLUME}" is on node ${name}, which is down`));
    expect(await said('node', 'update', '--availability', 'drain', name)).toMatch(reason);
    await until('the task waits', async () => expect(await said('why', 'shop_db')).toMatch(reason));
    expect(await said('service', 'ps', '--no-trunc', 'shop_db')).toMatch(reason);
    await swarmctl('node', 'update', '--availability', 'active', name);
    await writer.expectNoLoss();
  });

  it('keeps every row when the leader is killed during a move', async () => {
    const [before, leader] = [await task(), await fixture.leader()];
    const target = otherThan(await home());
    await swarmctl('volume', 'move', '--detach', VOLUME, target.name);
    const hasStopped = async () =>
      expect((await fixture.runningTasks('shop_db')).map(({ id }) => id)).not.toContain(before.id);
    await eventually(hasStopped, { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 10, what: 'the final copy' });
    await leader.kill();
    await until('the database on the target', async () => expect(await home()).toBe(target));
    await writer.expectNoLoss();
    await leader.start();
    await until('the former leader', () => fixture.cluster.mustSwarmctl(['node', 'ls'], leader));
  });

  it('is restored from S3 on another node after its own is destroyed', async () => {
    const { cluster } = fixture;
    await useS3Repository(cluster);
    const saved = [...writer.acknowledged];
    await swarmctl('volume', 'backup', VOLUME);
    await writer.expectNoLoss();
    await writer.stop();

    const lost = await home();
    await lost.kill();
    await cluster.lab.crash(lost.host);
    await until('the task waits', async () => expect(await swarmctl('why', 'shop_db')).toContain('which is down'));
    const removal = await cluster.swarmctl(['node', 'rm', lost.name]);
    expect(removal).toMatchObject({ code: 0, stderr: expect.stringContaining(VOLUME) });
    await until('it waits on', async () => expect(await swarmctl('why', 'shop_db')).toContain('has left the cluster'));

    const target = otherThan(lost);
    await swarmctl('volume', 'restore', VOLUME, '--node', target.name);
    expect(await home()).toBe(target);
    await expectRows(saved);
  });
});
