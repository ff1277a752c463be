import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { buildTestImage, eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { CHECKOUT } from '../packages.ts';
import { normalise, patternOf, stepsOf } from '../page-steps.ts';
import { createRepository } from '../restic-repository.ts';
import { RunbookLab } from './runbook-lab.ts';

const BALLAST_MIB = 32;

/** The site counts the rows of the database. It needs both built images, the sent script, and the dump. */
const PROJECT = {
  'compose.yaml': `
x-app: &app
  healthcheck: { test: [CMD, healthy], interval: 2s }
  deploy: { update_config: { monitor: 1s } }
services:
  web:
    <<: *app
    build: { context: ., target: web }
    volumes: ["./index.cgi:/www/cgi-bin/index.cgi:ro"]
    x-routes: ["notes.example.com:80,tls=internal"]
  db: { <<: *app, build: { context: ., target: db }, volumes: ["pgdata:/data"] }
volumes:
  pgdata: { x-backup: { dump: cat /data/rows, restore: cat > /data/rows } }
`,
  Dockerfile: `
FROM scratch AS base
ADD root.tar /
COPY ballast /
CMD ["/bin/web"]
FROM base AS web
RUN echo notes > /title
FROM base AS db
RUN ln -s /data/rows /www/rows
`,
  'index.cgi': String.raw`#!/bin/sh
printf 'Content-Type: application/json\r\n\r\n{"%s":%s}' $(cat /title) $(wget -q -O - http://db/rows | wc -l)
`,
};

const pageOf = (name) => readFileSync(`${CHECKOUT}/docs/runbooks/${name}.md`, 'utf8');
const [ONE_SURVIVES, NONE_SURVIVES, BOTH] = pageOf('lost-managers').split(/^## None survives|^\*\*5\./m);

// Each test continues with the cluster that the previous one left.
describe('the runbooks for lost machines', () => {
  let site: RunbookLab;
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 1_000, what });
  const shows = (command, pattern) =>
    until(command, async () => expect((await site.attempt(command)).stdout).toMatch(pattern));

  /** Each command must work at once, unless it only looks, or is refused until the cluster has noticed the loss. */
  async function follow(text, lost = []) {
    const steps = stepsOf(text.replaceAll('REPOSITORY', 'repository'), ['console', 'sh']);
    expect(steps).not.toEqual([]);
    for (const { command, output } of steps) {
      const check = async (line) => {
        const { code, stdout } = await site.attempt(`MACHINE=10.0.0.6; ${line}`);
        expect(normalise(stdout), line).toMatch(patternOf(site.withAddresses(output).replace('leader s1', 'leader …')));
        expect(code === 0, `${line}\n${stdout}`).toBe(!output.startsWith('ERROR'));
      };
      if (/^curl|swarmctl (status|cluster recover)/.test(command)) await until(command, () => check(command));
      else if (!command.includes('LOST')) await check(command);
      else for (const name of lost) await check(command.replace('LOST', name));
    }
  }

  beforeAll(async () => {
    const machines = ['s1', 's2', 's3', 's4', 's6'];
    site = await RunbookLab.create('it-runbooks', machines);
    await Promise.all(machines.map((name) => site.install(name)));
    createRepository(`${site.home}/repository`, 'restic-password');
    mkdirSync(`${site.home}/notes`);
    const files = {
      ...PROJECT,
      'root.tar': (await buildTestImage()).archive,
      ballast: randomBytes(BALLAST_MIB * 2 ** 20),
    };
    for (const [name, content] of Object.entries(files))
      writeFileSync(`${site.home}/notes/${name}`, content, { mode: 0o755 });
    await site.run(`echo 10.0.0.1 > dns
      on 10.0.0.1 init --advertise-addr 10.0.0.1
      swarmctl node add --new-cluster skep admin@10.0.0.1
      for machine in 10.0.0.2 10.0.0.3; do swarmctl node add --role manager admin@$machine; done`);
    await shows('swarmctl status', /3 of 3 ready/);
    await site.run(`swarmctl proxy enable
      for name in restic-password state-passphrase; do echo $name > $name; swarmctl secret create $name $name; done
      swarmctl cluster update --backup-repository $PWD/repository --backup-password-secret restic-password
      for name in s1 s2; do swarmctl node update --availability pause $name; done
      (cd notes; swarmctl stack deploy --build)
      rm -r notes
      for name in s1 s2; do swarmctl node update --availability active $name; done
      swarmctl proxy ca > ca.pem
      swarmctl exec notes_db sh -c 'seq 3 > /data/rows'
      swarmctl volume backup notes_pgdata`);
  });

  afterAll(() => site?.lab.destroy());

  it('start from a backup that has the common layers of the images once', async () => {
    const said = await site.run('swarmctl cluster backup --passphrase-file state-passphrase first.backup');
    expect(said).toMatch(/The backup repository has .*the project files of service notes_web/);
    expect(said).not.toContain('warning');
    const sizeMiB = Number.parseInt(await site.run('du --summarize --apparent-size -m repository'));
    expect(sizeMiB).toBeGreaterThan(BALLAST_MIB);
    expect(sizeMiB).toBeLessThan(2 * BALLAST_MIB);
  });

  it('"A machine is lost" ends with the site serving its rows', async () => {
    await site.lab.crash('s3');
    await follow(pageOf('lost-machine'));
  });

  it('"All managers are lost" does so if one survives', async () => {
    await Promise.all(['s2', 's4'].map((name) => site.lab.crash(name)));
    await shows('swarmctl status', /The cluster has no leader/);
    await follow(ONE_SURVIVES);
    await shows('swarmctl node ls', /^(?=.*Ready).*Down.*Down/s);
    await follow(BOTH, ['s2', 's4']);
  });

  it('"All managers are lost" does so from the repository alone', async () => {
    const soon = new Date(Date.now() + 10_000).getUTCSeconds();
    await site.run(
      `swarmctl cluster update --backup-state-schedule '${soon} * * * * *' ` +
        '--backup-state-passphrase-secret state-passphrase',
    );
    await shows('swarmctl cluster inspect --pretty', /Last state backup: +\d/);
    await site.lab.crash('s1');
    await follow(NONE_SURVIVES);
    await site.run('echo 10.0.0.6 > dns');
    await shows('swarmctl node ls', /^(?=.*Ready).*Down/s);
    await follow(BOTH, ['s1']);
  });
});
