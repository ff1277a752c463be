import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { condaForgeProgram, eventually, needsPrograms, releasedProgram, useLocalRepository } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';

const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });

const FILE = `
name: shop
x-app: &app
  build: { args: [RELEASE] }
  environment: { KEY: value }
  volumes: ["uploads:/uploads"]
  secrets: [token]
  stop_grace_period: 0s
x-quick: &quick { update_config: { monitor: 1s } }
services:
  db: { image: "skep/web:1", container_name: shop-postgres, expose: [80], volumes: ["data:/data"],
        deploy: { <<: *quick, placement: { constraints: [node.role == worker] } } }
  migrate: { <<: *app, command: "sh -c 'echo migrated >>/uploads/log'", depends_on: [db], deploy: *quick }
  web:
    <<: *app
    depends_on: { migrate: { condition: service_completed_successfully } }
    pre_start:
      - command: sh -c 'echo $$KEY $$STEP $$(cat /release /run/secrets/token) >>/uploads/log'
        environment: { STEP: first }
    deploy: *quick
  worker: { <<: *app, command: sleep 9999, deploy: *quick }
  nightly: { <<: *app, command: touch /uploads/report, x-schedule: "0 3 29 2 *" }
volumes: { data: {}, uploads: {} }
secrets: { token: { file: ./token } }`;
const DOCKERFILE = 'FROM skep/web:1\nARG RELEASE=one\nRUN echo $RELEASE >/release';
const AGENT =
  'services: { agent: { image: "skep/web:1", pid: host, ipc: host, runtime: runc, stop_grace_period: 0s } }';
const PROBE = 'cat - /uploads/log; nslookup shop-postgres. >/dev/null && echo $KEY; exit 7';

describe('one Compose file', needsPrograms({ compose: COMPOSE }), () => {
  const fixture = clusterForFile('it-one-file', { managers: 1, workers: 2 });
  const root = mkdtempSync(`${tmpdir()}/skep-one-file-`);
  afterAll(() => rmSync(root, { recursive: true }));
  const must = (...args) => fixture.cluster.mustSwarmctl(args);
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const shell = (line, user = 'shop') =>
    fixture.cluster.client.exec(['sh', '-c', `cd ${root}; exec </dev/null; ${line}`], {
      env: { SKEP_CONFIG: `${root}/config`, SKEP_CONTEXT: user, S: releasedProgram('swarmctl'), PROBE },
      timeoutMs: 3 * SETTLE_TIMEOUT_MS,
    });
  const untilFile = (name) => until(name, async () => (await shell(`$S exec web test -e /uploads/${name}`)).code === 0);
  const runs = async () => (await must('service', 'ls')).match(/shop_\w+-run\S*/g) ?? [];

  /** If a node is lost before it has reported a run's start, the client waits five minutes for the outcome. */
  async function untilReported(earlierRuns) {
    const name = (await runs()).find((one) => !earlierRuns.includes(one));
    await until('the start of the run', async () => /Running +Running /.test(await must('service', 'ps', name)));
    return name;
  }

  async function deploy(release) {
    const { code, stderr } = await shell(`RELEASE=${release} $S stack deploy --build --prune --no-resolve-image`);
    expect(code, stderr).toBe(0);
    return stderr;
  }

  beforeAll(async () => {
    for (const [name, text] of Object.entries({
      'compose.yaml': FILE,
      'agent.yaml': AGENT,
      token: 'secret',
      Dockerfile: DOCKERFILE,
    })) {
      writeFileSync(`${root}/${name}`, text);
    }
    for (const [name, ...role] of [
      ['shop', 'operator', '--stack', 'shop'],
      ['blog', 'operator', '--stack', 'blog'],
      ['boss', 'admin'],
      ['guest', 'viewer'],
    ]) {
      await must('user', 'create', name, '--role', ...role, '--output', `${root}/${name}.tar`);
      await shell(`$S context import ${name} ${name}.tar`, '');
    }
  });

  it('gives the same application under Compose and Skep', async () => {
    const expected = { code: 7, stdout: 'input\nmigrated\nvalue first one secret\nvalue\n' };
    expect(await deploy('one')).not.toMatch(/warning/i);
    expect(await shell('echo input | $S stack run --rm web sh -c "$PROBE"')).toMatchObject({ ...expected, stderr: '' });
    expect([await runs(), (await shell('$S exec web ls /uploads')).stdout]).toEqual([[], 'log\n']);
    expect(await must('job', 'ls')).toContain('0 3 29 2 *');

    const compose = `DOCKER_HOST=unix://${fixture.cluster.node('w1').host.dockerSocket} ${COMPOSE} -p laptop`;
    const up = await shell(`${compose} up -d --build`);
    expect(up.code, up.stderr).toBe(0);
    expect(await shell(`echo input | ${compose} run --rm --no-deps web sh -c "$PROBE"`)).toMatchObject(expected);
  });

  it('lets a run outlive a deploy, which ends an exec with a message', { tags: 'release' }, async () => {
    const script = 'touch /uploads/run; until [ -e /uploads/go ]; do sleep 0.1; done; cat /release';
    const run = shell(`$S stack run web sh -c '${script}'`);
    const exec = shell("$S exec web sh -c 'touch /uploads/exec; sleep 999'");
    await Promise.all(['run', 'exec'].map(untilFile));
    await deploy('two');
    expect(await exec).toMatchObject({ code: 137, stderr: expect.stringContaining('was stopped') });
    expect(await shell('$S stack logs --tail 1')).toMatchObject({ code: 0, stderr: '' });
    expect((await shell("$S stack run web sh -c 'touch /uploads/go; cat /release'")).stdout).toBe('two\n');
    expect(await run).toMatchObject({ code: 0, stdout: 'one\n' });
  });

  it('fails a run that exits with 0 because its engine has stopped it', { tags: 'release' }, async () => {
    const run = shell(`$S stack run web sh -c 'trap "exit 0" INT TERM; touch /uploads/trap; sleep 999 & wait'`);
    await untilFile('trap');
    const [task] = await fixture.running((await runs())[0], 1);
    const { dockerSocket } = (await fixture.workerOf(task)).host;
    expect((await shell(`docker -H unix://${dockerSocket} stop ${task.status.container.containerId}`)).code).toBe(0);
    expect(await run).toMatchObject({ code: 1, stderr: expect.stringContaining('The command was stopped') });
  });

  it('fails a run that is stopped, and ends a terminal whose client is killed', { tags: 'release' }, async () => {
    const run = shell("$S stack run web sh -c 'touch /uploads/long; sleep 999'");
    await untilFile('long');
    await must('service', 'rm', ...(await runs()));
    expect(await run).toMatchObject({ stderr: expect.stringContaining('The command was stopped') });

    writeFileSync(`${root}/tty.sh`, `echo $$ >pid; exec $S stack run web sh -c 'tty && touch /uploads/tty; sleep 999'`);
    const terminal = shell("script -qec 'sh tty.sh' /dev/null");
    await untilFile('tty');
    await shell('kill -9 $(cat pid)');
    await terminal;
    await until('the end of the run', async () => /failed/i.test(await must('service', 'ps', ...(await runs()))));
    expect((await shell('$S status', 'boss')).stdout).not.toContain('-run-');
  });

  it.each([
    ['INT', 130],
    ['KILL', 137],
  ])('never takes half an input for the whole after SIG%s', async (signal, code) => {
    const script = `read x; touch /uploads/${signal}; cat >/dev/null && touch /uploads/committed`;
    writeFileSync(`${root}/import.sh`, `echo $$ >pid; exec $S stack run worker sh -c '${script}'`);
    const run = shell('while echo row; do sleep 0.1; done | sh import.sh');
    await untilFile(signal);
    await shell(`kill -${signal} $(cat pid)`);
    expect((await run).code).toBe(code);
    await until('the end of the run', async () => !/worker-run.* running/i.test(await must('task', 'ls')));
    expect((await shell('$S exec web ls /uploads')).stdout).not.toContain('committed');
  });

  it('never takes half an input for the whole when the worker crashes', async () => {
    const script = 'read x; touch /uploads/crash; cat >/dev/null && touch /uploads/committed';
    const earlier = await runs();
    const run = shell(`while echo row; do sleep 0.1; done | $S stack run worker sh -c '${script}'`);
    await untilFile('crash');
    const name = await untilReported(earlier);
    const worker = await fixture.workerOf((await fixture.running('shop_worker', 1))[0]);
    await worker.kill();
    expect((await run).code).not.toBe(0);
    await worker.start();
    await until('the end of the run', async () => /failed/i.test(await must('service', 'ps', name)));
    await untilFile('crash');
    expect((await shell('$S exec web ls /uploads')).stdout).not.toContain('committed');
  });

  it('keeps the unread rest of an input when the client is killed', { tags: 'release' }, async () => {
    const wait = 'touch /uploads/unread; until [ -e /uploads/read ]; do echo output; sleep 0.1; done';
    const script = `${wait}; seq 999999; wc -c >/size; mv /size /uploads`;
    writeFileSync(`${root}/import.sh`, `echo $$ >pid; exec $S stack run worker sh -c '${script}'`);
    const run = shell('head -c 260000 /dev/zero | sh import.sh');
    await untilFile('unread');
    await shell('kill -9 $(cat pid)');
    await run;
    await shell('$S exec web touch /uploads/read');
    await untilFile('size');
    expect((await shell('$S exec web cat /uploads/size')).stdout).toBe('260000\n');
  });

  it.each([
    ['exec web yes', 141],
    ["exec web sh -c 'seq 99999; exit 7'", 7],
    ['exec web seq 99999', 0],
    ['service logs --follow shop_missing', 1],
    ['stack plan --build', 1],
    ['stats', 0],
  ])('gives "%s" a true exit code when nothing reads its output', { tags: 'release' }, async (command, code) => {
    const line = `{ RELEASE=three $S ${command} 2>&1; echo $? >&2; } | true`;
    expect((await shell(line, 'boss')).stderr).toBe(`${code}\n`);
  });

  it('passes on large streams, and fails when its output cannot be written', { tags: 'release' }, async () => {
    expect((await shell('head -c 20000000 /dev/zero | $S stack run web cat | wc -c')).stdout).toBe('20000000\n');
    expect(await shell('yes | $S stack run web head -1')).toMatchObject({ code: 0, stdout: 'y\n' });
    expect((await shell('{ $S stack run web yes; echo code $? >&2; } | head -1')).stderr).toContain('code 141');
    expect(await shell('$S stack run web yes >/dev/full')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Cannot write'),
    });
  });

  it('leaves no watchdog behind when a command ignores its input', { tags: 'release' }, async () => {
    expect((await shell("yes | $S stack run web sh -c 'sleep 1; exit 2'")).code).toBe(2);
    const { host } = await fixture.workerOf((await fixture.running('shop_web', 1))[0]);
    await until('its end', async () => (await shell(`pgrep -f '[a]ttach-watchdog.*${host.dockerSocket}'`)).code === 1);
  });

  it('refuses a second server, also with the command of its image', async () => {
    for (const command of ['', 'web']) {
      expect(await shell(`$S stack run db ${command}`)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('a second time'),
      });
    }
  });

  it("obeys roles, and leaves the host's namespaces to admins", async () => {
    expect((await shell('$S stack run web true', 'guest')).stderr).toContain('operator');
    expect((await shell('$S stack run shop_web true', 'blog')).stderr).toContain('no service');
    const line = '$S stack deploy --no-resolve-image -c agent.yaml shop';
    expect((await shell(line)).stderr).toContain("PID namespace and the host's IPC namespace, which amounts to root");
    expect((await shell(line, 'boss')).code).toBe(0);
    writeFileSync(`${root}/agent.yaml`, AGENT.replace('pid:', 'container_name: monitor, pid:'));
    expect(await shell(line)).toMatchObject({ code: 0 });
    expect((await shell('$S stack run agent true')).stderr).toContain('amounts to root');
    expect((await shell('$S stack run agent ps', 'boss')).stdout).toContain('dockerd');
  });

  it("restores a lost node's volume without waiting for the run that was on it", { tags: 'release' }, async () => {
    await useLocalRepository(fixture.cluster, `${root}/repository`);
    await shell('$S stack run db touch /data/saved');
    await must('volume', 'backup', 'shop_data');
    const earlier = await runs();
    const run = shell("$S stack run db sh -c 'touch /data/lost; sleep 999'");
    await until('the run', async () => (await shell('$S exec db test -e /data/lost')).code === 0);
    await untilReported(earlier);
    const [task] = await fixture.running('shop_db', 1);
    await (await fixture.workerOf(task)).host.crash();
    await until('the loss', async () => /down/i.test(await must('node', 'ls')));
    await must('volume', 'restore', 'shop_data');
    expect((await shell('$S exec db ls /data')).stdout).toBe('saved\n');
    expect(await run).toMatchObject({ code: 1, stderr: expect.stringContaining('may have gone on') });
  });
});
