import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { beforeAll, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { findLocalEngine } from './local-engine.ts';

const DEFAULT = 'unix:///var/run/docker.sock';
const CONTEXTS = {
  desktop: 'unix:///nonexistent/desktop.sock',
  colima: 'unix:///nonexistent/colima.sock',
  skep: 'unix:///nonexistent/docker-api.sock',
  far: 'ssh://far.test',
};

let HOME;
beforeAll(() => {
  HOME = mkdtempSync(`${tmpdir()}/swarmctl-home-`);
  for (const [Name, Host] of Object.entries(CONTEXTS)) {
    const directory = `${HOME}/.docker/contexts/meta/${createHash('sha256').update(Name).digest('hex')}`;
    mkdirSync(directory, { recursive: true });
    writeFileSync(`${directory}/meta.json`, JSON.stringify({ Name, Endpoints: { docker: { Host } } }));
  }
  writeFileSync(`${HOME}/.docker/config.json`, '{"currentContext":"desktop"}');
  return () => rmSync(HOME, { recursive: true });
});

it.each([
  [{ DOCKER_HOST: '', DOCKER_CONTEXT: '' }, CONTEXTS.desktop],
  [{ DOCKER_CONTEXT: 'colima' }, CONTEXTS.colima],
  [{ DOCKER_CONTEXT: 'colima', DOCKER_HOST: 'unix:///given' }, 'unix:///given'],
  [{ DOCKER_CONTEXT: 'default' }, DEFAULT],
  [{ DOCKER_CONFIG: '/nonexistent' }, DEFAULT],
])('with %j, the engine is %s', async (environment, address) => {
  expect(await findLocalEngine({ HOME, ...environment })).toEqual({ address });
});

it.each([
  ['skep', 'is a cluster'],
  ['far', 'is at ssh://far.test'],
  ['gone', 'cannot be read'],
])('passes over the context %s, which %s', async (DOCKER_CONTEXT, reason) => {
  const contextProblem = expect.stringContaining(reason);
  expect(await findLocalEngine({ HOME, DOCKER_CONTEXT })).toEqual({ address: DEFAULT, contextProblem });
});

it('is the engine that image push reads from', async () => {
  const { err } = await runCommandLine(['image', 'push', 'app'], { environment: { HOME, DOCKER_HOST: '' } });
  expect(err).toContain(`Cannot reach the Docker Engine at ${CONTEXTS.desktop}`);
});
