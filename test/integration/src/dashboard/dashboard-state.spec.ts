import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile } from '../cluster-fixture.ts';
import { browserForFile } from './dashboard-browser.ts';

const stackOf = ({ level = 'info', size = 'small', note = 'one' } = {}) => `
x-app: &app
  image: skep/web:1
  stop_grace_period: 0s
x-deploy: &deploy { update_config: { monitor: 1s }, rollback_config: { monitor: 1s } }
services:
  web:
    <<: *app
    command:
      - sh
      - -c
      - |
        printf '#!/bin/sh\\necho Status: 500\\necho\\n' > /www/cgi-bin/fail
        echo ${note}
        chmod +x /www/cgi-bin/fail; exec web
    environment: { LEVEL: ${level} }
    volumes: ["uploads:/uploads"]
    x-routes: [{ host: shop.test, port: 80, tls: "off" }]
    deploy: { <<: *deploy, placement: { constraints: [node.hostname == w2] } }
  cache:
    <<: *app
    environment: { SIZE: ${size} }
    deploy: { <<: *deploy, replicas: 1, placement: { constraints: [node.hostname == w2] } }
volumes: { uploads: {} }
`;

describe('the dashboard, while the cluster changes around it', () => {
  const fixture = clusterForFile('dashboard-state', { managers: 1, workers: 2 });
  const directory = mkdtempSync(`${tmpdir()}/skep-dashboard-state-`);
  afterAll(() => rmSync(directory, { recursive: true }));
  let page;
  const { launch, open, see, link, button, visit, act, editor, look } = browserForFile(() => page);

  const root = (...args) => fixture.cluster.mustSwarmctl(args);
  const region = (name) => page.getByRole('region', { name });
  const row = (name) => page.getByRole('row', { name });
  const fact = (name) => page.locator(`dt:text-matches("${name}") + dd`);
  const envOf = async (name) => JSON.parse(await root('service', 'inspect', name))[0].spec.task.container.env;

  function deploy(values) {
    writeFileSync(`${directory}/shop.yml`, stackOf(values));
    return root('stack', 'deploy', '--no-resolve-image', '-c', `${directory}/shop.yml`, 'shop');
  }

  async function edit() {
    await visit('/stacks/shop');
    await link('Edit').click();
    await button('Reveal values').click();
    await page.getByLabel('Pin images').uncheck();
  }

  async function appendTo(text, more) {
    await editor().getByText(text).click();
    await page.keyboard.press('End');
    await page.keyboard.type(more);
  }

  beforeAll(async () => {
    await Promise.all([root('proxy', 'enable'), launch(fixture.cluster.client)]);
    page = await open(await root('dashboard'));
  });

  it("keeps a new stack's name and file across pages, and outlines the stack in its plan", async () => {
    await visit('/deploy');
    await page.getByLabel('Stack name').fill('shop');
    await editor().fill(stackOf());
    await link('Nodes').click();
    await page.getByRole('heading', { name: 'Nodes' }).waitFor();
    await page.goBack();
    await page.getByLabel('Pin images').uncheck();
    await button('Show plan').click();
    for (const text of ['image skep/web:1', 'x-routes shop.test', 'volumes uploads:/uploads']) {
      await see(text, region('Plan'));
    }
    await look('plan-new');
    await button('Deploy').click();
    await see('succeeded');
  });

  it('totals the requests of the period and of the release, and dates the first failure', async () => {
    const { address } = fixture.cluster.node('w1').host;
    const get = (path) => fixture.cluster.client.exec(['curl', '-s', '-H', 'Host: shop.test', `${address}${path}`]);
    await get('/cgi-bin/fail?[1-30]');
    const time = (title) => region('Failed requests').locator(`[data-title="${title}"] time`).innerText();
    const first = await time('First');
    await get('/health?[1-240]');
    await get('/cgi-bin/fail?[1-30]');
    await see(/^60$/, region('Failed requests'));
    expect(await time('First')).toBe(first);
    expect(await time('Latest')).not.toBe(first);
    for (const name of ['Last hour', 'Since']) await see(/^300 requests\s*60 with 5xx \(20%\)/, fact(name));
    await look('traffic-totals');
    expect(await root('route', 'errors')).toMatch(/^FIRST +LAST/);
  });

  it("refuses a deploy that would undo somebody's change, and shows the new plan", async () => {
    await edit();
    await appendTo('LEVEL', '2');
    await button('Show plan').click();
    await see('environment.LEVEL', region('Plan'));
    expect(await region('Plan').innerText()).not.toContain('shop_cache');
    expect(await page.getByText('The services differ').count()).toBe(0);
    await deploy({ size: 'large' });
    await see('shop_cache: environment.SIZE');
    await button('Deploy').click();
    await see('Nothing was deployed', region('Plan'));
    await see('environment.SIZE', region('Plan'));
    await look('plan-outdated');
    expect([await envOf('shop_cache'), await envOf('shop_web')]).toEqual([['SIZE=large'], ['LEVEL=info']]);
  });

  it('keeps an edit across that deploy, says how old it is, and deploys what the plan shows', async () => {
    await edit();
    await see('You began these changes before revision 2');
    await see('info2', editor());
    await button('Discard my changes').click();
    await see('large', editor());
    await appendTo('echo one', ' more');
    await button('Show plan').click();
    await see('command line 2: echo one line 2: echo one more', region('Plan'));
    await look('plan-lines');
    await button('Deploy').click();
    await see(/Revision 3\s*succeeded/);
    expect(await envOf('shop_cache')).toEqual(['SIZE=large']);
  });

  it('skips a file that was rolled back, and lists where the services differ from the one it opens', async () => {
    await root('service', 'rollback', '--detach', 'shop_web');
    await link('Revision 4').waitFor();
    await root('service', 'update', '--detach', '--replicas=2', `--env-add=KEY=${'x'.repeat(1_200)}old`, 'shop_cache');
    await edit();
    await see('the file of revision 2');
    await see(/shop_cache: .*environment\.KEY/);
    await see(/shop_cache: .*deploy\.replicas/);
    expect(await page.getByText('shop_web:').count()).toBe(0);
    await look('edit-differences');
  });

  it('shows a change at the end of a long value, once it is revealed', async () => {
    await root('service', 'update', '--replicas=1', `--env-add=KEY=${'x'.repeat(1_200)}new`, 'shop_cache');
    await visit('/services/shop_cache/versions');
    const newest = page.getByRole('listitem', { name: /^Version/ }).first();
    await see('environment.KEY •••••• ••••••', newest);
    await button('Reveal values', newest).click();
    await see(/environment\.KEY …x+old …x+new/, newest);
    await look('versions-long');
  });

  it("links a drained node's remedy to its button", async () => {
    await root('node', 'update', '--availability=drain', 'w2');
    await link('Overview').click();
    await see(/It would fit on node w2, which is drained\. Activate the node/, region('Problems'));
    await see(/is on node w2, which is drained\. Activate the node/, region('Problems'));
    await look('overview-drained');
    await link('Activate').click();
    await act('Activate');
    await link('Overview').click();
    await see('2 of 2', page.getByRole('group', { name: 'Tasks' }));
  });

  it('does not call tasks running whose worker is stopped', async () => {
    const worker = fixture.cluster.node('w2');
    await worker.stop();
    await see('affected', row('shop.test'));
    await see(/0 of 2\s*running, 2 unknown/, page.getByRole('group', { name: 'Tasks' }));
    await link('shop_web.1: unknown').waitFor();
    await look('overview-unknown');
    await link('shop').click();
    await see(/^unknown$/, row('shop_cache'));
    const { stdout } = await fixture.cluster.swarmctl(['status']);
    expect(stdout).toContain('The state of a task of shop_web is unknown');
    expect(stdout).toContain('0 of 2 tasks running and 2 unknown');
    expect(await root('service', 'ls')).toContain('0/1 (1 unknown)');
    expect(await root('why', 'shop_web')).toMatch(/0 of 1 tasks running[^]*The worker of node w2 is stopped/);
    await worker.start();
    await see(/^running$/, row('shop_cache'));
  });

  it('says since when a node is down, to start it, and which services need it', async () => {
    await fixture.cluster.node('w2').kill();
    await link('Overview').click();
    await see(/down since [\d-]+ \d\d:\d\d UTC .* Start the machine.* lost for good/, region('Problems'));
    await see('It would fit on node w2, which is down. Start that node.', region('Problems'));
    await look('overview-down');
  });
});
