// The loopback cluster of "npm test": the demo as a user without root gets it, and what --keep lets them do.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import path from 'node:path';
import { CURRENT_RELEASE, eventually, mustRunCommand, releasedProgram } from '@skep/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';

const NOTICE = /^Containers and traffic are simulated.* as root/;
const TIMEOUT_MS = 300_000;

let demo;
let output = '';
const socketPath = () => /SKEP_HOST=unix:\/\/(\S+)/.exec(output)[1];
const directory = () => path.join(socketPath(), '../..');
const swarmctl = (line) =>
  mustRunCommand([releasedProgram('swarmctl'), '-H', `unix://${socketPath()}`, ...line.split(' ')], {
    timeoutMs: TIMEOUT_MS,
  });

beforeAll(async () => {
  const args = ['--conditions=@skep/source', `${import.meta.dirname}/main.ts`, '--simulate', '--no-build', '--keep'];
  demo = spawn(process.execPath, args, { env: { ...process.env, SKEP_CONTEXT: 'production' } });
  for (const stream of [demo.stdout, demo.stderr]) stream.on('data', (text) => (output += text));
  const hasEnded = () => demo.exitCode !== null || expect(output).toContain('Press Ctrl-C');
  await eventually(hasEnded, { timeoutMs: TIMEOUT_MS, what: 'the end of the demo' });
  expect(demo.exitCode, output).toBeNull();
}, 2 * TIMEOUT_MS);

afterAll(() => void demo.kill());

it('says first that it is simulated', () => {
  expect(output.split('\n')[0]).toMatch(NOTICE);
});

it('has scaled the service after losing a replica, a worker and the leader', async () => {
  const [, worker, leader] = /power of (w\d)[^]*the leader, (m\d)/.exec(output);
  const nodes = await swarmctl('node ls');
  expect(nodes).toMatch(new RegExp(` ${worker} .*Down`));
  expect(nodes).toMatch(new RegExp(` (?!${leader})m\\d .*Leader`));
  expect(await swarmctl('service ls')).toMatch(/web .* 4\/4/);
});

it('prints a link that logs in to the dashboard', async () => {
  const [, origin, token] = /(https:\/\/127.0.0.1:\d+)\S*#login=(\S+)/.exec(output);
  const login = request(`${origin}/dashboard/api/login`, {
    method: 'POST',
    headers: { origin },
    rejectUnauthorized: false,
  });
  const [response] = await once(login.end(JSON.stringify({ token })), 'response');
  expect(response.resume().statusCode).toBe(200);
});

it('deploys a Compose file, updates it, rolls it back and reads its logs', async () => {
  const file = `${directory()}/compose.yaml`;
  for (const version of [1, 2]) {
    writeFileSync(
      file,
      `services:
        api:
          image: api:${version}
          command: [sh, -c, "echo version ${version}; sleep 1000"]
          healthcheck: { test: [CMD, "true"] }
          deploy: { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } }`,
    );
    await swarmctl(`stack deploy -c ${file} app`);
    expect(await swarmctl('service logs app_api')).toContain(`version ${version}`);
  }
  await swarmctl('stack rollback app');
  expect(await swarmctl('service ls')).toMatch(/app_api .* 1\/1 .*api:1/);
});

it('removes everything after Ctrl-C, and says last that it was simulated', async () => {
  demo.kill('SIGINT');
  expect(await once(demo, 'close')).toEqual([0, null]);
  expect(output.trimEnd().split('\n').slice(-2)).toEqual(['The cluster was removed.', expect.stringMatching(NOTICE)]);
  expect(existsSync(directory())).toBe(false);
});

it('has its fake engine in no program that is packaged', () => {
  const programs = globSync('programs/**/*.{js,cjs}', { cwd: CURRENT_RELEASE });
  expect(programs).toContain('programs/worker.js');
  const hasFake = (file) => readFileSync(`${CURRENT_RELEASE}/${file}`, 'utf8').includes('the fake engine has no');
  expect(programs.filter(hasFake)).toEqual([]);
});
