// Backups while other runs of restic remove their locks and forget snapshots.
import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';

/**
 * restic's REST protocol, in memory. One list of locks names a file that is gone: the one after the first
 * snapshot. So does the next list of snapshots after a request for /forget.
 */
const SERVER = `
const [files, outdated] = [new Map(), new Set()];
require('http').createServer(async (request, response) => {
  const { method, url, headers } = request;
  const body = Buffer.concat(await Array.fromAsync(request));
  if (url === '/forget') return outdated.add('/snapshots/'), response.end();
  const snapshotCount = [...files.keys()].filter((one) => one.startsWith('/snapshots/')).length;
  if (method === 'POST' && url.startsWith('/snapshots/') && snapshotCount === 0) outdated.add('/locks/');
  if (method === 'POST') return files.set(url, body), response.end();
  if (method === 'DELETE') return files.delete(url), response.end();
  if (url.endsWith('/')) {
    const names = [...files.keys()].filter((one) => one.startsWith(url)).map((one) => one.slice(url.length));
    if (outdated.delete(url)) names.push('a'.repeat(64));
    response.setHeader('content-type', 'application/vnd.x.restic.rest.v2');
    return response.end(JSON.stringify(names.map((name) => ({ name, size: files.get(url + name)?.length ?? 200 }))));
  }
  if (!files.has(url)) return response.writeHead(404).end();
  const [, from = 0, to] = /(\\d+)-(\\d*)/.exec(headers.range) ?? [];
  const part = files.get(url).subarray(+from, to ? +to + 1 : undefined);
  response.writeHead(200, { 'content-length': part.length }).end(part);
}).listen(8098)`;

const fixture = clusterForFile('it-vanishing', { managers: 1, workers: 1 });
const must = (...args) => fixture.cluster.mustSwarmctl(args);

it('backs up and restores although listed files have vanished', async () => {
  const { client } = fixture.cluster;
  await client.spawn([process.execPath, '-e', SERVER]);
  const [password, file] = ['password', 'compose.yaml'].map((name) => `${client.directory}/${name}`);
  writeFileSync(password, 'a password');
  const db = { image: 'skep/web:1', volumes: ['rows:/data'], deploy: { update_config: { monitor: '1s' } } };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes: { rows: {} } }));
  await must('stack', 'deploy', '-c', file, 'shop');
  await must('secret', 'create', 'password', password);
  const repository = `rest:http://${client.address}:8098/`;
  await must('cluster', 'update', '--backup-repository', repository, '--backup-password-secret', 'password');

  await must('exec', 'shop_db', 'sh', '-c', 'echo saved >/data/row');
  await must('volume', 'backup', 'shop_rows');
  await must('exec', 'shop_db', 'rm', '/data/row');
  await client.probe().get(`http://${client.address}:8098/forget`);
  await must('volume', 'restore', 'shop_rows');
  expect(await must('exec', 'shop_db', 'cat', '/data/row')).toBe('saved\n');
});
