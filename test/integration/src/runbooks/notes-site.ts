// The site that the runbooks recover, and a way to follow their steps.
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { buildTestImage, createRepository, eventually } from '@skep/testing';
import { expect } from 'vitest';
import { SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { CHECKOUT } from '../packages.ts';
import { normalise, patternOf, stepsOf } from '../page-steps.ts';
import type { RunbookLab } from './runbook-lab.ts';

export const BALLAST_MIB = 32;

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

export const pageOf = (name: string): string => readFileSync(`${CHECKOUT}/docs/runbooks/${name}.md`, 'utf8');
export const [ONE_SURVIVES = '', NONE_SURVIVES = '', BOTH = ''] =
  pageOf('lost-managers').split(/^## None survives|^\*\*5\./m);

const until = (what: string, check: () => Promise<void>) =>
  eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 1_000, what });

export function shows(site: RunbookLab, command: string, pattern: RegExp): Promise<void> {
  return until(command, async () => expect((await site.attempt(command)).stdout).toMatch(pattern));
}

/** Each command must work at once, unless it only looks, or is refused until the cluster has noticed the loss. */
export async function follow(site: RunbookLab, text: string, lost: readonly string[] = []): Promise<void> {
  const steps = stepsOf(text.replaceAll('REPOSITORY', 'repository'), ['console', 'sh']);
  expect(steps).not.toEqual([]);
  for (const { command, output } of steps) {
    const check = async (line: string) => {
      const { code, stdout } = await site.attempt(line.replace(/^sudo /, 'MACHINE=10.0.0.6 sudo '));
      expect(normalise(stdout), line).toMatch(patternOf(site.withAddresses(output).replace('leader s1', 'leader …')));
      expect(code === 0, `${line}\n${stdout}`).toBe(!output.startsWith('ERROR'));
    };
    if (/^curl|swarmctl (status|cluster recover)/.test(command)) await until(command, () => check(command));
    else if (!command.includes('LOST')) await check(command);
    else for (const name of lost) await check(command.replace('LOST', name));
  }
}

/** Makes a cluster of the machines s1 to s`managerCount`, with the site on the last, and a backup of its rows. */
export async function deploySite(site: RunbookLab, managerCount: number): Promise<void> {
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
    swarmctl node add --new-cluster skep admin@10.0.0.1`);
  for (let n = 2; n <= managerCount; n += 1) await site.run(`swarmctl node add --role manager admin@10.0.0.${n}`);
  await shows(site, 'swarmctl status', new RegExp(`${managerCount} of ${managerCount} ready`));
  const setOthers = `for n in $(seq ${managerCount - 1}); do swarmctl node update s$n --availability`;
  await site.run(`swarmctl proxy enable
    for name in restic-password state-passphrase; do echo $name > $name; swarmctl secret create $name $name; done
    swarmctl cluster update --backup-repository $PWD/repository --backup-password-secret restic-password
    ${setOthers} pause; done
    (cd notes; swarmctl stack deploy --build)
    rm -r notes
    ${setOthers} active; done
    swarmctl proxy ca > ca.pem
    swarmctl exec notes_db sh -c 'seq 3 > /data/rows'
    swarmctl stack backup notes`);
}
