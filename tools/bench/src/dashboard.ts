import { readdirSync, readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { CURRENT_RELEASE, findOnPath } from '@skep/testing';
import { type Browser, chromium, type Page } from 'playwright-core';
import { benchDashboardLists } from './dashboard-lists.ts';
import { load, longTasksDuring, ms, newPage, paintedAfter, print } from './dashboard-page.ts';
import { median } from './latency.ts';
import { serviceOf } from './scale-objects.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const NODES = 1_000;
const SERVICES = 1_000;
const REPLICAS = 30;
const ROUNDS = 3;
const ROLLOUT_SERVICES = 50;
const ROLLOUT_PARALLELISM = 10;

interface Round {
  readonly shownMs: number;
  readonly usableMs: number;
  readonly scriptBytes: number;
  readonly socketBytes: number;
  readonly nodesMs: number;
  readonly servicesMs: number;
  readonly stallMs: number;
  readonly peerMs: number;
  readonly peerStallMs: number;
}

/** `--lists-only` skips the large cluster. `--screenshot FILE` saves its overview. */
export async function benchDashboard(args: readonly string[]): Promise<void> {
  const options = { screenshot: { type: 'string' }, 'lists-only': { type: 'boolean' } } as const;
  const { values } = parseArgs({ args: [...args], options });
  if (values['lists-only'] !== true) await benchLargeCluster(values.screenshot);
  await benchDashboardLists();
}

/** The dashboard of a large cluster in Chromium, beside `swarmctl task ls`. */
async function benchLargeCluster(screenshot: string | undefined): Promise<void> {
  const executablePath = findOnPath('chromium');
  if (executablePath === undefined) throw new Error('chromium is not on the PATH. Install it.');
  console.log(`\nDashboard: ${NODES} nodes, ${SERVICES} services, ${SERVICES * REPLICAS} tasks`);
  await using directory = await mkdtempDisposable(join(tmpdir(), 'skep-dashboard-'));
  await using cluster = await SimulatedCluster.start(directory.path);
  await cluster.init(NODES);
  console.log('  all workers are ready');
  await cluster.runServices(SERVICES, REPLICAS);
  // No node has the label that this service requires, which gives the overview a problem to show.
  await cluster.createService(serviceOf(SERVICES, 1, true).spec);
  console.log('  all tasks are running');
  await using browser = await chromium.launch({ executablePath });
  const rounds: Round[] = [];
  while (rounds.length < ROUNDS) rounds.push(await measureRound(browser, cluster));
  report(rounds);
  await using page = await newPage(browser);
  await page.goto(await cluster.swarmctl('dashboard'));
  await overviewShown(page);
  if (screenshot !== undefined) await page.screenshot({ path: screenshot });
  await measureRollout(page, cluster);
}

async function measureRound(browser: Browser, cluster: SimulatedCluster): Promise<Round> {
  const link = await cluster.swarmctl('dashboard');
  await using page = await newPage(browser);
  let socketBytes = 0;
  page.on('websocket', (socket) => {
    socket.on('framereceived', ({ payload }) => (socketBytes += Buffer.byteLength(payload)));
  });
  await cluster.takeStallMs();
  await page.goto(link, { waitUntil: 'commit' });
  const shownMs = await overviewShown(page);
  const type = `const field = $('input[type=search]');
    field.value = 'host-${NODES - 1}';
    field.dispatchEvent(new Event('input'))`;
  const usableMs = (await paintedAfter(page, type, `$('.map').children.length === 1`)).endMs;
  const opened = { shownMs, usableMs, socketBytes, stallMs: await cluster.takeStallMs() };
  const scriptBytes = await page.evaluate<number>(`performance.getEntriesByType('resource')
    .filter(({ name }) => name.endsWith('.js')).reduce((sum, entry) => sum + entry.encodedBodySize, 0)`);
  const lists = { nodesMs: await openList(page, 'Nodes'), servicesMs: await openList(page, 'Services') };
  await page.close();
  await cluster.takeStallMs();
  const startMs = performance.now();
  const lines = (await cluster.swarmctl('task', 'ls')).split('\n').length;
  const peerMs = performance.now() - startMs;
  if (lines < SERVICES * REPLICAS) throw new Error(`swarmctl task ls printed only ${lines} lines`);
  return { ...opened, ...lists, scriptBytes, peerMs, peerStallMs: await cluster.takeStallMs() };
}

async function overviewShown(page: Page): Promise<number> {
  const condition = `$('.map .node') && $('main').textContent.includes('runs 0 of 1') &&
    $('[aria-label=Tasks] strong').textContent.startsWith((${SERVICES * REPLICAS}).toLocaleString())`;
  return (await paintedAfter(page, '', condition)).endMs;
}

async function openList(page: Page, title: string): Promise<number> {
  const click = `$('nav a[href$="/${title.toLowerCase()}"]').click()`;
  const { startMs, endMs } = await paintedAfter(page, click, `$('h1').textContent === '${title}' && $('tbody tr')`);
  return endMs - startMs;
}

async function measureRollout(page: Page, cluster: SimulatedCluster): Promise<void> {
  await cluster.takeStallMs();
  const startMs = performance.now();
  const longTasks = await longTasksDuring(page, () => cluster.rollOut(ROLLOUT_SERVICES, ROLLOUT_PARALLELISM));
  const durationMs = performance.now() - startMs;
  console.log(`  rollout of ${ROLLOUT_SERVICES * REPLICAS} tasks in ${ms(durationMs)}, ${load()}`);
  print('page tasks over 50 ms', longTasks);
  print('longest manager stall', ms(await cluster.takeStallMs()));
}

function report(rounds: readonly Round[]): void {
  const valuesOf = (key: keyof Round): number[] => rounds.map((round) => round[key]);
  const middle = (key: keyof Round): number => median(valuesOf(key));
  const times = (key: keyof Round): string =>
    `${ms(middle(key))} (${ms(Math.min(...valuesOf(key)))} to ${ms(Math.max(...valuesOf(key)))})`;
  console.log(`  median and range of ${ROUNDS} rounds, ${load()}`);
  print('overview shown', times('shownMs'));
  print('overview usable', times('usableMs'));
  print('swarmctl task ls', `${times('peerMs')}, ratio ${(middle('usableMs') / middle('peerMs')).toFixed(2)}`);
  print('longest manager stall, page', times('stallMs'));
  print('longest manager stall, task ls', times('peerStallMs'));
  print('nodes list', times('nodesMs'));
  print('services list', times('servicesMs'));
  print('compressed script', `${kB(middle('scriptBytes'))} for the overview, ${kB(allScriptBytes())} for all views`);
  print('received on the socket', kB(middle('socketBytes')));
}

/** Compressed as the manager does it. */
function allScriptBytes(): number {
  return readdirSync(CURRENT_RELEASE, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\bdashboard\/assets\/.*\.js$/.test(path))
    .reduce((sum, path) => sum + gzipSync(readFileSync(join(CURRENT_RELEASE, path))).length, 0);
}

function kB(bytes: number): string {
  return `${(bytes / 1_000).toFixed(0)} kB`;
}
