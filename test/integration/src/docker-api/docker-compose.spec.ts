import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { condaForgeProgram, eventually, needsPrograms, runCommand, type WebAnswer } from '@skep/testing';
import { describe, expect, it } from 'vitest';
import { DOCKER, poolForFile } from '../docker-pool.ts';

// Debian 12's docker-compose is version 1.
const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });
const TIMEOUT_MS = 90_000;

const PROJECT = `
name: shop
services:
  db:
    image: skep/web:1
    hostname: database
    volumes: ["data:/data"]
    networks: [back]
    healthcheck: { test: [CMD, test, -d, /data], interval: 200ms }
  backup:
    image: skep/web:1
    volumes: ["data:/data", "./:/project:ro"]
    networks: [back]
  web:
    image: skep/web:\${VERSION}
    depends_on: { db: { condition: service_healthy } }
    command: [sh, -c, "wget -qO /www/db db && exec web"]
    environment: ["constraint:node!=w1"]
    networks: [front, back]
    ports: ["80"]
    configs: [{ source: motto, target: /www/motto }]
    deploy: { replicas: 2 }
networks: { front: {}, back: { internal: true } }
volumes: { data: {} }
configs: { motto: { content: hello } }
`;

describe('clients that expect one host', needsPrograms({ docker: DOCKER, compose: COMPOSE }), () => {
  const pool = poolForFile('dockercompose');
  const directory = mkdtempSync(`${tmpdir()}/skep-compose-`);
  const idsOf = async () => (await pool.mustDocker('ps', '-aq')).split('\n').sort();

  async function compose(line: string, VERSION = '1') {
    const argv = [COMPOSE ?? '', '-f', `${directory}/compose.yaml`, ...line.split(' ')];
    const { code, stdout, stderr } = await runCommand(argv, {
      env: { ...pool.environment(), VERSION },
      timeoutMs: TIMEOUT_MS,
    });
    expect(code, `compose ${line}: ${stderr}`).toBe(0);
    return stdout.trim();
  }

  async function fetchWeb(path: string) {
    const port = (await compose('port web 80')).split(':').at(-1);
    const url = `http://127.0.0.1:${port}${path}`;
    return eventually(() => pool.entry.host.probe().get(url), { timeoutMs: TIMEOUT_MS, what: `${url} answers` });
  }

  it('brings a Compose project up on several nodes, and leaves it alone the second time', async () => {
    writeFileSync(`${directory}/compose.yaml`, PROJECT);
    await compose('up -d --wait');
    const ids = await idsOf();
    const places = await pool.mustDocker('inspect', '-f', '{{.Node.Name}}', ...ids);
    expect(places.split('\n').sort()).toEqual(['w1', 'w1', 'w2', 'w3']);
    expect(JSON.parse((await fetchWeb('/db')).body) as WebAnswer).toMatchObject({ hostname: 'database' });
    expect((await fetchWeb('/motto')).body).toBe('hello');
    await compose('up -d');
    expect(await idsOf()).toEqual(ids);
  });

  it('stops, starts, replaces and runs its services, and keeps their data over a down', async () => {
    await compose('exec -T db touch /data/mark');
    await compose('stop');
    await compose('start');
    expect(await compose('run --rm -T --no-deps web wget -qO- db')).toContain('"database"');
    await compose('up -d --wait', '2');
    expect(await compose('exec -T db wget -qO- web')).toContain('"version":"2"');
    await compose('down');
    expect(await pool.mustDocker('ps', '-aq')).toBe('');
    expect(await pool.mustDocker('network', 'ls', '-q', '-f', 'name=shop')).toBe('');
    expect(await compose('run --rm -T backup ls /data')).toBe('mark');
    await compose('down -v');
    expect(await pool.mustDocker('volume', 'ls', '-q')).toBe('');
  });

  it('runs a sidecar with a bind mount, and replaces a container that has most of its node', async () => {
    const { MemTotal } = JSON.parse((await pool.entry.host.engine.request('GET', '/info')).body);
    const most = Math.floor(MemTotal * 0.6);
    const vpn = { image: 'skep/web:${VERSION}', mem_reservation: most, mem_limit: most };
    const app = { image: 'skep/web:1', command: 'sleep 600', network_mode: 'service:vpn', mem_limit: most };
    const services = { vpn, app: { ...app, volumes: ['./:/project:ro'] } };
    writeFileSync(`${directory}/compose.yaml`, JSON.stringify({ name: 'side', services }));
    const busy = await pool.mustDocker('create', '-e', 'constraint:node==w1', 'skep/web:1');
    for (const version of ['1', '2']) await compose('up -d -t 0', version);
    expect(await pool.mustDocker('ps', '--format', '{{.Image}}')).toBe('skep/web:1\nskep/web:2');
    await compose('down -t 0');
    await pool.mustDocker('rm', busy);
  });

  it('serves Testcontainers, with mapped ports on the node that it talks to', async () => {
    // Testcontainers would try other sockets if this one did not answer.
    await pool.mustDocker('info');
    const client = fileURLToPath(new URL('./testcontainers-client.ts', import.meta.url));
    const env = { ...pool.environment(), HOME: directory, TESTCONTAINERS_RYUK_DISABLED: 'true' };
    const { code, stdout, stderr } = await pool.entry.host.exec([process.execPath, client], {
      env,
      timeoutMs: TIMEOUT_MS,
    });
    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toEqual({
      fetched: ['first', 'second'],
      output: 'second',
      exitCode: 0,
      hasNetworkId: true,
    });
    expect(await pool.mustDocker('ps', '-aq')).toBe('');
  });
});
