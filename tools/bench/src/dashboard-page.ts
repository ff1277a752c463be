import { loadavg } from 'node:os';
import type { Browser, Page } from 'playwright-core';

const PAGE_TIMEOUT_MS = 60_000;

/** Each page has its own context, and so an empty cache. */
export function newPage(browser: Browser): Promise<Page> {
  return browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1280, height: 800 } });
}

/** Runs `action` in the page, and waits until `condition` holds and is painted. Times count from the navigation. */
export function paintedAfter(
  page: Page,
  action: string,
  condition: string,
): Promise<{ startMs: number; endMs: number }> {
  return page.evaluate(`(async () => {
    const $ = (selector) => document.querySelector(selector);
    const startMs = performance.now();
    ${action};
    do {
      if (performance.now() > startMs + ${PAGE_TIMEOUT_MS}) throw new Error('Timed out at: ' + document.body.innerText);
      await new Promise(requestAnimationFrame);
    } while (!(${condition}));
    await new Promise((resolve) => setTimeout(resolve));
    return { startMs, endMs: performance.now() };
  })()`);
}

export function print(name: string, text: string): void {
  console.log(`    ${name.padEnd(32)}${text}`);
}

export function load(): string {
  return `load average ${loadavg()[0]?.toFixed(1)}`;
}

export function ms(value: number): string {
  return `${value.toFixed(0)} ms`;
}

/** Runs `action`, and describes the page's tasks over 50 ms during it. */
export async function longTasksDuring(page: Page, action: () => Promise<unknown>): Promise<string> {
  await page.evaluate(`globalThis.longTasks = [];
    globalThis.observer ??= new PerformanceObserver((list) =>
      longTasks.push(...list.getEntries().map(({ duration }) => duration)));
    observer.observe({ type: 'longtask' })`);
  await action();
  const durations = await page.evaluate<number[]>('longTasks');
  return durations.length === 0 ? '0' : `${durations.length}, the longest ${ms(Math.max(...durations))}`;
}
