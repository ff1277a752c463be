import { describe, expect, it } from 'vitest';
import { readServiceFiles } from './service-files.ts';
import { readStackFile } from './stack/stack-file.ts';

const file = (text) => [{ name: '/c.yml', bytes: Buffer.from(text) }];
const read = ({ top = '', service = '', mount = '', volume = '', network = '' }) =>
  readStackFile(
    file(`${top}
services: { db: { image: db, volumes: [{ type: volume, source: data, target: /d, ${mount} }], ${service} } }
volumes: { data: { ${volume} } }
networks: { default: { ${network} } }`),
    { stack: 'shop', environment: {}, readBytes: () => Buffer.alloc(0) },
  );

it.each([
  [{ volume: 'x-backups: {}' }, /:3:20: volumes.data.x-backups is ignored. Did you mean "x-backup"\?$/],
  [{ volume: 'x-bakcup: &policy {}' }, /:3:.*"x-backup"\?$/],
  [{ volume: 'x-Pinned: true' }, /:3:.*"x-pin"\?$/],
  [{ volume: 'external: true, x-skep-backup: {}' }, /:3:.*"x-backup"\?$/],
  [{ service: 'x-backup: {}' }, /:2:.*services.db.x-backup is ignored. It belongs under a volume/],
  [{ mount: 'x-pin: true' }, /:2:.*It belongs under a volume/],
  [{ service: 'x-route: [a.test]' }, /:2:.*"x-routes"\?$/],
  [{ service: 'deploy: { x-routes: [a.test] }' }, /:2:.*It belongs directly under a service/],
  [{ network: 'x-reach_starting: true' }, /:4:.*"x-reach-starting", directly under a service\?$/],
  [{ top: 'x-backups: { schedule: "@daily" }' }, /:1:1: x-backups is ignored. Did you mean "x-backup"\?$/],
  [
    { top: 'x-backup: &b { schedule: "@daily" }', volume: 'x-backup: *b' },
    /:1:1: x-backup is ignored. It has an anchor/,
  ],
  [{ top: 'x-backup: &b { method: stop }', volume: 'x-backup: *b' }, /:1:1: x-backup is ignored. It has an anchor/],
  [{ top: 'x-app: &app { x-backup: {} }', service: '<<: *app' }, /:1:15: services.db.x-backup/],
  [{ service: 'labels: [com.skep.routes=a.test]' }, /:2:.*com.skep.routes has no effect here.*"deploy.labels"/],
  [{ service: 'deploy: { labels: { com.skep.route: a.test } }' }, /:2:.*"com.skep.routes"\?$/],
  [{ service: 'deploy: { labels: [skep.take_ports=true] }' }, /:2:.*"com.skep.take-ports"\?$/],
  [{ service: 'deploy: { labels: [com.skep.api-socket=true] }' }, /:2:.*service's "labels"/],
  [{ mount: 'volume: { labels: { com.skpe.pin: "true" } }' }, /:2:.*"com.skep.pin"\?$/],
  [{ volume: 'labels: { com.skep.backup: daily }' }, /:3:.*"x-backup", under a volume/],
  [{ volume: 'labels: { x-pin: "true" }' }, /:3:.*It belongs under a volume/],
])('warns of %j with its line', (parts, warning) => {
  expect(read(parts).warnings).toEqual([expect.stringMatching(warning)]);
});

it.each([
  ...'app backend notes roles bin ping vpn ports'
    .split(' ')
    .map((word) => ({ top: `x-${word}: 1`, service: `x-${word}: 1` })),
  { top: 'x-backups: { nightly: &b { schedule: "@daily" } }', volume: 'x-backup: { <<: *b }' },
  { top: 'x-route: &r ${HOST:-a.test}', service: 'x-routes: [*r]' },
  { service: 'labels: [com.skep.api-socket=true, com.example.backup=1, backup=1]' },
  { service: 'deploy: { labels: [com.skep.routes=a.test] }', volume: 'labels: [com.skep.pin=true]' },
])('does not warn of %j', (parts) => {
  expect(read(parts).warnings).toEqual([]);
});

it('warns of a label in a service document', () => {
  const { warnings } = readServiceFiles(file('name: a\nimage: a\nlabels: [com.skep.routes=a.test]'), {});
  expect(warnings).toEqual([expect.stringMatching(/:3:10: .*"deploy.labels"/)]);
});

describe('x-reach-starting', () => {
  it('sets its label in both kinds of file', () => {
    const key = 'x-reach-starting: yes';
    for (const { services } of [read({ service: key }), readServiceFiles(file(`{ name: a, image: a, ${key} }`), {})]) {
      expect(services[0].spec.annotations.labels['com.skep.reach-starting']).toBe('true');
    }
  });

  it.each([
    ['x-reach-starting: false, deploy: { labels: [com.skep.reach-starting=true] }', 'contradicts'],
    ['deploy: { labels: [com.skep.reach-starting=1] }', '"true" or "false"'],
  ])('refuses %s', (service, problem) => {
    expect(read({ service }).lines).toEqual([expect.stringContaining(problem)]);
  });
});
