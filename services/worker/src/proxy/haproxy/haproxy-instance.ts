import { existsSync } from 'node:fs';
import path from 'node:path';
import { createSelfSigned } from '@skep/adapter-x509';
import { messageOf } from '@skep/base';
import type { TrafficReport } from '@skep/contracts';
import { HAPROXY_REMEDY } from '@skep/objects';
import { AccessLog } from './access-log.ts';
import { AnswerReader, type AnswerSink } from '../counting/answer-reader.ts';
import type { CheckedPlan } from '../checked-plan.ts';
import { findUser, HaproxyMaster } from './haproxy-master.ts';
import { isOutdated } from './haproxy-process.ts';
import { HaproxySession } from './haproxy-socket.ts';
import { askBusySlots, parseRequests } from './haproxy-tables.ts';
import { findHaproxyProblem } from './haproxy-version.ts';
import { LoginProcesses } from './login-processes.ts';
import type { NodeProxyOptions } from '../proxy-options.ts';
import { layOutPools, type Pool, refillPools, slotNameOf } from '../pools.ts';
import type { ProxyFiles } from './proxy-files.ts';
import { certificateFileOf, FALLBACK_HOST } from '../render/render-certificates.ts';
import { ADMIN_SOCKET, type Machine, renderFiles, renderSetup, type Setup } from '../render/render-files.ts';
import type { CountedProcess, RouteMetrics } from '../counting/route-metrics.ts';
import { computeCommands } from './runtime-commands.ts';
import { SlotOwners } from './slot-owners.ts';
import { TrafficTally } from '../counting/traffic-tally.ts';
import { readWorkedPaths, writeWorkedPaths } from '../counting/worked-paths.ts';

/** Beyond this many old processes, the one with the fewest requests is ended with its connections. */
const OLD_PROCESSES_MAX = 16;

/** One measurement in so many reads all counters, and asks the old processes, which have few answers left to give. */
const FULL_READ_INTERVAL = 60;

interface Counted extends CountedProcess {
  readonly answers: AnswerReader;
}

interface Running {
  readonly pid: number;
  readonly setup: Setup;
}

/** Makes this node's HAProxy serve a plan, with runtime commands if it can and a reload if it must. Not re-entrant. */
export class HaproxyInstance {
  private readonly options: NodeProxyOptions;
  private readonly files: ProxyFiles;
  private readonly metrics: RouteMetrics;
  private readonly master: HaproxyMaster;
  private readonly accessLog: AccessLog;
  private readonly owners: SlotOwners;
  private readonly logins: LoginProcesses;
  private readonly counted = new Map<number, Counted>();
  private readonly tally: TrafficTally;
  private measurementCount = 0;
  /** Undefined while it is unknown what HAProxy serves: in a new worker, and after a failure. */
  private running: Running | undefined;
  /** The certificates that HAProxy has loaded, and those that it has refused, by host. */
  private accepted: ReadonlyMap<string, string> = new Map();
  private readonly refused = new Map<string, string>();
  private endedEndpoints: ReadonlySet<string> = new Set();

  constructor(options: NodeProxyOptions, files: ProxyFiles, metrics: RouteMetrics) {
    this.options = options;
    this.files = files;
    this.metrics = metrics;
    this.tally = new TrafficTally(options.clock);
    this.master = new HaproxyMaster(options);
    this.accessLog = new AccessLog(options);
    this.owners = new SlotOwners(options.runDirectory);
    this.logins = new LoginProcesses(options.runDirectory);
    options.signal.addEventListener('abort', () => this.accessLog.close());
  }

  /** Whether HAProxy runs, and is not known to serve the last plan. */
  get isBehind(): boolean {
    return this.running === undefined && this.master.pid !== undefined;
  }

  /** Resolves with the problems of single routes. A host whose certificate is refused keeps its previous one. */
  async serve(plan: CheckedPlan): Promise<readonly string[]> {
    for (const [host, pem] of this.refused) if (plan.certificates.get(host) !== pem) this.refused.delete(host);
    const before = this.running;
    this.running = undefined;
    const running = (before && (await this.change(before, plan))) ?? (await this.load(plan));
    this.accepted = running.setup.certificates;
    const { pools } = running.setup;
    this.counted.set(running.pid, { ...(this.counted.get(running.pid) ?? this.startCounting(pools)), pools });
    await this.owners.record(running.pid, pools);
    await this.endRequestsTo(plan.lostEndpoints);
    const loginProblems = await this.logins.start(plan, running.setup.machine);
    await this.logins.stopUnwanted();
    this.running = running;
    const refusals = [...this.refused.keys()].map(
      (host) => `HAProxy cannot load the certificate of ${host}. Replace it.`,
    );
    return [...refusals, ...loginProblems];
  }

  /** Whether the plan must be served again, because HAProxy has died, or been reloaded or upgraded by someone else. */
  async needsRepair(): Promise<boolean> {
    const processes = await this.master.processes().catch(() => undefined);
    if (processes?.current !== this.running?.pid || (await isOutdated(this.master.pid))) this.running = undefined;
    if (this.running !== undefined) await this.master.trimMessages();
    return this.running === undefined || (await this.logins.needsRepair());
  }

  async stop(): Promise<void> {
    await this.master.stop();
    await this.logins.stop();
    this.accessLog.close();
    this.running = undefined;
    this.accepted = new Map();
    this.keepOnly([]);
  }

  async findDraining(listed: ReadonlySet<string>, overdue: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    return this.master.pid === undefined ? new Set() : await this.owners.findDraining(listed, this.master, overdue);
  }

  async sampleMetrics(): Promise<void> {
    if (this.counted.size === 0) return;
    const { current = 0, old } = await this.master.processes();
    this.keepOnly([current, ...old]);
    for (const [pid, process] of this.counted) await this.sample(process, (line) => this.master.ask(pid, line));
  }

  /** The reports that are due to the leader. There are none while it is unknown what HAProxy answers. */
  async measureTraffic(): Promise<readonly TrafficReport[]> {
    if (this.counted.size === 0) return [];
    const pid = this.running?.pid ?? (await this.master.processes()).current;
    const current = this.counted.get(pid ?? 0);
    if (current === undefined) return [];
    this.measurementCount += 1;
    const extent = this.measurementCount % FULL_READ_INTERVAL === 0 ? 'all' : 'recent';
    await HaproxySession.use(this.adminSocket, (session) => current.answers.read((line) => session.ask(line), extent));
    for (const old of extent === 'all' ? (await this.master.processes()).old : []) {
      await this.counted.get(old)?.answers.read((line) => this.master.ask(old, line), 'recent');
    }
    return this.tally.take();
  }

  private startCounting(pools: readonly Pool[]): Counted {
    const { tally, metrics } = this;
    const sink: AnswerSink = {
      addAnswers: (source, statusClass, count) => tally.addAnswers(source, statusClass, count),
      addFailure: (source, failure) => tally.addFailure(source, failure),
      addTimes: (source, ms, count) => {
        tally.addTimes(source, ms, count);
        metrics.addTimes(source.route, ms, count);
      },
    };
    const answers = new AnswerReader(sink, this.options.clock);
    answers.follow(pools);
    return { pools, counters: new Map(), answers };
  }

  private async sample(process: Counted, ask: (line: string) => Promise<string>): Promise<void> {
    await process.answers.read(ask, 'recent');
    await this.metrics.sample(process, ask);
  }

  /** Undefined if it takes a reload. */
  private async change(running: Running, plan: CheckedPlan): Promise<Running | undefined> {
    try {
      return await HaproxySession.use(this.adminSocket, async (session) => {
        const before = { ...running.setup, pools: await freeSlots(session, running.setup.pools) };
        const pools = refillPools(before.pools, plan.routes);
        const setup = pools && renderSetup(this.withoutRefused(plan), pools, before.machine);
        if (setup?.fixed !== before.fixed) return undefined;
        const counted = this.counted.get(running.pid);
        const isGivenUp = ({ route }: Pool, index: number): boolean => !!route && !setup.pools[index]?.route;
        await counted?.answers.handOver((line) => session.ask(line), setup.pools);
        await session.run(computeCommands(before, setup));
        // So that a pool's next route does not inherit its counts.
        if (counted && before.pools.some(isGivenUp)) await this.metrics.sample(counted, (line) => session.ask(line));
        await this.files.write(renderFiles(setup));
        return { ...running, setup };
      });
    } catch (error) {
      this.options.logger.warn('proxy.change-failed', { error: messageOf(error) });
      return undefined;
    }
  }

  private async load(plan: CheckedPlan): Promise<Running> {
    const { clock, commands, logger, signal } = this.options;
    await this.owners.load();
    const problem = await findHaproxyProblem(commands, signal);
    if (problem !== undefined) throw new Error(`${problem}. ${HAPROXY_REMEDY}`);
    await this.files.create();
    await this.accessLog.open();
    const { certificatePem, privateKeyPem } = await createSelfSigned(FALLBACK_HOST, clock.wallTimeMs());
    const fallbackPem = certificatePem + privateKeyPem;
    const machine = { hasIpv6: existsSync('/proc/net/if_inet6'), fallbackPem, ...(await findUser()) };
    // Before the reload, so that each list's socket exists when its first login arrives.
    await this.logins.start(plan, machine);
    const setup = await this.writeChecked(plan, machine);
    const isRunning = this.master.pid !== undefined;
    const pid = await (isRunning ? this.reload() : this.master.start(this.accessLog.pipePath));
    logger.info(isRunning ? 'proxy.reloaded' : 'proxy.started', { haproxyPid: pid, routes: plan.routes.length });
    const { old } = await this.master.processes();
    this.keepOnly(old);
    if (old.length > OLD_PROCESSES_MAX) await this.endQuietest(old);
    return { pid, setup };
  }

  /** Writes files that HAProxy accepts, by leaving out each certificate that it does not. */
  private async writeChecked(plan: CheckedPlan, machine: Machine): Promise<Setup> {
    const pools = layOutPools(plan.routes);
    for (;;) {
      const setup = renderSetup(this.withoutRefused(plan), pools, machine);
      // Loading certificates takes most of the time, so those that are known to be good are not checked again.
      const unproven = [...setup.certificates].filter(([host, pem]) => this.accepted.get(host) !== pem);
      const files = renderFiles(setup);
      await this.files.write(new Map([...files, ...renderFiles({ ...setup, certificates: new Map(unproven) })]));
      const objections = await this.master.check();
      if (objections === undefined) {
        await this.files.write(files);
        return setup;
      }
      const bad = unproven.find(([host]) => objections.includes(certificateFileOf(host)));
      if (bad === undefined) throw new Error(`HAProxy rejects its configuration: ${objections}`);
      this.options.logger.warn('proxy.certificate-refused', { host: bad[0], objections });
      this.refused.set(...bad);
    }
  }

  /** Holds a session with the old process meanwhile, so that it does not exit before its last counts are read. */
  private async reload(): Promise<number> {
    const warn = (error: unknown): void => this.options.logger.warn('proxy.sample-failed', { error: messageOf(error) });
    await this.sampleMetrics().catch(warn);
    const { current = 0 } = await this.master.processes().catch(() => ({ current: undefined }));
    const counted = this.counted.get(current);
    const workedPaths = await readWorkedPaths(this.adminSocket).catch(warn);
    const reload = async (): Promise<number> => {
      const pid = await this.master.reload();
      await writeWorkedPaths(this.adminSocket, workedPaths ?? '').catch(warn);
      return pid;
    };
    if (counted === undefined) return await reload();
    return await HaproxySession.use(this.adminSocket, async (session) => {
      const pid = await reload();
      await this.sample(counted, (line) => session.ask(line)).catch(warn);
      return pid;
    });
  }

  /** Resets connections to these backends, so clients get 502. From version 3, HAProxy's command gives no answer. */
  private async endRequestsTo(endpoints: readonly string[]): Promise<void> {
    const { host, logger, signal } = this.options;
    const added = endpoints.filter((endpoint) => !this.endedEndpoints.has(endpoint));
    this.endedEndpoints = new Set(endpoints);
    if (added.length === 0) return;
    // If this fails, the requests end at their timeout.
    await host.resetConnections(process.pid, added, signal).catch((error: unknown) => {
      logger.warn('proxy.reset-failed', { error: messageOf(error) });
    });
  }

  private async endQuietest(old: readonly number[]): Promise<void> {
    const counted: { pid: number; requests: number }[] = [];
    for (const pid of old) {
      // A process that does not answer has exited meanwhile.
      const requests = await this.master
        .ask(pid, 'show sess')
        .then(parseRequests)
        .catch(() => undefined);
      if (requests) counted.push({ pid, requests: requests.length });
    }
    for (const { pid, requests } of counted.sort((a, b) => b.requests - a.requests).slice(OLD_PROCESSES_MAX)) {
      this.options.logger.warn('proxy.old-process-ended', { haproxyPid: pid, requests, limit: OLD_PROCESSES_MAX });
      process.kill(pid, 'SIGTERM');
    }
  }

  private withoutRefused(plan: CheckedPlan): CheckedPlan {
    const certificates = new Map(plan.certificates);
    for (const host of this.refused.keys()) {
      const previous = this.accepted.get(host);
      if (previous === undefined) certificates.delete(host);
      else certificates.set(host, previous);
    }
    return { ...plan, certificates };
  }

  private keepOnly(pids: readonly number[]): void {
    this.owners.keepOnly(pids);
    for (const pid of this.counted.keys()) if (!pids.includes(pid)) this.counted.delete(pid);
  }

  private get adminSocket(): string {
    return path.join(this.options.runDirectory, ADMIN_SOCKET);
  }
}

/** Frees the retired slots that have no request left. */
async function freeSlots(session: HaproxySession, pools: readonly Pool[]): Promise<readonly Pool[]> {
  const freed: Pool[] = [];
  for (const pool of pools) {
    if (!pool.slots.some((slot) => slot?.isRetired)) {
      freed.push(pool);
      continue;
    }
    const busy = await askBusySlots([pool.name], (line) => session.ask(line));
    const isFree = (index: number): boolean => !busy.has(`${pool.name}/${slotNameOf(index)}`);
    freed.push({
      ...pool,
      slots: pool.slots.map((slot, index) => (slot?.isRetired && isFree(index) ? undefined : slot)),
    });
  }
  return freed;
}
