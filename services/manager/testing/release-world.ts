import { readPastedStack } from '../src/api/dashboard/read-stack.ts';
import { deploy } from '../src/api/dashboard/stack-files.ts';
import { RevisionController } from '../src/orchestration/revisions/revision-controller.ts';
import { revisionsOf } from '../src/state/stack-revisions.ts';
import { aCall, operatorApiOf } from './control-fixture.ts';
import { DeployWorld } from './deploy-world.ts';
import { silentLogger } from './silent-logger.ts';

/** A DeployWorld with the whole operator API, the dashboard's deploy, and a leader that judges releases. */
export class ReleaseWorld extends DeployWorld {
  readonly logger = silentLogger();
  readonly api = operatorApiOf(this.dependencies);
  prepareImages = async () => {};

  private get controller() {
    return new RevisionController({
      ...this.fixture,
      clock: this.controllerClock,
      logger: this.logger,
      timeline: this.timeline,
      routeChecks: this.routeChecks,
      control: this.api.Control,
      prepareImages: () => this.prepareImages(),
    });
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
export async function checkStacks(controller) {
  const stacks = controller.initialKeys();
  for (const stack of stacks) {
    await controller.reconcileStack(stack, Number.POSITIVE_INFINITY, new AbortController().signal);
  }
  return stacks.size > 0;
}
