import { anId } from '@skep/objects/testing';
import { StackWorld } from './stack-world.ts';

/** A stack whose service "front" gets ten requests a second. They fail on the tasks of an image tagged "500…". */
export class Site extends StackWorld {
  sequence = 0;
  hasVisitors = true;
  requestCount = 10;
  statusOf = () => (this.failedShare() === 1 ? 500 : 200);
  failedShare = () => {
    const services = Map.groupBy(this.tasks, ({ serviceId }) => serviceId).values();
    const isBroken = ({ spec }) => spec.container.image.includes(':500');
    return Math.max(...[...services].map((tasks) => tasks.filter(isBroken).length / tasks.length));
  };

  static async serving(file, options) {
    const site = new this();
    const object = { ...site.store.view.cluster(), proxy: { enabled: true, constraints: [] } };
    site.store.seed({ action: 'update', kind: 'cluster', object });
    site.describeProxy({ serving: true });
    await site.release(file, options);
    return site;
  }

  describeProxy({ serving }) {
    const node = this.store.view.get('node', anId('wa'));
    const description = { ...node.description, proxy: { problem: '', serving } };
    this.store.seed({ action: 'update', kind: 'node', object: { ...node, description } });
  }

  get tasks() {
    return this.store.view.list('task').filter(({ status }) => status.state === 'running');
  }

  get images() {
    return [...new Set(this.tasks.map(({ spec }) => spec.container.image))].sort().join(' ');
  }

  get history() {
    return this.revisions.map(({ cause, state }) => `${cause} ${state}`).reverse();
  }

  stateOf(name) {
    return this.service(`shop_${name}`).updateStatus?.state;
  }

  release(file, options) {
    return super.release(file, { seconds: 90, ...options });
  }

  async run(forMs) {
    await super.run(forMs);
    const front = this.tasks.find(({ serviceName }) => serviceName === 'shop_front');
    if (front === undefined || !this.hasVisitors) return;
    const { nowMs } = this.fixture.clock;
    const count = Math.round(this.requestCount * this.failedShare());
    if (count < this.requestCount) this.workedAtMs = nowMs;
    const failure = { method: 'GET', path: '/', status: 500, count, workedAgoMs: nowMs - this.workedAtMs };
    const sample = {
      ...{ route: 'shop.test', serviceName: 'shop_front', taskId: front.id, timeCounts: [] },
      ...{ requestCount: this.requestCount, clientErrorCount: 0, serverErrorCount: count },
      failures: count === 0 ? [] : [{ ...failure, ...this.failure }],
    };
    this.traffic.note(anId('wa'), { spanMs: 1_000, sequence: (this.sequence += 1), samples: [sample] });
    if (this.sequence % 15 === 0) this.traffic.dropStale();
  }
}

export const updating = (update_config, replicas) => ({ deploy: { update_config, replicas } });
export const ROLLBACK = updating({ failure_action: 'rollback' });
export const front = (tag, more) => ({ image: `front:${tag}`, 'x-routes': ['shop.test:80,tls=off'], ...more });
export const behind = (tag, more, frontTag = 1) => ({
  web: { image: `web:${tag}`, ...more },
  front: front(frontTag, { depends_on: ['web'], ...ROLLBACK }),
});
export const DATA = { volumes: ['data:/data'], ...ROLLBACK };
