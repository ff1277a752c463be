import { hash } from 'node:crypto';
import { UpgradeRunner } from '../src/orchestration/upgrades/upgrade-runner.ts';
import { runningUpgradeOf } from '../src/state/stack-upgrades.ts';
import { aCall, operatorApiOf } from './control-fixture.ts';
import { StackWorld } from './stack-world.ts';

/** The digest of a tag's build. Containers of the build "bad" fail, unless they run once. */
export const digestOf = (build) => `sha256:${hash('sha256', build)}`;

/** A StackWorld with a registry, in which every tag starts as the build "1". */
export class UpgradeWorld extends StackWorld {
  /** By tag, its present build, or the node's whole answer. */
  readonly registry = {};
  /** What the registry was asked. */
  readonly inquiries = [];
  readonly api = this.apiWith({});
  /** The runner's calls, which a test may replace. */
  readonly calls = { ...this.api.Control, ...this.api.Stacks, fetchImage: async () => undefined };

  apiWith(overrides) {
    const askNode = async (_, inquiry) => {
      this.inquiries.push(inquiry);
      const [tag, digest] = inquiry.image.split('@');
      const build = this.registry[tag] ?? '1';
      if (typeof build !== 'string') return build;
      const isSame = inquiry.comparison && build === 'foreign';
      return { foundImage: { digest: digest ?? digestOf(build), platforms: [], isSame } };
    };
    return operatorApiOf(this.dependencies, { askNode, logger: this.logger, ...overrides });
  }

  /** Deploys the services with the digest of the build "1", as swarmctl would have resolved it. */
  releasePinned(services, options = {}) {
    const pinned = Object.entries(services).map(([name, service]) => [
      name,
      { ...service, image: service.image.includes('@') ? service.image : `${service.image}@${digestOf('1')}` },
    ]);
    return this.release(Object.fromEntries(pinned), { ...options, revision: { file: { services } } });
  }

  get latest() {
    return this.store.view.get('upgrade', 'shop')?.latest;
  }

  /** By service, the build that it has. */
  builds() {
    const buildOf = (image) => ['1', '2', '3', 'bad'].find((build) => image.endsWith(digestOf(build)));
    return Object.fromEntries(
      this.store.view
        .list('service')
        .map(({ spec }) => [spec.annotations.name.replace('shop_', ''), buildOf(spec.task.container.image)]),
    );
  }

  begin(request = {}, api = this.api, context = aCall()) {
    const defaults = { stack: 'shop', services: [], plannedImages: [], timeoutMs: 20_000 };
    return api.Upgrades.upgradeStack({ ...defaults, ...request }, context);
  }

  /** Runs the upgrade to its end. With `losesEach`, every so many writes and pauses are a leader's last. */
  async finish(losesEach = Infinity) {
    let [term, count] = [new AbortController(), 0];
    const counted =
      (work) =>
      async (...args) => {
        const result = await work(...args);
        if ((count += 1) % losesEach === 0) term.abort();
        term.signal.throwIfAborted();
        return result;
      };
    const { clock } = this.fixture;
    const sleep = counted(() => this.pass(1));
    const parts = {
      ...{ logger: this.logger, timeline: this.timeline, routeChecks: this.routeChecks },
      store: { view: this.store.view, propose: counted((...args) => this.store.propose(...args)) },
      clock: { sleep, wallTimeMs: () => clock.wallTimeMs(), monotonicMs: () => clock.monotonicMs() },
      api: Object.fromEntries(Object.entries(this.calls).map(([name, call]) => [name, counted(call)])),
      fetchImage: this.calls.fetchImage,
    };
    while (runningUpgradeOf(this.store.view, 'shop')) {
      term = new AbortController();
      await new UpgradeRunner(parts, 'shop', term.signal).advance().catch(async (error) => {
        if (!term.signal.aborted) throw error;
        await this.pass(1);
      });
    }
    return this.latest;
  }

  async upgrade(request) {
    await this.begin(request);
    return this.finish();
  }

  nextState(task) {
    const state = super.nextState(task);
    const isBad = task.spec.container.image.endsWith(digestOf('bad'));
    const isWanted = task.status.state === 'running' && task.desiredState === 'running';
    if (!isWanted) return state;
    return task.spec.restart?.condition === 'none' ? 'complete' : isBad ? 'failed' : state;
  }
}
