import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually, mustRunCommand, needsPrograms } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { BROKEN_IMAGE, clusterForFile, containerOf, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { browserForFile, PHONE, rawCall } from './dashboard-browser.ts';
import { startRegistries } from '../image-registry.ts';
import { expectIntact } from '../losses.ts';
import { RCLONE, startS3Server } from '../s3-server.ts';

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
  const fixture = clusterForFile('dashboard-views', { managers: 1, workers: 2, brokenImage: true });
  const directory = mkdtempSync(`${tmpdir()}/skep-dashboard-views-`);
  afterAll(() => rmSync(directory, { recursive: true }));
  let page;
  const { launch, open, see, link, button, visit, confirm, act, editor, snapshot, look } = browserForFile(() => page);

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

  async function reveal(scope = page.getByRole('main')) {
    await button('Reveal values', scope).waitFor();
    expect(await scope.innerHTML()).not.toContain('hunter');
    await button('Reveal values', scope).click();
  }

  /** On a volume's page, its last backup has the time that its list of backups has. */
  async function seeOneTime() {
    const taken = await page.getByRole('region', { name: 'Backups' }).locator('time').first().innerText();
    await see(taken, page.locator('dt:text-is("Last backup") + dd'));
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
    expect(await link('https://shop.test').getAttribute('href')).toBe('https://shop.test');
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
    await reveal();
    await see('the file of revision 1');
    await page.getByLabel('Pin images').uncheck();
    await button('Show plan').click();
    await see('The stack already matches this file');
    await editor().press('ControlOrMeta+End');
    await editor().getByText('hunter2').click();
    await page.keyboard.press('End');
    await page.keyboard.press('Backspace');
    await page.keyboard.type('3');
    await button('Show plan').click();
    await reveal(page.getByRole('region', { name: 'Plan' }));
    await see('environment.PASSWORD hunter2 hunter3', page.getByRole('region', { name: 'Plan' }));
    await look('stack-edit');
    await button('Deploy').click();
    await link('Revisions').click();
    await see('succeeded', revision(2));
    await reveal(revision(2));
    await see('environment.PASSWORD hunter2 hunter3', revision(2));
    expect(await envOfWeb()).toEqual(before.map((pair) => pair.replace('hunter2', 'hunter3')));
    await button('Roll back to revision 1', revision(1)).click();
    await reveal(page.getByRole('dialog'));
    await see('environment.PASSWORD hunter3 hunter2', page.getByRole('dialog'));
    await snapshot('stack-rollback');
    await confirm('Roll back to revision 1');
    await see('succeeded', revision(3));
    await see('rolled back', revision(2));
    expect(await envOfWeb()).toEqual(before);
    await look('revisions');
  });

  it('does not call it a rollback to deploy a failed revision again', async () => {
    const broken = write('broken.yml', STACK.replace('configs: [motd]', "configs: [motd]\n    command: ['false']"));
    const flags = ['--no-resolve-image', '--rollback-on-failure', '-m', '<b>urgent</b>', '-c', broken];
    await expect(root('stack', 'deploy', ...flags, 'shop')).rejects.toThrow();
    await see('succeeded', revision(5));
    await see('<b>urgent</b>', revision(4));
    expect(await revision(4).getByRole('button').allInnerTexts()).toEqual(['Deploy revision 4 again']);
    await look('revisions-failed');
    await button('Deploy revision 4 again').click();
    await see('Revision 4 failed', page.getByRole('dialog'));
    await confirm('Cancel');
  });

  it("shows a stack's URL, revision and volumes on its page", async () => {
    await link('Stacks').click();
    await link('https://shop.test', row('shop')).waitFor();
    await look('stacks-urls');
    await link('shop').click();
    await link('Revision 5').waitFor();
    await see('automatic rollback to revision 3');
    await see('never', row('shop_rows'));
    await link('Backups').click();
    await see('swarmctl cluster update --backup-repository');
    await link('Home').click();
    await link('shop_web').click();
    await page.getByRole('heading', { name: 'shop_web' }).waitFor();
    await link('https://shop.test').waitFor();
    await look('service-url');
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

  it('backs a volume up, and restores it after a warning', needsPrograms({ rclone: RCLONE }), async () => {
    const s3 = await startS3Server(fixture.cluster.client, 'open sesame');
    await root('secret', 'create', 's3', write('s3', s3.credentials));
    const secrets = ['--backup-password-secret', 'spare', '--backup-credentials-secret', 's3'];
    await root('cluster', 'update', '--backup-repository', s3.repository, ...secrets);
    await act('Back up');
    await button('Restore').waitFor();
    await see(/succeeded\s*took/, operation());
    await seeOneTime();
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

  it('undoes the restore, and removes the copy that this leaves', needsPrograms({ rclone: RCLONE }), async () => {
    await button('Undo restore').click();
    await see('start again with that data: shop_db');
    await look('volume-undo');
    await confirm('Undo restore');
    await see(/Undo of the restore on w\d\s*succeeded/, operation());
    expectIntact('rows', await inDb('cat /data/rows'), 'second\n');
    const [{ copies }] = await fixture.cluster.swarmctlJson(['volume', 'ls', '--local']);
    const replaced = row(copies.find(({ replacedByRestore }) => replacedByRestore).name);
    await button('Remove', replaced).click();
    await see('can then no longer be undone');
    await see('Keep it: it may have the newest data');
    await look('volume-remove-copy');
    await confirm('Remove');
    await replaced.waitFor({ state: 'detached' });
    expect(await button('Undo restore').count()).toBe(0);
    expect(await row('current').getByRole('button').count()).toBe(0);
  });

  it(
    "verifies a backup, and says on the stack's page what that proved",
    needsPrograms({ rclone: RCLONE }),
    async () => {
      await act('Verify');
      await see(/Verification on w\d\s*succeeded/, operation());
      await see(/^verified$/, page.getByRole('region', { name: 'Backups' }));
      await look('volume-verified');
      await link('shop').click();
      await see('(no check)', row('shop_rows'));
      await look('stack-home');
      await link('Overview').click();
      await row('shop.test').locator('[data-title="Verified backup"] time').waitFor();
    },
  );

  it('backs the stack up, verifies and restores it, and undoes that', needsPrograms({ rclone: RCLONE }), async () => {
    const dialog = page.getByRole('dialog');
    await visit('/stacks/shop/backups');
    await see('No backups yet');
    await act('Back up');
    await see(/Backup of stack shop\s*succeeded/, operation());
    const id = await row('rows').locator('code').innerText();
    await act('Verify');
    await see(/^verified$/, row(id));
    await inDb('echo third > /data/rows');
    await button('Restore', row(id)).click();
    await see(/replaces the data of shop_rows with the backup from .* ago/, dialog);
    await look('stack-restore');
    await dialog.getByLabel('Keep the running revision').check();
    await see('with that data and the running revision', dialog);
    await confirm('Restore');
    await page.reload();
    await see(/Restore of stack shop\s*succeeded/, operation());
    expectIntact('rows', await inDb('cat /data/rows'), 'second\n');
    await look('stack-backups');
    await button('Undo restore').click();
    await see('with the former data', dialog);
    await confirm('Undo restore');
    await see(/Undo of the restore of stack shop\s*succeeded/, operation());
    expectIntact('rows', await inDb('cat /data/rows'), 'third\n');
    await link('Revisions').click();
    await see(`It restored the data of backup ${id}`, revision(6));
    await see('the data that a restore had replaced', revision(7));
    await visit('/volumes/shop_rows');
    await see('of stack shop', operation());
    await see(`part of backup ${id} of stack shop`);
    await seeOneTime();
    await link('Secrets').click();
    await see("the cluster's backups", row('spare'));
    await look('secrets-of-backups');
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
    await viewer.reload();
    await see('Quorum', viewer);
    const views = {
      '/volumes/shop_rows': RCLONE === undefined ? 'stale' : 'Taken',
      '/routes': 'shop.test',
      '/stacks/shop': 'shop_rows',
      '/stacks/shop/backups': RCLONE === undefined ? 'no backup repository' : 'Taken',
      '/secrets': 'shop_key',
      '/users': 'needs the admin role',
      '/stacks/shop/revisions': 'Only values that you cannot see differ',
    };
    for (const [path, text] of Object.entries(views)) {
      await visit(path, viewer);
      await viewer.getByRole('main').getByText(text).first().waitFor({ state: 'attached' });
      const buttons = await viewer.getByRole('button').allInnerTexts();
      expect(
        buttons.filter((name) => name !== 'Download'),
        path,
      ).toEqual(['Log out']);
    }
    expect(await viewer.getByRole('link', { name: /^(Users|Edit)$/ }).count()).toBe(0);
    expect(frames.join()).toContain('shop_web');
    expect(frames.join()).not.toMatch(/hunter|sesame/);
    const attempts = {
      listUsers: {},
      getRevisionFile: { stack: 'shop', number: 1 },
      rollBackStack: { stack: 'shop', toNumber: 2 },
      getUpgrade: { stack: 'shop' },
      upgradeStack: {
        ...{ stack: 'shop', services: [], plannedImages: [] },
        ...{ withoutBackup: false, restoreOnFailure: false, validateOnly: true },
      },
      backUpStack: { stack: 'shop', allowEmpty: false, deployToken: '' },
      verifyStack: { stack: 'shop', backup: '' },
      restoreStack: {
        stack: 'shop',
        backup: '',
        source: '',
        skipped: [],
        dataOnly: false,
        undo: false,
        allowIncomplete: false,
        validateOnly: true,
      },
      verifyVolume: { name: 'shop_rows', snapshot: '' },
      undoVolumeRestore: { name: 'shop_rows' },
      removeVolumeCopy: { name: 'shop_rows', node: 'w1', force: false },
      moveVolume: { name: 'shop_rows', node: '' },
      restoreVolume: { name: 'shop_rows', snapshot: '', node: '', source: '' },
    };
    for (const [method, request] of Object.entries(attempts)) {
      expect(await rawCall(viewer, method, request), method).toBe('permission-denied');
    }
  });

  it("charts an application's traffic, and lists a failed request as text", async () => {
    await root('service', 'scale', '--detach', 'shop_web=0');
    await link('Overview').click();
    await link(`Revision ${RCLONE === undefined ? 5 : 7}`, row('shop.test')).waitFor();
    await see(/\d\/s/, row('shop.test'));
    await see(/Disk \d+%/, page.getByRole('article', { name: 'w1' }));
    await look('overview-applications');
    const path = '/<img/src=x/onerror=alert(1)>';
    const { address } = fixture.cluster.node('w1').host;
    await until('the request fails', async () => {
      const curl = ['curl', '-ski', '-m', '5', '--resolve', `shop.test:443:${address}`, `https://shop.test${path}`];
      expect((await fixture.cluster.client.exec(curl)).stdout).toMatch(/^\S+ 503/);
    });
    await link('shop').click();
    await page.getByRole('figure', { name: 'Errors' }).locator('canvas').waitFor();
    await see(`GET ${path}`, page.getByRole('region', { name: 'Failed requests' }));
    await look('stack-traffic');
  });

  it('marks a newer image, installs only what the plan showed, and shows a failure once', async () => {
    const image = `${(await startRegistries(fixture.cluster.client)).open}/blog:1`;
    const docker = (...args) =>
      mustRunCommand(['docker', '-H', `unix://${fixture.cluster.node('w1').host.dockerSocket}`, ...args]);
    const publish = (source) => docker('tag', source, image).then(() => docker('push', image));
    const imageOfWeb = async () =>
      JSON.parse(await root('service', 'inspect', 'blog_web'))[0].spec.task.container.image;
    const web = {
      ...{ image, pull_policy: 'missing', stop_grace_period: '0s' },
      deploy: { update_config: { monitor: '2s' }, rollback_config: { monitor: '1s' } },
    };
    const dialog = page.getByRole('dialog');
    const status = page.getByRole('region', { name: 'Latest upgrade' });
    await publish('skep/web:1');
    // The lab resolves tags only if an argument names its registry, as this message does.
    await root('stack', 'deploy', '-m', image, '-c', write('blog.yml', JSON.stringify({ services: { web } })), 'blog');
    await visit('/stacks/blog');
    await button('Upgrade').click();
    await see('no newer image', dialog);
    await publish('skep/web:2');
    await button('Upgrade', dialog).click();
    await see('Nothing was changed', dialog);
    await confirm('Cancel');
    await link('Edit').click();
    await reveal();
    await button('Show plan').click();
    await see(`The tag ${image} has a newer image`);

    await root('image', 'outdated', '--refresh');
    await link('Overview').click();
    await see('newer image', row('blog'));
    expect(await row('shop.test').innerText()).not.toContain('newer image');
    await look('overview-outdated');
    await link('blog').click();
    await see(`blog_web ${image}, since`);
    await look('stack-outdated');
    await button('Upgrade').click();
    await dialog.getByLabel('No backup').check();
    await dialog.getByLabel('Restore on failure').check();
    expect(await dialog.getByLabel('No backup').isChecked()).toBe(false);
    await see(`blog_web: ${image}`, dialog);
    const planned = await dialog.locator('ins').innerText();
    await look('stack-upgrade');
    await publish('skep/web:1');
    await button('Upgrade', dialog).click();
    await see('have changed since that plan', dialog);
    await see('no newer image', dialog);
    await publish('skep/web:2');
    await dialog.getByLabel('No backup').check();
    await see(planned, dialog);
    await confirm('Upgrade');
    await see(/fetching|releasing/, status);
    await snapshot('stack-upgrading');
    await see('Revision 2 has newer images for blog_web', status);
    expect(await imageOfWeb()).toContain(`@sha256:${planned}`);
    await page.getByText('Newer images', { exact: true }).waitFor({ state: 'detached' });
    await look('stack-upgraded');

    await publish(BROKEN_IMAGE);
    await button('Upgrade').click();
    await see('No backup is taken', dialog);
    await confirm('Upgrade');
    await see('The upgrade of blog failed');
    await see(/^rolled back$/, status);
    await see('/bin/none', status);
    expect(await page.getByText('Stack blog was rolled back to').count()).toBe(1);
    await see('The newer image was rolled back');
    await look('stack-upgrade-failed');
  });

  it('says beside a URL that the proxy is disabled', async () => {
    await visit('/stacks/shop');
    await link('https://shop.test').waitFor();
    expect(await page.getByText('proxy disabled').count()).toBe(0);
    await root('proxy', 'disable');
    // The route that served this page has gone too.
    const direct = await open(await root('dashboard'));
    await see('Quorum', direct);
    await visit('/stacks/shop', direct);
    await see('proxy disabled', direct);
    await see('swarmctl proxy enable', direct);
    await snapshot('stack-proxy-disabled', direct);
  });
});
