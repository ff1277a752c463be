import type { Activity, Problem, Service } from '@skep/contracts';
import { type ClusterNode, pause } from '@skep/testing';
import { PREFIX } from '../postgres-service.ts';
import { parseRows, type Write } from './history.ts';
import type { Run } from './run.ts';
import { SERVICE_NAMES, STACK, WEB_PORT } from './shop.ts';

/** A service that has not served for this long is a problem. */
const OUTAGE_MS = 60_000;
/** Leaves time to notice that, and to elect a leader. */
const OUTAGE_BOUND_MS = OUTAGE_MS + 30_000;
/** A request that is under way times out, and the next one is answered. */
const RECOVERY_MS = 5_000;
const NOTED_OUTAGE_MS = 10_000;
const WRITE_PERIOD_MS = 250;
const REQUEST_PERIOD_MS = 1_000;
const STATUS_PERIOD_MS = 5_000;
const SQL_TIMEOUT_MS = 10_000;
/** The regular clients soon give up on a node, and try the next. */
const SHORT_WAIT_MS = 2_000;
/** For a request whose failure is a violation, so that a busy machine does not cause one. */
const LONG_WAIT_MS = 10_000;

/** The clients outside the cluster: a writer, a web client, and an operator who looks at `status` in an outage. */
export class Traffic {
  readonly writes: Write[] = [];
  readonly longestOutageMs = { database: 0, web: 0 };
  readonly #run: Run;
  readonly #servedAtMs = { database: 0, web: 0 };
  #reportedOutage = '';
  #isStopped = false;
  #loops: Promise<unknown> = Promise.resolve();

  constructor(run: Run) {
    this.#run = run;
  }

  async start(): Promise<void> {
    await this.#run.until('the table', () => this.#sql('create table if not exists rows (id int)'));
    this.#servedAtMs.database = this.#servedAtMs.web = performance.now();
    let id = 0;
    this.#loops = Promise.all([
      this.#repeat(WRITE_PERIOD_MS, () => this.#write(++id)),
      this.#repeat(REQUEST_PERIOD_MS, async () => this.#record('web', await this.#get())),
      this.#repeat(STATUS_PERIOD_MS, () => this.#checkOutages()),
    ]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loops;
  }

  /** Waits for a write that starts after this call. */
  async nextWrite(): Promise<void> {
    const nowMs = performance.now();
    await this.#run.until('an acknowledged write', () => (this.writes.at(-1)?.startMs ?? 0) > nowMs);
  }

  /** Sends a request to each service through each worker, and names those that fail. */
  async findUnanswered(): Promise<string[]> {
    const requests = this.#run.cluster.workers.map(async (node) => {
      const [row, page] = await Promise.all([this.#sql('select 1', node, LONG_WAIT_MS), this.#get(node, LONG_WAIT_MS)]);
      return [
        ...(row === false ? [`database through ${node.name}`] : []),
        ...(page ? [] : [`web through ${node.name}`]),
      ];
    });
    return (await Promise.all(requests)).flat();
  }

  async #repeat(periodMs: number, act: () => Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      await this.#run.attempt('a client', act);
      await pause(periodMs);
    }
  }

  #anyWorker(): ClusterNode {
    return this.#run.anyOf(this.#run.cluster.workers);
  }

  async #sql(statement: string, { host } = this.#anyWorker(), waitMs = SHORT_WAIT_MS): Promise<string | false> {
    const { client } = this.#run.cluster;
    const address = `host=${host.address} user=postgres connect_timeout=${waitMs / 1_000}`;
    const psql = [`${PREFIX}/bin/psql`, address, '-XAtc', statement];
    const result = await client.exec(psql, { timeoutMs: SQL_TIMEOUT_MS }).catch(() => undefined);
    return result?.code === 0 && result.stdout;
  }

  async #write(id: number): Promise<void> {
    const startMs = performance.now();
    const seen = await this.#sql(`insert into rows values (${id}); select range_agg(int4range(id, id + 1)) from rows`);
    if (seen !== false) this.writes.push({ id, startMs, endMs: performance.now(), rows: parseRows(seen) });
    this.#record('database', seen !== false);
  }

  async #get({ host } = this.#anyWorker(), timeoutMs = SHORT_WAIT_MS): Promise<boolean> {
    const answer = await this.#run.cluster.client
      .probe()
      .get(`http://${host.address}:${WEB_PORT}/health`, { timeoutMs })
      .catch(() => undefined);
    return answer?.status === 200;
  }

  #record(service: 'database' | 'web', isServed: boolean): void {
    const nowMs = performance.now();
    const outageMs = nowMs - this.#servedAtMs[service];
    this.longestOutageMs[service] = Math.max(this.longestOutageMs[service], outageMs);
    if (isServed && outageMs > NOTED_OUTAGE_MS) this.#run.note(`${service} is back after ${Math.round(outageMs)} ms`);
    if (isServed || this.#run.isStackRemoved) this.#servedAtMs[service] = nowMs;
    this.#run.count(`${service} requests: ${isServed ? 'succeeded' : 'failed'}`);
  }

  async #checkOutages(): Promise<void> {
    for (const service of ['database', 'web'] as const) {
      const sinceMs = this.#servedAtMs[service];
      const outage = `${service} since ${sinceMs}`;
      if (performance.now() - sinceMs < OUTAGE_BOUND_MS || outage === this.#reportedOutage) continue;
      const askedAtMs = Date.now();
      const { stdout } = await this.#run.swarmctl(['status', '--format', 'json']);
      if (stdout === '' || this.#servedAtMs[service] !== sinceMs) continue;
      const { problems, inProgress } = JSON.parse(stdout) as { problems: Problem[]; inProgress: Activity[] };
      // Without a leader, the states of tasks are the last known ones, and that problem says so.
      const problem =
        problems.find(({ stack }) => stack === STACK) ?? problems.find(({ kind }) => kind === 'no-leader');
      const starting = inProgress.filter(({ title }) => SERVICE_NAMES[service].includes(title));
      // A rename creates a service, which has its own minute to start.
      if (problem === undefined && (await this.#hasServiceSince(starting, askedAtMs - OUTAGE_MS))) {
        this.#run.count('status in a lasting outage: listed a new service as in progress');
        continue;
      }
      // The service may have recovered since the last request. Silence is wrong only if the outage goes on.
      if (problem === undefined) await pause(RECOVERY_MS);
      if (this.#servedAtMs[service] !== sinceMs) continue;
      const seconds = Math.round((performance.now() - sinceMs) / 1_000);
      this.#run.count(`status in a lasting outage: ${problem === undefined ? 'silent' : 'reported it'}`);
      this.#run.note(`${service} is out for ${seconds} s: ${problem?.title}`, problem === undefined ? stdout : '');
      if (problem !== undefined) continue;
      this.#reportedOutage = outage;
      this.#run.violate(`${service} has not served for ${seconds} s, and status has no problem of its stack`);
    }
  }

  /** Whether one of these services was created after the given time. */
  async #hasServiceSince(activities: readonly Activity[], sinceMs: number): Promise<boolean> {
    if (activities.length === 0) return false;
    const { stdout } = await this.#run.swarmctl(['service', 'inspect', ...activities.map((one) => one.subjectId)]);
    return (JSON.parse(stdout || '[]') as Service[]).some(({ meta }) => meta.createdAtMs > sinceMs);
  }
}
