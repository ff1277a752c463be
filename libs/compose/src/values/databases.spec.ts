import { SHARE_VOLUMES_LABEL } from '@skep/objects';
import { expect, it } from 'vitest';
import { readStackFile } from '../stack/stack-file.ts';

const db = (image, more) => ({ image, volumes: ['data:/data'], ...more });
const labelled = (value) => ({ deploy: { labels: { [SHARE_VOLUMES_LABEL]: value } } });
const on = (node) => ({ deploy: { placement: { constraints: [`node.hostname==${node}`] } } });

function read(services, data = {}) {
  const bytes = Buffer.from(JSON.stringify({ services, volumes: { data } }));
  return readStackFile([{ name: '/compose.yml', bytes }], {
    stack: 'shop',
    environment: {},
    readBytes: () => Buffer.alloc(0),
  });
}

it.each([
  [db('postgres:17'), 'false'],
  [db('hub.test:5000/mysql/mysql-server:8', { command: '--max-connections=50' }), 'false'],
  [db('redis', { command: 'redis-server --appendonly yes' }), 'false'],
  [db('own', { entrypoint: 'docker-entrypoint.sh', command: '/usr/sbin/mysqld' }), 'false'],
  [db('redis/redis-stack-server'), 'false'],
  [db('postgres', labelled('true')), 'true'],
  [db('postgres', { command: 'pg_dump' }), undefined],
  [db('postgres', { entrypoint: 'backup-loop' }), undefined],
  [db('postgres-exporter'), undefined],
  [db('web', { healthcheck: { test: 'pg_isready' } }), undefined],
  [{ image: 'postgres' }, undefined],
])('gives %j the label %s', (service, label) => {
  expect(read({ db: service }).services[0].spec.annotations.labels[SHARE_VOLUMES_LABEL]).toBe(label);
});

it.each([
  ['a second server', db('postgis/postgis'), {}, true],
  ['one that may run on the same node', db('postgres'), { 'x-pin': false }, true],
  ['one on another node', db('postgres', on('n2')), { 'x-pin': false }, false],
  ['one with the label', db('postgres', labelled('true')), {}, false],
  ['one at another path', db('postgres', { volumes: ['data:/archive'] }), {}, false],
  ['a reader', db('postgres', { volumes: ['data:/data:ro'] }), {}, false],
  ['a client', db('postgres', { command: 'pg_dump' }), {}, false],
  ['another database', db('mysql'), {}, false],
])('refuses %s on the volume of a database, or not', (_, two, data, isRefused) => {
  const refusal = expect.stringMatching(/volumes: shop_one runs the same database on volume "shop_data"/);
  const one = db('postgres', two.deploy?.placement && on('n1'));
  expect(read({ one, two }, data).lines).toEqual(isRefused ? [refusal] : undefined);
});

it.each([
  ['./db:/var/lib/postgresql/data', './db/:/var/lib/postgresql/data/', true],
  ['/srv/db:/var/lib/postgresql', '/srv/db:/var/lib/postgresql', true],
  ['./a:/var/lib/postgresql/data', './b:/var/lib/postgresql/data', false],
  ['./init:/docker-entrypoint-initdb.d', './init:/docker-entrypoint-initdb.d', false],
])('refuses two databases with %s and %s: %s', (first, second, isRefused) => {
  const [one, two] = [first, second].map((mount) => db('postgres', { volumes: [mount] }));
  expect(read({ one, two }).lines).toEqual(isRefused ? [expect.stringContaining('runs the same database')] : undefined);
});
