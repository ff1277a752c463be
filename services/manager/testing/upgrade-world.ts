import { hash } from 'node:crypto';
import { assert } from '@skep/base';
import { latestUpgradeOf } from '@skep/orchestration';
import { aCall, operatorApiOf } from './control-fixture.ts';
import { checkStacks } from './release-world.ts';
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

  apiWith(overrides) {
    const askNode = async (_, inquiry) => {
      this.inquiries.push(inquiry);
      const [tag, digest] = inquiry.image.split('@');
      const build = this.registry[tag] ?? '1';
      if (typeof build !== 'string') return build;
      const isSame = inquiry.comparison && build === 'foreign';
      return { foundImage: { digest: digest ?? digestOf(build), platforms: [], isSame } };
    };
    return operatorApiOf(this.dependencies, {
      askNode,
      logger: this.logger,
      volumeProgress: this.progress,
      ...overrides,
    });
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
    return latestUpgradeOf(this.store.view, 'shop');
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

  /** Runs the operation to its end. With `losesEach`, every so many writes are a leader's last. */
  async finish(losesEach = Infinity) {
    let [term, count] = [new AbortController(), 0];
    const counted =
      (work) =>
      async (...args) => {
        const { versionIndex } = this.store.view;
        const result = await work(...args);
        if (this.store.view.versionIndex > versionIndex && (count += 1) % losesEach === 0) term.abort();
        term.signal.throwIfAborted();
        return result;
      };
    const { api } = this.controller.dependencies;
    const parts = {
      store: { view: this.store.view, propose: counted((...args) => this.store.propose(...args)) },
      api: new Proxy({}, { get: (_, name) => counted(api[name]) }),
    };
    let leader = this.newLeader(parts);
    for (let second = 0; this.operation.phase !== 'ended'; second += 1) {
      assert(second < 1_000, 'the operation must end');
      await checkStacks(leader, term.signal).catch((error) => {
        if (!term.signal.aborted) throw error;
        [term, leader] = [new AbortController(), this.newLeader(parts)];
      });
      await this.run(1_000);
    }
    return this.operation;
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
