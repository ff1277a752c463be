import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { mustRunCommand } from '@skep/testing';
import { expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';
import { browserForFile } from './dashboard-browser.ts';

const fixture = clusterForFile('dashboard-progress', { managers: 1, workers: 2 });
const FIGURES = /copying,? [\d.]+ MiB of [\d.]+ MiB, [\d.]+ [KM]iB\/s, \w+ left/;
const SLOW_LINK = ['tbf', 'rate', '20mbit', 'burst', '32kb', 'latency', '100ms'];

let page;
const { launch, open, see, visit, look } = browserForFile(() => page);
const root = (...args) => fixture.cluster.mustSwarmctl(args);

it("shows a slow move's bytes, rate and time left in the dashboard and in swarmctl", async () => {
  const { cluster } = fixture;
  await Promise.all([
    root('service', 'create', '--name', 'db', '--mount', 'type=volume,src=rows,dst=/data', 'skep/web:1'),
    launch(cluster.client),
  ]);
  const [{ hostname }] = await cluster.swarmctlJson(['volume', 'ls', '--local']);
  const { engine, enterCommand } = cluster.node(hostname).host;
  const { Mountpoint } = await engine.json('GET', '/volumes/rows');
  writeFileSync(`${Mountpoint}/rows`, randomBytes(50_000_000));
  await mustRunCommand([...enterCommand, 'tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...SLOW_LINK]);
  page = await open(await root('dashboard'));
  await see('Quorum');
  await visit('/volumes/rows');

  const moving = cluster.swarmctl(['volume', 'move', 'rows', hostname === 'w1' ? 'w2' : 'w1']);
  await see(FIGURES, page.getByRole('region', { name: 'Latest operation' }));
  await look('volume-progress');
  const { code, stderr } = await moving;
  expect(code, stderr).toBe(0);
  expect(stderr).toMatch(FIGURES);
  expect(stderr.match(/: copying/g).length, stderr).toBeLessThan(15);
});
