import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from './cluster-fixture.ts';
import { browserForFile, DESKTOP, PHONE, rawCall } from './dashboard-browser.ts';
import { expectIntact } from './losses.ts';
import { RCLONE, startS3Server } from './s3-server.ts';

const HOST = 'skep.test';
const STACK = `
x-app: &app
  image: skep/web:1
  stop_grace_period: 0s
  deploy: { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } }
services:
  db: { <<: *app, volumes: ["rows:/data"], secrets: [key] }
  web:
    <<: *app
    environment: { PASSWORD: hunter2, PRICE: "$$5 or $\${MORE}" }
    configs: [motd]
    x-routes: [{ host: shop.test, port: 80, tls: internal }]
volumes: { rows: {} }
secrets: { key: { file: ./key } }
configs: { motd: { file: ./motd } }
`;

describe("the dashboard's views, through its route", () => {
  const fixture = clusterForFile('dashboard-views', { managers: 1, workers: 2 });
  const directory = mkdtempSync(`${tmpdir()}/skep-dashboard-views-`);
  afterAll(() => rmSync(directory, { recursive: true }));
  let page;
  const { launch, open, see, link, button, visit, confirm, act, snapshot } = browserForFile(() => page);

  const root = (...args) => fixture.cluster.mustSwarmctl(args);
  const until = (what, check) => eventually(check, { timeoutMs: SETTLE_TIMEOUT_MS, what });
  const row = (name) => page.getByRole('row', { name });
  const revision = (number, on = page) => on.getByRole('listitem', { name: `Revision ${number}` });
  const operation = () => page.getByRole('region', { name: 'Latest operation' });
  const envOfWeb = async () => JSON.parse(await root('service', 'inspect', 'shop_web'))[0].spec.task.container.env;
  const nodeOfRows = async () => (await fixture.cluster.swarmctlJson(['volume', 'ls', '--local']))[0].hostname;
  const deploy = () => root('stack', 'deploy', '--no-resolve-image', '-c', write('shop.yml', STACK), 'shop');

  function write(name, text) {
    writeFileSync(`${directory}/${name}`, text);
    return `${directory}/${name}`;
  }

  async function inDb(script) {
    const [task] = await fixture.running('shop_db', 1);
    const { engine } = fixture.cluster.node(await nodeOfRows()).host;
    return (await engine.exec(containerOf(task), ['sh', '-c', script])).output;
  }

  /** The view must fit a phone. */
  async function look(name) {
    await snapshot(name);
    await page.setViewportSize(PHONE);
    expect(await page.evaluate(() => globalThis.document.documentElement.scrollWidth), name).toBe(PHONE.width);
    await page.setViewportSize(DESKTOP);
  }

  beforeAll(async () => {
    const { client } = fixture.cluster;
    const { address } = fixture.cluster.node('w1').host;
    await root('proxy', 'enable', '--dashboard', `${HOST},tls=internal`);
    write('key', 'open sesame');
    write('motd', 'Welcome');
    await Promise.all([deploy(), launch(client, [`--host-resolver-rules=MAP ${HOST} ${address}`])]);
    await until('the route serves the dashboard', async () => {
      const curl = ['curl', '-sk', '-m', '5', '--resolve', `${HOST}:443:${address}`, `https://${HOST}/dashboard/`];
      expect((await client.exec(curl)).stdout).toContain('<title>Skep');
    });
    page = await open(await root('dashboard'));
  });

  it('logs in through the proxy, and shows routes, certificates and proxy nodes', async () => {
    await see('Quorum');
    expect(new URL(page.url()).origin).toBe(`https://${HOST}`);
    expect(await rawCall(page, 'getCaller', {})).toBe('ok');
    await link('Routes').click();
    await see('this dashboard', row(HOST));
    await see('valid', row('shop.test'));
    await see('1 of 1', row('shop_web:80'));
    await see('serving', row('w2'));
    await look('routes');
  });

  it('lists secrets and configs with their services, and users, and adds new ones by itself', async () => {
    await link('Secrets').click();
    await link('shop_db', row('shop_key')).waitFor();
    await root('secret', 'create', 'spare', write('spare', 'open sesame'));
    await see('no service', row('spare'));
    await look('secrets');
    await link('Configs').click();
    await link('shop_web', row('shop_motd')).waitFor();
    await link('Users').click();
    await see('No users yet');
    await root('user', 'create', 'support', '--role', 'viewer', '--output', `${directory}/support.tar`);
    await see('viewer', row('support'));
    await look('users');
  });

  it('edits the recorded file without its secret, plans, deploys, and rolls back', async () => {
    const before = await envOfWeb();
    expect(before).toContain('PRICE=$5 or ${MORE}');
    await visit('/stacks/shop');
    await link('Edit').click();
    await see('the file of revision 1');
    const editor = page.getByLabel('Compose file');
    await page.getByLabel('Pin images').uncheck();
    await button('Show plan').click();
    await see('The stack already matches this file');
    await editor.fill((await editor.inputValue()).replace('hunter2', 'hunter3'));
    await button('Show plan').click();
    await see('PASSWORD=hunter3', page.getByRole('region', { name: 'Plan' }));
    await look('stack-edit');
    await button('Deploy').click();
    await link('Revisions').click();
    await see('succeeded', revision(2));
    await see('PASSWORD=hunter3', revision(2));
    expect(await envOfWeb()).toEqual(before.map((pair) => pair.replace('hunter2', 'hunter3')));
    await button('Roll back', revision(1)).click();
    await see('PASSWORD=hunter2', page.getByRole('dialog'));
    await snapshot('stack-rollback');
    await confirm('Roll back');
    await see('succeeded', revision(3));
    await see('rolled back', revision(2));
    expect(await envOfWeb()).toEqual(before);
    await look('revisions');
  });

  it('moves a volume with its data', async () => {
    await inDb('echo first > /data/rows');
    const [from, to] = (await nodeOfRows()) === 'w1' ? ['w1', 'w2'] : ['w2', 'w1'];
    await link('Volumes').click();
    await link(from, row('shop_rows')).waitFor();
    await look('volumes');
    await link('shop_rows').click();
    await see('no backup repository');
    await button('Move').click();
    await page.getByRole('dialog').getByLabel('Node').selectOption({ label: to });
    await confirm('Move');
    await see(`Move to ${to}`, operation());
    await snapshot('volume-moving');
    await see('succeeded', operation());
    await see('stale', row(from));
    expect(await nodeOfRows()).toBe(to);
    expectIntact('rows', await inDb('cat /data/rows'), 'first\n');
  });

  it.skipIf(RCLONE === undefined)('backs a volume up, and restores it after a warning', async () => {
    const s3 = await startS3Server(fixture.cluster.client);
    await root('secret', 'create', 's3', write('s3', s3.credentials));
    const secrets = ['--backup-password-secret', 'spare', '--backup-credentials-secret', 's3'];
    await root('cluster', 'update', '--backup-repository', s3.repository, ...secrets);
    await act('Back up');
    await button('Restore').waitFor();
    await inDb('echo second > /data/rows');
    await button('Restore').click();
    await see('This replaces the data of shop_rows');
    await see('start again with the restored data: shop_db');
    await look('volume-restore');
    await confirm('Restore');
    await see(/Restore on w\d\s*succeeded/, operation());
    expectIntact('rows', await inDb('cat /data/rows'), 'first\n');
    await button('Restore').waitFor();
    await look('volume');
  });

  it('gives a viewer no buttons, no users and no environment values', async () => {
    const swarmctl = (...args) =>
      fixture.cluster.client.exec([`${fixture.cluster.swarmctlRelease}/bin/swarmctl`, ...args], {
        env: { SKEP_CONFIG: directory },
      });
    await swarmctl('context', 'import', 'support', `${directory}/support.tar`);
    const viewer = await open((await swarmctl('--context', 'support', 'dashboard')).stdout, { viewport: PHONE });
    const frames = [];
    viewer.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => frames.push(payload)));
    await see('Quorum', viewer);
    const views = {
      '/volumes/shop_rows': RCLONE === undefined ? 'stale' : 'Taken',
      '/routes': 'shop.test',
      '/secrets': 'shop_key',
      '/users': 'needs the admin role',
      '/stacks/shop/revisions': 'Only values that you cannot see differ',
    };
    for (const [path, text] of Object.entries(views)) {
      await visit(path, viewer);
      await viewer.getByRole('main').getByText(text).first().waitFor({ state: 'attached' });
      expect(await viewer.getByRole('button').allInnerTexts(), path).toEqual(['Log out']);
    }
    expect(await viewer.getByRole('link', { name: /^(Users|Edit)$/ }).count()).toBe(0);
    expect(frames.join()).toContain('shop_web');
    expect(frames.join()).not.toMatch(/hunter|sesame/);
    const attempts = {
      listUsers: {},
      getRevisionFile: { stack: 'shop', number: 1 },
      rollBackStack: { stack: 'shop', toNumber: 2 },
      moveVolume: { name: 'shop_rows', node: '' },
      restoreVolume: { name: 'shop_rows', snapshot: '', node: '', source: '' },
    };
    for (const [method, request] of Object.entries(attempts)) {
      expect(await rawCall(viewer, method, request), method).toBe('permission-denied');
    }
  });
});
