import { mkdirSync, writeFileSync } from 'node:fs';
import { buildTestImage, eventually, LabCluster, releasedProgram, runCommand } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

/** Each release moves the lines down. */
const composeFile = (release, more) => `${'\n'.repeat(release)}
services:
  migrate:
    image: skep/web:1
    command: echo migrated ${release}
    restart: "no"
    deploy: { update_config: { monitor: 1s } }
  worker:
    image: skep/web:1
    volumes: ["media:/media"]
  web:
    image: skep/web:1
    command: sh -c 'echo serving ${release}; exec web'
    environment: { KEY: password-${release}, EMPTY: $NOT_SET }
    volumes: ["media:/media"]
    stop_grace_period: 1s
    deploy: { replicas: 2, update_config: { monitor: 1s } }
  ${more}
volumes:
  media: { x-backup: { schedule: "0 3 * * *", method: live } }
  unused: { labels: { a: b } }
`;

let cluster;
const directory = () => `${cluster.client.directory}/shop`;
const run = (...argv) =>
  runCommand(argv, {
    cwd: directory(),
    env: { PATH: process.env.PATH, SKEP_HOST: `unix://${cluster.managers[0].socketPath}`, SUDO_USER: 'deploy' },
    timeoutMs: 300_000,
  });
const swarmctl = (...args) => run(releasedProgram('swarmctl'), ...args);
const deploy = (...args) => swarmctl('stack', 'deploy', '--no-resolve-image', ...args);
const plan = (...args) => swarmctl('stack', 'plan', '--no-resolve-image', ...args);
const write = (release, more = '') => writeFileSync(`${directory()}/compose.yaml`, composeFile(release, more));

async function commit(release) {
  write(release);
  await run('git', 'add', '.');
  await run('git', '-c', 'user.name=ci', '-c', 'user.email=ci@example.com', 'commit', '-m', `Release ${release}`);
}

// Each step changes the stack for the next.
describe('what releases print', () => {
  beforeAll(async () => {
    const images = [await buildTestImage()];
    cluster = await LabCluster.create({ name: 'it-release-output', managerCount: 1, workerCount: 1, images });
    mkdirSync(directory());
    await run('git', 'init');
  });

  afterAll(() => cluster?.destroy());

  it('shows backup policies and every warning at first', async () => {
    await commit(1);
    expect((await plan()).stdout).toMatch(/\+ volumes.media.x-backup.schedule: 0 3 [^]*Runs once: shop_migrate \(/);
    expect(await deploy()).toMatchObject({ code: 0, stderr: expect.stringMatching(/unused is not[^]*is pinned/) });
  });

  it('plans with every warning, and without the values of variables', async () => {
    await commit(2);
    const { stdout, stderr } = await plan();
    expect(stderr).toMatch(/unused is not[^]*is pinned/);
    expect(stdout).toContain('~ environment.KEY: (hidden)');
    expect((await plan('--show-values')).stdout).toContain('password-1 → password-2');
    expect((await plan('--format', 'json')).stdout).toContain('password-2');
  });

  it('counts earlier warnings, except that of an unset variable', async () => {
    const { stderr } = await deploy('-m', 'For the sale');
    expect(stderr).toMatch(/NOT_SET is not set[^]*3 earlier warnings still apply/);
    expect(stderr).not.toMatch(/unused is not|is pinned/);
    expect((await swarmctl('service', 'history', '--no-trunc', 'web')).stdout).not.toContain('password');
  });

  it('prints them if the deploy is refused', async () => {
    write(2, 'extra: { image: skep/web:1, networks: [gone] }\nnetworks: { gone: { external: true } }');
    expect((await deploy()).stderr).toMatch(/unused is not[^]*Nothing was changed/);
  });

  it('leaves replaced tasks out of a tail', async () => {
    const { stdout } = await swarmctl('stack', 'logs', '--tail', '50');
    expect(stdout.match(/(migrated|serving) \d/g).sort()).toEqual(['migrated 2', 'serving 2', 'serving 2']);
    expect((await swarmctl('stack', 'logs')).stdout).toContain('serving 1');
  });

  it('names a command for the log of a failure, which works after the rollback has removed the service', async () => {
    write(2, `extra: { image: skep/web:1, restart: "no", command: "sh -c 'echo the cause; seq 80; exit 1'" }`);
    const { stderr } = await deploy('--rollback-on-failure');
    expect(stderr).toMatch(/rolled back to revision 2 \(\w{7} Release 2\)/);
    const args = /whole log, run "swarmctl (.*)"/.exec(stderr)[1].split(' ');
    expect((await swarmctl(...args)).stdout).toContain('the cause');
    await eventually(async () => expect((await swarmctl('task', 'inspect', args.at(-1))).code).toBe(1), {
      what: 'the removal of the task',
      timeoutMs: SETTLE_TIMEOUT_MS,
    });
    expect((await swarmctl(...args)).stdout).toContain('the cause');
  });

  it('shows where each revision came from', async () => {
    const { stdout } = await swarmctl('stack', 'history');
    expect(stdout).toMatch(/^4 .* \w{7} Release 2 .*\n3 .*-dirty Release 2.*\n2 .*local \(deploy\).*For the sale/m);
    expect((await swarmctl('status')).stdout).toMatch(/came from local \(deploy\), commit \w{7}-dirty/);
  });

  it("lets a new volume's first task outlast its health check, and fails the deploy if it then exits", async () => {
    const command = [
      'sh',
      '-c',
      '[ -e /data/VERSION ] && exec web; touch /data/VERSION; sleep 2; echo no role; exit 3',
    ];
    const healthcheck = { test: 'wget -qO- http://127.0.0.1/', interval: '200ms', retries: 1 };
    const db = { image: 'skep/web:1', command, healthcheck, volumes: ['rows:/data'] };
    writeFileSync(`${directory()}/db.yaml`, JSON.stringify({ services: { db }, volumes: { rows: {} } }));
    const { code, stderr } = await deploy('-c', 'db.yaml', 'crm');
    expect([code, stderr]).toEqual([3, expect.stringMatching(/half initialised[^]*non-zero exit \(3\)[^]*no role/)]);
  });
});
