import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { condaForgeProgram, eventually, needsPrograms, releasedProgram } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { DOCKER } from '../docker-pool.ts';
import { expectNoneLost } from '../losses.ts';
import { DB_SERVICE, POSTGRES, PREFIX, PROGRAM_MOUNTS } from '../postgres-service.ts';

const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });

const QUICK = 'deploy: { update_config: { monitor: 1s } }';
const PSQL = `${PREFIX}/bin/psql -h db -U postgres -XAtqc`;
const FILES = {
  'compose.yaml': `
services:${DB_SERVICE.replace('pgdata:', './db:').replace(/ +restart_policy.*\n/, '')}
    restart: always
  web:
    build: .
    restart: unless-stopped
    ports: ["80:80"]
    environment: { KEY: "\${KEY}" }
    secrets: [token]
    volumes: [uploads:/uploads, /scratch, ./site:/site:ro, ./acme.json:/acme.json, ./web.ini:/web.ini,
              ${PROGRAM_MOUNTS}]
    depends_on: { db: { condition: service_healthy } }
    ${QUICK}
  check:
    image: skep/web:1
    command: sh -c 'until [ -e /uploads/go ]; do usleep 50000; done; [ "$$KEY" = production ]'
    environment: { KEY: "\${KEY}" }
    volumes: ["uploads:/uploads:ro"]
    restart: "no"
    x-run-once: false
    stop_grace_period: 0s
    deploy: { update_config: { monitor: "\${MONITOR:-1s}" } }
networks: { default: { attachable: true } }
volumes: { uploads: {} }
secrets: { token: { file: ./token } }`,
  Dockerfile: 'FROM skep/web:1\nCOPY add /www/cgi-bin/add',
  add: `#!/bin/sh
id=$(${PSQL} 'insert into rows default values returning id') && touch /uploads/$id /scratch/$id &&
  printf 'Content-Type: text/plain\\r\\n\\r\\n%s\\n' $id`,
  '.env': 'KEY=production',
  token: 'true token',
  'site/index.html': 'one',
  'acme.json': 'certificates',
  'web.ini': 'only read',
};

// Each step changes the project for the next.
describe('importing a Compose project', needsPrograms({ compose: COMPOSE, postgres: POSTGRES, docker: DOCKER }), () => {
  const fixture = clusterForFile('it-compose-import', { managers: 1, workers: 2 });
  const root = mkdtempSync(`${tmpdir()}/skep-compose-import-`);
  const server = () => fixture.cluster.node('w2').host;
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const run = (folder, line, env) =>
    fixture.cluster.client.exec(['unshare', '-m', 'sh', '-c', `cd ${root}/${folder}/shop; ${line}`], {
      env,
      timeoutMs: SETTLE_TIMEOUT_MS,
    });
  const onServer = (line) => run('server', line, { DOCKER_HOST: `unix://${server().dockerSocket}`, COMPOSE, DOCKER });
  const onOtherNode = (line) => onServer(`$DOCKER -H unix://${fixture.cluster.node('w1').host.dockerSocket} ${line}`);
  /** The laptop does not see the server's files. */
  const laptop = (line) =>
    run('laptop', `mount -t tmpfs none ${root}/server; ${line}`, {
      SKEP_CONFIG: root,
      SKEP_CONTEXT: 'boss',
      S: releasedProgram('swarmctl'),
    });
  const running = async () => (await onServer('$DOCKER ps --format {{.Names}} | sort')).stdout.match(/^shop.\w+/gm);
  const acknowledged = () => readFileSync(`${root}/acknowledged`, 'utf8').match(/^\d+$/gm) ?? [];
  let writer;

  function write(folder, files) {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(`${root}/${folder}/shop/${name}`), { recursive: true });
      writeFileSync(`${root}/${folder}/shop/${name}`, text, { mode: name === 'add' ? 0o755 : 0o644 });
    }
  }

  const inWeb = async (script) =>
    (await onServer(`$DOCKER exec $($DOCKER ps -qf name=shop.web) sh -ec "${script}"`)).stdout;

  async function untilWritten() {
    const { length } = acknowledged();
    await until('further writes', () => acknowledged().length > length + 2);
  }

  async function expectAllWrites() {
    await untilWritten();
    const ids = acknowledged();
    expect(new Set(ids).size).toBe(ids.length);
    for (const command of [`${PSQL} 'select id from rows'`, 'ls /uploads', 'ls /scratch']) {
      const found = new Set((await inWeb(command)).split('\n'));
      expectNoneLost(
        command,
        ids.filter((id) => !found.has(id)),
      );
    }
  }

  beforeAll(async () => {
    write('server', { ...FILES, 'archive/2026/old.sql': 'moved in' });
    write('laptop', { ...FILES, 'acme.json': '', Dockerfile: 'FROM a/newer:version' });
    await fixture.cluster.mustSwarmctl(['user', 'create', 'boss', '--role', 'admin', '--output', `${root}/boss.tar`]);
    await laptop(`SKEP_CONTEXT= $S context import boss ${root}/boss.tar`);
    await onOtherNode('rmi skep/web:1');
    const up = await onServer('$COMPOSE up -d --build');
    expect(up.code, up.stderr).toBe(0);
    await until('the table', async () => (await inWeb(`${PSQL} 'create table rows (id serial)'; echo made`)) !== '');
    writeFileSync(`${root}/acknowledged`, '');
    const request = `curl -sf --noproxy '*' -m 2 http://${server().address}/cgi-bin/add >>${root}/acknowledged`;
    const loop = `until [ -e ${root}/stop ]; do ${request}; sleep 0.1; done`;
    writer = fixture.cluster.client.exec(['sh', '-c', loop], { timeoutMs: 10 * SETTLE_TIMEOUT_MS });
    await untilWritten();
  });

  afterAll(async () => {
    writeFileSync(`${root}/stop`, '');
    await writer;
    await onServer('$DOCKER stop shop-db-1');
    rmSync(root, { recursive: true });
  });

  it('names what differs without its values, and changes nothing', async () => {
    write('laptop', { '.env': 'KEY=development', token: 'false token', 'site/index.html': 'two' });
    const { code, stdout, stderr } = await laptop('$S import compose --yes');
    expect({ code, stderr }).toMatchObject({ code: 1, stderr: expect.stringContaining('--accept-differences') });
    expect(stdout).toMatch(/server\/shop\/db \(.*\) is copied to the volume shop_db-/);
    expect(stdout.split('Differences:\n')[1]).toBe(
      '  shop_check: the variable KEY differs\n' +
        '  shop_web: the secret at /run/secrets/token differs\n' +
        '  shop_web: the variable KEY differs\n' +
        '  shop_web: these files differ, or only one side has them: ./site/index.html\n',
    );
    expect(stdout + stderr).not.toMatch(/production|development| token/);
    expect(await running()).toEqual(['shop-check', 'shop-db', 'shop-web']);
    expect((await laptop('$S config ls -q; $S volume ls')).stdout).not.toMatch(/import|shop_db/);
  });

  it("refuses to leave a database's log behind, or to move an image's name on another node", {
    tags: 'release',
  }, async () => {
    await onOtherNode('tag skep/web:2 shop-web');
    await inWeb('touch /acme.json-wal');
    const { stdout, stderr } = await laptop('$S import compose --yes --accept-differences');
    await inWeb('rm /acme.json-wal');
    await onOtherNode('rmi shop-web');
    expect(stdout).toContain('shop-web: w1 has another image of this name');
    expect(stderr).toMatch(/part of its database in \/acme.json-wal.*Nothing was changed/s);
  });

  it('goes back with the writes that a stack has taken before it failed', async () => {
    // The long monitor period keeps the deploy from succeeding before "check" is told to fail.
    const importing = laptop('MONITOR=10m $S import compose --yes --accept-differences');
    await fixture.running('shop_web', 1);
    await untilWritten();
    write('server', { 'db/dump [1].sql': 'from cron', 'db/notes': 'by hand' });
    await onServer('mv archive db/');
    await laptop("$S exec db sh -c 'echo by the stack >/data/notes'");
    await inWeb('touch /uploads/go');
    expect(await importing).toMatchObject({ code: 3, stderr: expect.stringContaining('Compose runs shop again') });
    await expectAllWrites();
    expect(await running()).toEqual(['shop-db', 'shop-web']);
    const policy = await onServer('$DOCKER inspect -f {{.HostConfig.RestartPolicy.Name}} shop-db-1');
    expect(policy.stdout).toBe('always\n');
    const kept = await onServer('cat db/archive/*/* db/dump* db/notes.before-undo db/notes');
    expect(kept.stdout).toBe('moved infrom cronby handby the stack\n');
  });

  it('goes back if a port stays closed, also when the import is repeated', { tags: 'release' }, async () => {
    const command = `command: sh -c 'trap exit TERM; httpd -f -p 127.0.0.1:80 & wait'`;
    write('laptop', {
      ...FILES,
      'compose.yaml': FILES['compose.yaml'].replace('build: .', `build: .\n    ${command}`),
    });
    const line = '$S import compose --yes --accept-differences';
    const killed = laptop(`echo $$ >${root}/pid; exec ${line} >${root}/said`);
    await until('the wait', () => readFileSync(`${root}/said`, 'utf8').includes('Waiting for port 80 of shop_web'));
    await laptop(`kill -9 $(cat ${root}/pid)`);
    await killed;
    const stderr = expect.stringMatching(/port 80 of shop_web accepted connections.*Compose runs shop again/s);
    expect(await laptop(`${line} --timeout 5s`)).toMatchObject({ code: 3, stderr });
    await expectAllWrites();
  });

  it('continues after an interruption, with every write, owner and mode', async () => {
    write('laptop', { ...FILES, 'acme.json': '', Dockerfile: 'FROM a/newer:version' });
    const image = (await onServer('$DOCKER inspect -f {{.Image}} shop-web-1')).stdout;
    const killed = laptop(`echo $$ >${root}/pid; exec $S import compose --yes`);
    await until('the stop', async () => !(await running())?.includes('shop-web'));
    await laptop(`kill -9 $(cat ${root}/pid)`);
    expect((await killed).stdout).not.toContain('Skep runs');
    const { code, stdout, stderr } = await laptop('$S import compose --yes');
    expect(code, stderr).toBe(0);
    expect(stdout).toContain('shop keeps port 80');
    await expectAllWrites();
    const [task] = await fixture.running('shop_web', 1);
    expect((await onServer(`$DOCKER inspect -f {{.Image}} ${containerOf(task)}`)).stdout).toBe(image);
    expect(await inWeb('cat /acme.json /web.ini')).toBe('certificatesonly read');
    expect((await laptop('$S exec db stat -c "%u %a" /data/PG_VERSION')).stdout).toBe('999 600\n');
    expect(statSync(`${root}/server/shop/db/PG_VERSION`).uid).toBe(999);
  });

  it('leaves a stack that its file describes, and that is not imported twice', async () => {
    const before = (await fixture.running('shop_web', 1)).map(containerOf);
    expect(await laptop('$S stack plan --no-resolve-image')).toMatchObject({ code: 0 });
    expect((await laptop('$S import compose --yes')).stdout).toContain('already imported');
    expect((await fixture.running('shop_web', 1)).map(containerOf)).toEqual(before);
    const { stdout } = await laptop('$S volume ls');
    expect(stdout).toMatch(/shop_uploads +uploads +w2 +pinned.*web\.ini +w2 +unpinned/s);
    expect((await laptop('$S service update --force shop_web')).code).toBe(0);
    await expectAllWrites();
  });

  it.each(['$DOCKER start shop-db-1', '$COMPOSE up -d', '$COMPOSE up -d --force-recreate'])(
    'lets "%s" start no second server',
    async (line) => {
      expect((await onServer(line)).code).toBe(1);
      expect(await running()).toEqual(['shop_db', 'shop_web']);
    },
  );

  it('is not undone while the old containers would lack a folder', async () => {
    await onServer('mv db elsewhere');
    const refused = await laptop('$S import compose --undo --yes');
    await onServer('mv elsewhere db');
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('no longer has') });
  });

  it('is undone, says which writes the old folders lack, and does not overwrite those', async () => {
    await laptop('$S exec db touch /data/after-the-import');
    const { code, stdout, stderr } = await laptop('$S import compose --undo --yes');
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/server\/shop\/db lacks what was written to the volume shop_db-.*db\/after-the-import/);
    await untilWritten();
    expect(existsSync(`${root}/server/shop/db/after-the-import`)).toBe(false);
    expect(await running()).toEqual(['shop-db', 'shop-web']);
    expect((await laptop('$S import compose --yes')).stderr).toContain('the import would overwrite it');
  });
});
