import { buildTestImage, chromiumOn } from '@skep/testing';
import { chromium, type Page } from 'playwright-core';
import { BenchCluster } from './bench-cluster.ts';
import { load, longTasksDuring, ms, newPage, paintedAfter, print } from './dashboard-page.ts';
import { forEachIndex } from './simulated-cluster.ts';

/** Of the events, the audit log and a service's tasks. */
const ROWS = 10_000;
const LOG_LINES = 50_000;
const FOLLOW_MS = 10_000;
const CALL = { deadlineMs: 60_000 };
const LINE = 'GET /api/orders 200 from 192.0.2.7 took 12 ms, request';
const LOG_TEXT = `$('[role=log]')?.textContent`;

/** Opens, filters and moves through each list that can grow, on a real manager and worker. */
export async function benchDashboardLists(): Promise<void> {
  console.log('\nDashboard: long lists');
  const image = await buildTestImage();
  const cluster = await BenchCluster.create({ name: 'bench-lists', managerCount: 1, workerCount: 1, images: [image] });
  try {
    const create = (name: string, script: string): Promise<unknown> =>
      cluster.createService(name, 1, ['--no-resolve-image', image.reference, 'sh', '-c', script]);
    await create('long', `seq ${LOG_LINES} | sed 's|^|${LINE} |'; sleep 3600`);
    await fillHistory(cluster);
    await using browser = await chromium.launch({ executablePath: chromiumOn(cluster.lab.client) });
    await using page = await newPage(browser);
    await page.goto((await cluster.lab.mustSwarmctl(['dashboard'])).trim());
    await page.getByText('Quorum').first().waitFor();
    console.log(`  time to show all, busy share of the page's thread, and page tasks over 50 ms; ${load()}`);
    await measure(page, `${ROWS} events`, () => useTable(page, 'events'));
    await measure(page, `${ROWS} audit records`, () => useTable(page, 'audit'));
    await measure(page, `${LOG_LINES} log lines`, () => useLog(page));
    // Writes a hundred lines for every tenth of a second since its start, so a busy machine does not slow it down.
    const tenths = String.raw`$(sed 's/\.\(.\).*/\1/' /proc/uptime)`;
    await create(
      'busy',
      `t=${tenths}; while usleep 100000; do n=${tenths}; seq $((t*100+1)) $((n*100)) | sed 's|^|${LINE} |'; t=$n; done`,
    );
    await measure(page, '1000 log lines a second', () => followLog(page));
    await cluster.lab.mustSwarmctl(['service', 'rm', 'busy']);
    const unplaced = ['--constraint=node.labels.none==1', '--network=none', '--no-resolve-image', image.reference];
    await cluster.lab.mustSwarmctl(['service', 'create', '-d', '--name=many', `--replicas=${ROWS}`, ...unplaced]);
    await open(page, 'services/many', hasRows());
    await open(page, 'nodes', `$('h1').textContent === 'Nodes'`);
    await measure(page, `${ROWS} tasks`, () => useTable(page, 'services/many'));
    console.log(`  ${load()}`);
  } finally {
    await cluster.destroy();
  }
}

/** Each call leaves an event and an audit record. */
async function fillHistory({ control }: BenchCluster): Promise<void> {
  await forEachIndex(ROWS / 2, async (at) => {
    const name = `setting${at}`;
    await control.createConfig({ spec: { annotations: { name, labels: {} }, data: 'eA==' } }, CALL);
    await control.removeConfig({ reference: name }, CALL);
  });
}

async function measure(page: Page, name: string, use: () => Promise<string>): Promise<void> {
  const tools = await page.context().newCDPSession(page);
  await tools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busyMs = async (): Promise<number> => {
    const { metrics } = await tools.send('Performance.getMetrics');
    return (metrics.find((metric) => metric.name === 'TaskDuration')?.value ?? Number.NaN) * 1_000;
  };
  const [busyBeforeMs, startMs] = [await busyMs(), performance.now()];
  let result = '';
  const longTasks = await longTasksDuring(page, async () => (result = await use()));
  const share = ((await busyMs()) - busyBeforeMs) / (performance.now() - startMs);
  print(name, `${result}; ${(share * 100).toFixed(0)}%; ${longTasks}`);
  await tools.detach();
}

/** Navigates without loading the page again. */
async function open(page: Page, path: string, condition: string): Promise<string> {
  const { startMs, endMs } = await paintedAfter(page, `history.pushState(null, '', '/dashboard/${path}')`, condition);
  return ms(endMs - startMs);
}

function hasRows(): string {
  return `Number($('.pager span')?.textContent.split(' of ')[1].replace(/\\D/g, '')) >= ${ROWS}`;
}

function filter(text: string): string {
  return `$('input[type=search]').value = '${text}'; $('input[type=search]').dispatchEvent(new Event('input'))`;
}

async function useTable(page: Page, path: string): Promise<string> {
  const shown = await open(page, path, hasRows());
  await paintedAfter(page, `$('.pager button:last-child').click()`, `$('.pager button:last-child').disabled`);
  if (!path.startsWith('services')) await paintedAfter(page, filter('setting4999'), `!$('.pager') && $('tbody tr')`);
  return shown;
}

async function useLog(page: Page): Promise<string> {
  const shown = await open(page, `services/long/logs?tail=${LOG_LINES}`, `${LOG_TEXT}.endsWith(' ${LOG_LINES}')`);
  await paintedAfter(page, `$('[role=log]').scrollTop = 0`, `$('[role=log] span').textContent.endsWith(' 1')`);
  await paintedAfter(page, filter('request 4999'), `${LOG_TEXT}.endsWith(' 49999')`);
  return shown;
}

async function followLog(page: Page): Promise<string> {
  await open(page, 'nodes', `$('h1').textContent === 'Nodes'`);
  await open(page, 'services/busy/logs', `${LOG_TEXT}.includes('request')`);
  const lastNumber = async (): Promise<number> =>
    Number((await page.locator('[role=log] span').last().textContent())?.split(' ').at(-1));
  const [first, startMs] = [await lastNumber(), performance.now()];
  await page.waitForTimeout(FOLLOW_MS);
  return `${(await lastNumber()) - first} lines in ${ms(performance.now() - startMs)}`;
}
