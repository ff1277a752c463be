import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';

const fixture = clusterForFile('builds', { managers: 1, workers: 1 });
const directory = mkdtempSync(path.join(tmpdir(), 'skep-builds-'));
afterAll(() => rmSync(directory, { recursive: true }));

const SSH_ADD = '/usr/bin/ssh-add';
const QUICK = 'stop_grace_period: 0s, deploy: { update_config: { monitor: 1s } }';
const must = (...args: string[]) => fixture.cluster.mustSwarmctl(args);

/** Writes a project. Returns a function that runs a stack command on it. */
function project(name: string, files: Record<string, string>) {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, name, file)), { recursive: true });
    writeFileSync(path.join(directory, name, file), text);
  }
  return async (command: string, expectedCode = 0): Promise<string> => {
    const args = ['stack', ...command.split(' '), '-c', path.join(directory, name, 'compose.yaml'), name];
    const { code, stdout, stderr } = await fixture.cluster.swarmctl(args);
    expect(code, stderr).toBe(expectedCode);
    return stdout + stderr;
  };
}

it('mounts secrets and an SSH agent, and keeps them out of the output, the image and the cluster', async () => {
  const stack = project('private', {
    'compose.yaml': `
services: { web: { build: { secrets: [token, { source: other, target: npm }], ssh: [git=./key] }, ${QUICK} } }
secrets: { token: { file: ./token }, other: { environment: OTHER } }`,
    token: 'invented-token\n',
    '.env': 'OTHER=invented-too\nMODE=live',
    Dockerfile: `FROM skep/web:1
COPY . /app
RUN --mount=type=secret,id=token --mount=type=secret,id=npm cat /run/secrets/token /run/secrets/npm
RUN --mount=type=secret,id=optional --mount=type=ssh,id=optional true
RUN --mount=type=ssh,id=git,required=true /app/ld-* --library-path /app /app/ssh-add -T /app/key.pub`,
  });
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path.join(directory, 'private/key')]);
  // The image has no OpenSSH, so the build asks for a signature with the host's.
  for (const file of [SSH_ADD, ...(String(execFileSync('ldd', [SSH_ADD])).match(/\/\S+/g) ?? [])]) {
    copyFileSync(file, path.join(directory, 'private', path.basename(file)));
  }
  expect(await stack('plan', 1)).toMatch(/\+ .*private_web[^]*Deploy with --build/);
  expect(await stack('deploy', 1)).toContain('Deploy with --build');
  const output = await stack('deploy --build');
  expect(output.match(/\| \*{4}$/gm)).toHaveLength(2);
  expect(output).not.toContain('invented');
  expect(await must('exec', 'private_web.1', 'ls', '/app')).not.toMatch(/^(token|key)$/m);
  expect((await must('exec', 'private_web.1', 'cat', '/app/.env')).trim()).toBe('MODE=live');
  expect(await must('secret', 'ls')).not.toContain('private_');

  const token = path.join(directory, 'private/token');
  await must('secret', 'create', '--label', 'com.docker.stack.namespace=private', 'private_token', token);
  for (const file of ['token', '.env', 'key']) rmSync(path.join(directory, 'private', file));
  expect(await stack('deploy')).toMatch(/private_web: unchanged[^]*swarmctl secret rm private_token/);
  expect(await stack('deploy --build', 1)).toContain('the secret "token" cannot be read');
});

it('keeps a secret from the classic builder', async () => {
  const stack = project('classic', {
    'compose.yaml':
      'services: { web: { build: { secrets: [a], network: bridge } } }\nsecrets: { a: { file: ./token } }',
    token: 'invented-token',
    Dockerfile: 'FROM skep/web:1\nCOPY . /app',
  });
  expect(await stack('plan --build', 1)).toMatch(/classic builder[^]*token is left out of the context/);
});

it("builds on an image and on another service's build", async () => {
  const stack = project('layers', {
    'compose.yaml': `
services:
  web:
    { build: { additional_contexts: { parent: "service:base", tools: "docker-image://skep/web:1", unused: ./absent },
        args: { WORD: hello }, extra_hosts: ["db:10.1.2.3"] }, ${QUICK} }
  base: { build: { dockerfile_inline: "FROM skep/web:1\\nRUN echo base >/made" }, scale: 0 }`,
    Dockerfile: `FROM parent
ARG WORD
RUN --mount=from=tools,target=/tools test -d /tools/bin && grep 10.1.2.3 /etc/hosts && echo $WORD >>/made`,
  });
  await stack('plan --build', 1);
  expect(await stack('deploy', 1)).toContain('layers-base has not been built');
  await stack('deploy --build');
  expect(await must('exec', 'layers_web.1', 'cat', '/made')).toContain('base\nhello');
  await stack('plan --build');
  await stack('plan');
});

it('copies from another folder, or says that the engine is too old', async () => {
  const stack = project('folder', {
    'compose.yaml': `services: { web: { build: { context: app, additional_contexts: [lib=./lib] }, ${QUICK} } }`,
    'app/Dockerfile': 'FROM skep/web:1\nCOPY --from=lib . /shared',
    'lib/.dockerignore': 'dropped',
    'lib/dropped': '',
    'lib/kept': '',
  });
  if (/"20\.10\./.test(await must('node', 'inspect', 'w1'))) {
    expect(await stack('deploy --build', 1)).toContain('"lib" needs BuildKit on Docker Engine 23');
    return;
  }
  await stack('deploy --build');
  expect((await must('exec', 'folder_web.1', 'ls', '/shared')).trim()).toBe('kept');
  rmSync(path.join(directory, 'folder/lib'), { recursive: true });
  expect(await stack('deploy --build', 1)).toContain('the additional context "lib" cannot be read');
});

it('runs its own build although another stack has built under the same name, until that is promoted', async () => {
  const [live, staging] = ['live', 'staging'].map((name) =>
    project(name, {
      'compose.yaml': `services: { web: { build: ., image: app, ${QUICK} }, queue: { image: app, ${QUICK} } }`,
      Dockerfile: `FROM skep/web:1\nRUN echo ${name} >/owner`,
    }),
  );
  await live('deploy --build');
  await staging('deploy --build');
  expect(await live('deploy')).toContain('keeps its own image');
  for (const service of ['live_web', 'live_queue'])
    expect(await must('exec', service, 'cat', '/owner')).toContain('live');
  await must('service', 'update', '--image', 'app', 'live_web');
  expect(await must('exec', 'live_web', 'cat', '/owner')).toContain('staging');
});

it('gives each service the build of its own settings, although they share an image name', async () => {
  const release = (target) =>
    project('stages', {
      'compose.yaml': `
services:
  web: { image: staged, build: { target: ${target} }, ${QUICK} }
  cron: { image: staged, build: { target: tools }, ${QUICK} }
  queue: { image: staged, ${QUICK} }`,
      Dockerfile: ['site', 'tools'].map((one) => `FROM skep/web:1 AS ${one}\nRUN echo ${one} >/stage\n`).join(''),
    });
  await release('site')('deploy --build');
  expect(await release('site')('deploy')).toContain('3 unchanged');
  expect(await must('exec', 'stages_web', 'cat', '/stage')).toContain('site');
  expect(await release('other')('plan', 1)).toContain('Deploy with --build');
  expect(await release('other')('deploy', 1)).toMatch(/stages_web: .*present "build" settings/);
  const alone = project('stages', { 'compose.yaml': 'services: { cron: { image: staged, build: . } }' });
  expect(await alone('deploy', 1)).toMatch(/stages_cron: .*present "build" settings/);
});

it('stops nothing for an image of another platform, or for a successor without an image', async () => {
  const release = (name, source) =>
    project('site', {
      'compose.yaml': `services: { ${name}: { ${source}, ports: ["8080:80"], ${QUICK} } }`,
      Dockerfile: 'FROM scratch\nCOPY Dockerfile /',
    });
  await release('web', 'image: skep/web:1')('deploy --no-resolve-image');
  const [{ id }] = await fixture.running('site_web', 1);
  const foreign = release('web', 'build: { platforms: [linux/s390x] }');
  expect(await foreign('deploy --build', 1)).toMatch(/is for linux.s390x.*--platform/);
  const mistyped = release('front', 'image: "127.0.0.1:1/mistyped"');
  expect(await mistyped('deploy --prune --no-resolve-image', 1)).toContain('cannot get the image');
  expect(await fixture.running('site_web', 1)).toMatchObject([{ id }]);
  expect(await release('front', 'image: skep/web:2')('deploy --prune --no-resolve-image')).toContain(
    'site_web: removed',
  );
});
