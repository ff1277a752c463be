import { operationsOfStack } from '@skep/orchestration';
import { readPastedStack } from '../src/api/dashboard/read-stack.ts';
import { deploy } from '../src/api/dashboard/stack-files.ts';
import { StackOperationController } from '../src/orchestration/operations/operation-controller.ts';
import { revisionsOf } from '../src/state/stack-revisions.ts';
import { OperationProgress } from '../src/volumes/local-volumes/operation-progress.ts';
import { aCall, operatorApiOf } from './control-fixture.ts';
import { DeployWorld } from './deploy-world.ts';
import { silentLogger } from './silent-logger.ts';

/** A DeployWorld with the whole operator API, the dashboard's deploy, and a leader that judges releases. */
export class ReleaseWorld extends DeployWorld {
  readonly logger = silentLogger();
  readonly progress = new OperationProgress();
  readonly api = operatorApiOf(this.dependencies, { volumeProgress: this.progress });
  prepareImages = async () => {};

  /** The leader's calls, which a test may replace. */
  readonly calls = {};
  fetchImage = async () => undefined;
  controller = this.newLeader();

  constructor(seed) {
    super(seed);
    writeSubmissions(this.store, () => this.controller);
  }

  newLeader(overrides = {}) {
    const callOf = (name) => this.calls[name] ?? Object.assign({}, ...Object.values(this.api))[name];
    return new StackOperationController({
      store: this.store,
      clock: new Proxy(
        {},
        {
          get:
            (_, name) =>
            (...args) =>
              this.controllerClock[name](...args),
        },
      ),
      logger: this.logger,
      timeline: this.timeline,
      routeChecks: this.routeChecks,
      progress: this.progress,
      api: new Proxy({}, { get: (_, name) => callOf(name) }),
      prepareImages: () => this.prepareImages(),
      fetchImage: (...call) => this.fetchImage(...call),
      ...overrides,
    });
  }

  get operation() {
    return operationsOfStack(this.store.view, 'shop')[0];
  }

  get revisions() {
    return revisionsOf(this.store.view, 'shop');
  }

  async pass(seconds) {
    for (let second = 0; second < seconds; second += 1) {
      await this.run(1_000);
      await checkStacks(this.controller);
    }
  }

  async deployFromDashboard(text) {
    let outcome;
    const call = { api: this.api, context: aCall(), clock: this.fixture.clock, send: async (sent) => (outcome = sent) };
    const inThisThread = { read: async (request) => JSON.parse(JSON.stringify(readPastedStack(request))) };
    await deploy({ stack: 'shop', text, attachments: [], prune: true, pinImages: false }, call, inThisThread);
    return outcome;
  }
}

/** One check of each open stack, by a leader that has been watching for a long time. False without one. */
export async function checkStacks(controller, signal = new AbortController().signal) {
  const stacks = controller.initialKeys();
  for (const stack of stacks) await controller.watchOf(stack).runner.advance(Number.POSITIVE_INFINITY, signal);
  return stacks.size > 0;
}

/** Has the leader act when a deploy is submitted, since that call waits for the writes. */
function writeSubmissions(store, controllerOf) {
  store.subscribe(({ events }) => {
    for (const { kind, object, previous } of events) {
      const isSubmitted = kind === 'upgrade' && object.running?.submission && previous?.running?.phase === 'preparing';
      if (isSubmitted) setImmediate(() => controllerOf().watchOf(object.id).runner.advance(0, aCall().signal));
    }
  });
}

/** A leader that writes each deploy that is submitted to this API, and otherwise acts only in `checkStacks`. */
export function aLeader({ store, clock }, api) {
  const parts = {
    store,
    clock,
    logger: silentLogger(),
    progress: new OperationProgress(),
    prepareImages: async () => {},
  };
  const controller = new StackOperationController({ ...parts, api: { ...api.Control, ...api.Stacks } });
  writeSubmissions(store, () => controller);
  return controller;
}
