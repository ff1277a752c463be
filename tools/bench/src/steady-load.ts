import { readFileSync, writeFileSync } from 'node:fs';
import type { LabHost, LabProcess } from '@skep/testing';
import { errorCount, parseWrkReport, type WrkMode, type WrkReport, wrkCommand } from './wrk.ts';

/** Longer than any benchmark: a load is ended by its owner. */
const SECONDS_MAX = 7_200;
/** Between an answer and the next request of a connection, so that what is tested has most of the machine. */
const PAUSE_MS = 20;
const CONNECTIONS = 4;

export interface LoadOrigin {
  readonly name: string;
  readonly host: LabHost;
  /** Words that enter a container's network; none for the host's own. */
  readonly enter: readonly string[];
  readonly url: string;
  readonly mode: WrkMode;
}

/** Requests by wrk that go on until stopped: a few connections that ask at a steady pace. */
class SteadyLoad {
  readonly name: string;
  readonly #wrk: LabProcess;

  private constructor(name: string, wrk: LabProcess) {
    this.name = name;
    this.#wrk = wrk;
  }

  static async start({ name, host, enter, url, mode }: LoadOrigin): Promise<SteadyLoad> {
    // One for each load: a wrk that reads the file while it is written for the next would run without pauses.
    const script = `${host.directory}/pace-${mode}.lua`;
    writeFileSync(script, `function delay() return ${PAUSE_MS} end\n`);
    const words = wrkCommand({ url, mode, seconds: SECONDS_MAX, connections: CONNECTIONS });
    const wrk = await host.spawn([...enter, ...words, '--script', script], { what: 'wrk' });
    return new SteadyLoad(name, wrk);
  }

  /** Ends the load; requests under way then count neither as answered nor as failed. */
  async stop(): Promise<WrkReport> {
    await this.#wrk.stop('SIGINT');
    return parseWrkReport(readFileSync(this.#wrk.logFile, 'utf8'));
  }
}

/** Runs `work` under all of these loads and prints what each of them lost. */
export async function underLoads(
  title: string,
  places: readonly LoadOrigin[],
  work: () => Promise<void>,
): Promise<void> {
  const loads: SteadyLoad[] = [];
  for (const place of places) loads.push(await SteadyLoad.start(place));
  const startedAtMs = performance.now();
  try {
    await work();
  } finally {
    const tookS = (performance.now() - startedAtMs) / 1_000;
    console.log(`\n  ${title}, ${tookS.toFixed(0)} s`);
    for (const load of loads) {
      const report = await load.stop();
      const failed = errorCount(report);
      const kinds = failed === 0 ? '' : ` (${JSON.stringify(report.errors)})`;
      console.log(
        `    ${load.name.padEnd(48)}${String(report.requests).padStart(9)} requests, ${failed} failed${kinds}`,
      );
    }
  }
}
