import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { eventually } from '@skep/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterForFile, SETTLE_TIMEOUT_MS } from '../cluster-fixture.ts';
import { browserForFile, rawCall } from './dashboard-browser.ts';

const fixture = clusterForFile('dashboard', { managers: 3, workers: 2 });
const directory = mkdtempSync(`${tmpdir()}/skep-dashboard-`);
const MARKUP = '<img src=x onerror=alert(1)>';
const STACK = `services:
  web:
    image: skep/web:1
    command: [sh, -c, "echo '${MARKUP}'; i=0; while sleep 1; do i=$$((i+1)); echo tick $$i; done"]
    stop_grace_period: 0s
    environment: { PASSWORD: hunter2 }
    ports: ["8080:80", "127.0.0.1:5432:5432"]
    secrets: [key]
    deploy:
      replicas: 2
      update_config: { parallelism: 0, monitor: 1s }
      rollback_config: { parallelism: 0, monitor: 1s }
  report:
    image: skep/web:1
    deploy: { placement: { constraints: [node.labels.disk == ssd] } }
secrets:
  key: { file: ./key.txt }
`;

let page;
const { launch, open, see, link, button, visit, confirm, act, editor, snapshot } = browserForFile(() => page);
const root = (...args) => fixture.cluster.mustSwarmctl(args);
const within = (what) => ({ timeoutMs: SETTLE_TIMEOUT_MS, what });
const service = async () => JSON.parse(await root('service', 'inspect', 'shop_web'))[0];

beforeAll(async () => {
  await launch(fixture.cluster.client);
  page = await open(await fixture.cluster.mustSwarmctl(['dashboard'], await fixture.leader()));
});
afterAll(() => rmSync(directory, { recursive: true }));

describe('the dashboard', () => {
  it('shows an empty cluster, and its quorum', async () => {
    await see('No problems');
    await see('3 of 3', page.getByRole('group', { name: 'Quorum' }));
    expect(page.url()).not.toContain('login');
    await link('Services').click();
    await see('No services yet');
    await snapshot('services-empty');
  });

  it('reports the problems of a pasted stack file, shows its plan, and deploys it', async () => {
    await link('Stacks').click();
    await link('Deploy a stack').click();
    await page.getByLabel('Stack name').fill('shop');
    await page.getByLabel('Pin images').uncheck();
    await editor().fill(STACK.replace('ports', 'prots'));
    await button('Show plan').click();
    await see(/^compose\.yml:7:5: .*"prots"/);
    expect(await page.locator('.cm-line.bad').innerText()).toContain('prots');
    await see('"prots"', page.locator('.line-note'));
    await see(/^7$/, page.locator('.cm-lineNumbers'));
    const colourOf = (text) =>
      editor()
        .getByText(text)
        .evaluate((span) => globalThis.getComputedStyle(span).color);
    expect(await colourOf('replicas')).not.toBe(await colourOf('8080:80'));
    await snapshot('deploy-problem');
    await editor().press('ControlOrMeta+a');
    await page.keyboard.insertText(STACK);
    await page.locator('.line-note').waitFor({ state: 'detached' });
    await page.keyboard.press('Tab');
    await page.getByLabel('Files that').and(page.locator(':focus')).waitFor();
    await button('Show plan').click();
    await see('the file key.txt is missing');
    await page
      .getByLabel('Files that')
      .setInputFiles({ name: 'key.txt', mimeType: 'text/plain', buffer: Buffer.from('open sesame') });
    await page.getByText('No plan yet').waitFor();
    await button('Show plan').click();
    await see('1 task would find no node');
    await see(/shop_web\.2 starts on w\d/);
    expect(await root('service', 'ls', '--quiet')).toBe('');
    await snapshot('deploy');
    await button('Deploy').click();
    await see('2 of 2');
    await see('8080 → 80/tcp');
    await see('127.0.0.1:5432 → 5432/tcp');
    await see(/^running$/, page.getByRole('row', { name: 'shop_web' }));
    await see('tick 2');
    await snapshot('stack');
    await link('Stacks').click();
    await see('1 problem');
    await snapshot('stacks');
  });

  it.each(['late', 'never'])('keeps what was typed if the editor loads %s', { tags: 'release' }, async (when) => {
    const other = await page.context().newPage();
    const requested = Promise.withResolvers();
    await other.route('**/code-mirror-*.js', requested.resolve);
    await other.goto(new URL('/dashboard/deploy', page.url()).href);
    const chunk = await requested.promise;
    await other.getByLabel('Stack name').fill('draft');
    await other.getByLabel('Compose file').fill('servi');
    await (when === 'late' ? chunk.continue() : chunk.abort());
    await (when === 'late' ? editor(other) : other.getByText('The editor did not load')).waitFor();
    await other.keyboard.type('ses: 1');
    await button('Show plan', other).click();
    await see(/^compose\.yml:1:1: .*"servises"/, other);
    await other.close();
  });

  it('puts a pending task first, says why, and maps it once a label lets it run', async () => {
    await link('Overview').click();
    await see(/constraint/, page.getByRole('region', { name: 'Problems' }));
    await link('shop_web.1: running').waitFor();
    await snapshot('overview');
    await link('shop_report runs 0 of 1 tasks').click();
    await link('shop_report.1').click();
    await see('node.labels.disk', page.getByRole('region', { name: 'Why it is pending' }));
    await snapshot('task-pending');
    await link('w2').click();
    await button('Set labels').click();
    await page.getByLabel('NAME=VALUE').fill(`disk=ssd\nnote=${MARKUP}`);
    await confirm('Set labels');
    await see(`note=${MARKUP}`);
    await link('Overview').click();
    await link('shop_report.1: running', page.getByRole('article', { name: 'w2' })).waitFor();
    await see('No problems');
  });

  it('scales by keyboard, charts usage, and restarts', async () => {
    await visit('/services/shop_web');
    await page.getByRole('heading', { name: 'shop_web' }).waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByLabel('Replicas').waitFor();
    await snapshot('scale');
    await page.keyboard.press('ArrowUp');
    await page.keyboard.press('Enter');
    await see('3 of 3');
    await see(/^[1-9][\d.]* [KM]iB$/, page.getByRole('figure', { name: 'Memory' }));
    await page.getByRole('figure', { name: 'CPU' }).locator('canvas').waitFor();
    await act('Restart');
    expect((await service()).spec.task.forceUpdate).toBe(1);
    await eventually(async () => expect((await service()).updateStatus.state).toBe('completed'), within('the restart'));
    await snapshot('service');
    await link('Settings').click();
    await see('PASSWORD=••••••');
    expect(await page.content()).not.toContain('hunter2');
    await snapshot('settings');
    await button('Reveal values').click();
    await see('PASSWORD=hunter2');
    await link('Services').click();
    await link('shop_report').waitFor();
    await snapshot('services');
    await link('shop_web').click();
  });

  it('aborts a canary, promotes another, shows the difference, and rolls back', { tags: 'release' }, async () => {
    const canary = async () => {
      await root('service', 'update', '--detach', '--update-canary', '1', '--image', 'skep/web:2', 'shop_web');
      await see('Canaries are running');
      await see('1 of 3 tasks updated');
    };
    const settled = (state, image) =>
      eventually(async () => {
        expect(await service()).toMatchObject({ updateStatus: { state }, spec: { task: { container: { image } } } });
      }, within(state));
    await link('Versions').click();
    const before = (await service()).history.version;
    await canary();
    await button('Roll back only this service', page.getByRole('listitem', { name: 'Version 1' })).waitFor();
    await snapshot('versions');
    await act(`Abort and return to version ${before}`);
    await settled('rollback-completed', 'skep/web:1');
    await canary();
    await act(`Promote version ${before + 3}`);
    await settled('completed', 'skep/web:2');
    expect(await page.locator('.diff li').first().innerText()).toMatch(/image "?skep\/web:1"? "?skep\/web:2/);
    await act('Roll back only this service');
    await settled('rollback-completed', 'skep/web:1');
  });

  it('follows, filters and downloads logs, as text', async () => {
    await link('Logs').click();
    const log = page.getByRole('log');
    await see(MARKUP, log);
    // Only a limited number of lines is drawn, so new ones show in the time of the last.
    const times = new Set<string>();
    await eventually(async () => times.add(await log.locator('time').last().innerText()).size > 3, within('new lines'));
    await snapshot('logs');
    await page.getByLabel('Filter lines').fill('onerror');
    await page.reload();
    await see(MARKUP, log);
    expect(await log.innerText()).not.toContain('tick');
    const [download] = await Promise.all([page.waitForEvent('download'), button('Download').click()]);
    expect(download.suggestedFilename()).toBe('shop_web.log');
    expect(readFileSync(await download.path(), 'utf8')).toMatch(
      /^(\S+Z shop_web\.\d <img src=x onerror=alert\(1\)>\n)+$/,
    );
  });

  it('opens a terminal in a task', async () => {
    const [task] = await fixture.running('shop_web', 3);
    await visit(`/tasks/${task.id}`);
    await page.getByRole('figure', { name: 'CPU' }).locator('canvas').waitFor();
    await snapshot('task');
    await link('Terminal').click();
    await button('Connect').click();
    await see('/ #');
    // The size travels on another connection than the keys, and can arrive after them.
    await page.keyboard.insertText('cat /run/secrets/key; echo; until stty size | grep " 1..$"; do sleep 1; done');
    await page.keyboard.press('Enter');
    await see('open sesame');
    await see(/^\d\d 1\d\d\s*$/);
    await snapshot('terminal');
    await page.keyboard.type('exit 7\n');
    await see('exited with code 7');
  });

  it("shows a node's usage and doctor's findings, and drains it after a preview", async () => {
    await link('Nodes').click();
    await see(/MiB|KiB/);
    await button('Run checks').click();
    await see(/Checked 2 nodes/);
    await see(/[\d.]+ of \d+ cores?\s*tasks [\d.]+ cores?/, page.getByRole('row', { name: /w1/ }));
    await snapshot('nodes');
    await link('w1').click();
    await see(/Machine [\d.]+ [MG]iB/, page.getByRole('figure', { name: 'Memory' }));
    await page.getByRole('figure', { name: 'Disk' }).locator('canvas').waitFor();
    await snapshot('node');
    await button('Drain').click();
    await see(/shop_web\.\d moves from w1 to w2/);
    await snapshot('drain');
    await confirm('Drain');
    await link('Overview').click();
    await see('No tasks', page.getByRole('article', { name: 'w1' }));
  });

  it('names the volume and the node that a task waits for, and the ways out', { tags: 'release' }, async () => {
    const flags = ['--no-resolve-image', '--stop-grace-period=0s', '--update-monitor=1s', '--mount=src=rows,dst=/rows'];
    await root('service', 'create', '--name=db', ...flags, 'skep/web:1');
    await root('service', 'scale', 'db=0');
    await root('node', 'update', '--availability=pause', 'w2');
    await root('service', 'scale', '-d', 'db=1');
    const reason = /volume "rows" is on node w2, which is paused.*swarmctl volume release rows/;
    await see(reason, page.getByRole('region', { name: 'Problems' }));
    await link('db runs 0 of 1 tasks').click();
    await see(reason, page.getByRole('table'));
    await snapshot('volume-wait');
    await link('Settings').click();
    await button('Change variables').click();
    await page.getByLabel('NAME=VALUE').fill('MODE=a=b');
    await snapshot('variables');
    await confirm('Change variables');
    await button('Reveal values').click();
    await see('MODE=a=b');
    await link('Nodes').click();
    await link('w2').click();
    await link('rows', page.getByRole('region', { name: 'Pinned volumes' })).waitFor();
    await root('service', 'rm', 'db');
    await root('node', 'update', '--availability=active', 'w2');
  });

  it('lists events and audit records, and adds new ones as they happen', { tags: 'release' }, async () => {
    await link('Events').click();
    await see('ready, drain');
    await root('network', 'create', 'pushed');
    await see('pushed');
    await see(/constraint/, page.getByRole('row', { name: /pending task shop_report/ }));
    const states = page.getByRole('row', { name: /task shop_web\.\d running/ });
    expect(await states.count()).toBe(0);
    await snapshot('events');
    await page.getByLabel('Show').selectOption('All, with task states');
    await page.getByLabel('Filter events').fill('running');
    await states.first().waitFor();
    await link('Audit log').click();
    await see(fixture.cluster.client.address, page.getByRole('row', { name: /steerUpdate/ }));
    await see(/container shop_web\.\d\./, page.getByRole('row', { name: /exec/ }));
    await root('network', 'rm', 'pushed');
    await see('removeNetwork');
    await snapshot('audit');
  });

  it('offers the rollback of a failed update first, with the last lines of the task', { tags: 'release' }, async () => {
    // All on one stream, because the engine does not keep the order between stdout and stderr.
    const script = 'if [ -n "$BAD" ]; then seq 30 >&2; echo no database >&2; exit 3; fi; seq 3000; sleep 3600';
    const flags = ['--no-resolve-image', '--stop-grace-period=0s', '--restart-delay=1h', '--update-monitor=1s'];
    await root('service', 'create', '--name=api', ...flags, 'skep/web:1', 'sh', '-c', script);
    await root('service', 'update', '-d', '--env-add=BAD=1', '--update-monitor=1m', '--image=skep/web:2', 'api');
    await visit('/services/api');
    const rollout = page.getByRole('region', { name: 'Rollout' });
    await see('returns to version 1, with the image skep/web:1', rollout);
    await see('no database', rollout.getByRole('log'));
    expect(await rollout.getByRole('button').allInnerTexts()).toEqual([
      'Roll back to version 1',
      'Resume the update to version 2',
    ]);
    await snapshot('failed-update');
    await act('Roll back to version 1');
    await see('The last update was rolled back');
  });

  it('draws only a part of a long log or table, and reaches all of it', { tags: 'release' }, async () => {
    const [task] = await fixture.running('api', 1);
    await visit(`/tasks/${task.id}/logs?tail=5000`);
    const log = page.getByRole('log');
    await see(/^3000$/, log);
    expect(await log.locator('div').count()).toBeLessThan(200);
    await log.evaluate((box) => box.scrollTo({ top: box.scrollHeight / 2 }));
    await see(/^1510$/, log);
    expect(await page.getByLabel('Follow').isChecked()).toBe(false);
    await snapshot('long-log');
    await page.getByLabel('Follow').check();
    await see(/^3000$/, log);
    await root('service', 'rm', 'api');
    await link('Events').click();
    await see('removed', page.getByRole('row', { name: /service api/ }).first());
    await see(/exit/, page.getByRole('row', { name: /failed task api\.1/ }));
    await page.getByRole('row', { name: /update failed service api/ }).waitFor();
    await snapshot('events-failures');
    await page.getByLabel('Show').selectOption('All, with task states');
    await button('Next').click();
    await see(/^\d+ to \d+ of/);
    const first = await page.getByRole('row').nth(1).innerText();
    const range = await page.getByRole('navigation', { name: 'Pages' }).locator('span').innerText();
    await root('config', 'create', 'later', import.meta.filename);
    await page.getByText(range).waitFor({ state: 'detached' });
    expect(await page.getByRole('row').nth(1).innerText()).toBe(first);
    await snapshot('events-page');
    await button('First').click();
    await see('later');
  });

  it('shows the output of a service that was removed', { tags: 'release' }, async () => {
    await root('service', 'create', '--name', 'brief', '--mode', 'replicated-job', 'skep/web:1', 'echo', 'last words');
    await root('service', 'rm', 'brief');
    await link('Events').click();
    await link('brief').click();
    await see('No such service');
    await see('last words');
    await snapshot('removed');
  });

  it('lets a viewer on a phone change nothing, and ends its session with its user', async () => {
    const environment = { env: { SKEP_CONFIG: directory } };
    const swarmctl = (...args) =>
      fixture.cluster.client.exec([`${fixture.cluster.swarmctlRelease}/bin/swarmctl`, ...args], environment);
    await root('user', 'create', 'support', '--role', 'viewer', '--output', `${directory}/support.tar`);
    await swarmctl('context', 'import', 'support', `${directory}/support.tar`);
    const url = (await swarmctl('--context', 'support', 'dashboard')).stdout;
    const phone = await open(url, { viewport: { width: 375, height: 720 }, colorScheme: 'dark', isMobile: true });
    await see('Quorum', phone);
    const [task] = await fixture.running('shop_web', 3);
    const views = { '/': 'Quorum', '/nodes': 'drain', '/deploy': 'needs the operator', '/audit': 'needs the admin' };
    Object.assign(views, { '/services/shop_web': 'shop_web.1', '/services/shop_web/settings': 'PASSWORD=••••••' });
    for (const [path, text] of Object.entries({ ...views, [`/tasks/${task.id}/logs`]: 'tick' })) {
      await visit(path, phone);
      await see(text, phone.getByRole('main'));
      const buttons = await phone.getByRole('button').allInnerTexts();
      expect(
        buttons.filter((name) => name !== 'Download'),
        path,
      ).toEqual(['Log out']);
      expect(await phone.evaluate(() => globalThis.document.documentElement.scrollWidth), path).toBe(375);
    }
    const stackFile = { stack: 'mine', text: STACK, attachments: [] };
    const attempts = {
      rollBackService: { reference: 'shop_web' },
      terminal: { taskId: task.id },
      deployStack: stackFile,
    };
    for (const [method, request] of Object.entries(attempts)) {
      expect(await rawCall(phone, method, request), method).toBe('permission-denied');
    }
    await root('user', 'rm', 'support');
    await see('Your session has ended', phone);
  });

  it('takes a link once, and a session only from its own origin', async () => {
    const url = await root('dashboard');
    const first = await open(url);
    await see('Quorum', first);
    const second = await open(url);
    await see('already used', second);
    await snapshot('logged-out', second);
    await first.goto(url.trim());
    await see(/already used.*still logged in as/, first);
    await snapshot('link-used', first);
    await link('Nodes', first).click();
    await first.getByText('already used').waitFor({ state: 'detached' });
    const token = await first.evaluate(() => localStorage.getItem('skep-session'));
    const { origin } = new URL(url);
    const statusOf = async (path, from, ...flags) => {
      const curl = ['curl', '-sk', '-m', '2', '-o', '/dev/null', '-w', '%{http_code}', '-H', `Origin: ${from}`];
      return (await fixture.cluster.client.exec([...curl, ...flags, `${origin}/dashboard/api/${path}`])).stdout;
    };
    const upgrade = ['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Version: 13']
      .concat(`Sec-WebSocket-Key: ${'A'.repeat(22)}==`, `Sec-WebSocket-Protocol: skep.v1, ${token}`)
      .flatMap((header) => ['-H', header]);
    expect(await statusOf('socket', origin, ...upgrade)).toBe('101');
    expect(await statusOf('socket', 'https://other.example', ...upgrade)).toBe('403');
    const unused = JSON.stringify({ token: (await root('dashboard')).trim().split('=')[1] });
    expect(await statusOf('login', 'https://other.example', '-d', unused)).toBe('403');
    expect(await statusOf('login', origin, '-d', unused)).toBe('200');
    await button('Log out', first).click();
    await see('Log in with a link', first);
    await first.evaluate((kept) => localStorage.setItem('skep-session', kept), token);
    await first.reload();
    await see('Your session has ended', first);
  });

  it('moves to another manager when the leader that served it is killed, and says when its data is stale', {
    tags: 'release',
  }, async () => {
    // There may have been an election since the first page was opened.
    const leader = await fixture.leader();
    page = await open(await fixture.cluster.mustSwarmctl(['dashboard'], leader));
    await see('3 of 3', page.getByRole('group', { name: 'Quorum' }));
    expect(new URL(page.url()).hostname).toBe(leader.host.address);
    const frames = [];
    page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => frames.push(JSON.parse(payload))));
    const killedAtMs = Date.now();
    await leader.kill();
    await see(`Manager ${leader.name} is unreachable`);
    await see('unreachable', page.getByRole('article', { name: leader.name }));
    await page.getByText('stale data').waitFor({ state: 'detached' });
    await root('service', 'scale', '--detach', 'shop_web=4');
    await link('shop_web.4: running').waitFor();
    await link('w2').click();
    await page.getByRole('figure', { name: 'CPU' }).waitFor();
    expect(frames.find(({ response }) => response?.past)?.response.atMs).toBeLessThan(killedAtMs);
    const [follower] = await fixture.followers();
    await follower.kill();
    await see('The cluster has no leader.');
    await see('This page shows stale data');
    await page.getByLabel('Period of the charts').selectOption('Last 7 days');
    await eventually(() => frames.some(({ response }) => response?.series?.[0]?.points.length > 0), within('the week'));
    await snapshot('stale');
    await page.getByLabel('Theme').selectOption('dark');
    await follower.start();
    await page.getByText('stale data').waitFor({ state: 'detached' });
  });
});
