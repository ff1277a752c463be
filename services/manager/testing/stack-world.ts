import { randomUUID } from 'node:crypto';
import { readStackFile } from '@skep/compose';
import { planStack } from '@skep/deploy';
import { isTerminal, STACK_LABEL } from '@skep/objects';
import { noteServiceList, withinDeploy } from '../src/api/docker/swarm/stack-deploys.ts';
import { backupSchedules } from '../src/volumes/backups/backup-schedules.ts';
import { policyOf } from '../src/volumes/backups/policies/volume-policies.ts';
import { aCall } from './control-fixture.ts';
import { submit } from './deploy-world.ts';
import { ReleaseWorld } from './release-world.ts';

/** A ReleaseWorld that deploys Compose services with the volumes "data" and "other". */
export class StackWorld extends ReleaseWorld {
  /** The most tasks that have run at once. */
  peak = 0;

  client(name) {
    return new Proxy({}, { get: (_, method) => (request) => this.api[name][method](request, aCall()) });
  }

  request(services, { stack = 'shop', prune = false, data = {}, backup, top } = {}) {
    const bytes = Buffer.from(JSON.stringify({ services, volumes: { data, other: {} }, 'x-backup': backup, ...top }));
    const read = readStackFile([{ name: '/compose.yml', bytes }], {
      stack,
      environment: {},
      readBytes: () => Buffer.alloc(0),
    });
    return { stack, prune, desired: { networks: read.networks, volumes: [], files: [], services: read.services } };
  }

  /** Returns the warnings, without those about the missing repository. */
  async release(services, options = {}) {
    const warnings = [];
    const onStep = ({ kind, message }) => kind === 'warning' && warnings.push(message);
    await submit(this.client('Control'), this.request(services, options), {
      stacks: this.client('Stacks'),
      onFailure: options.rollbackOnFailure ? 'rollback' : undefined,
      onStep,
      onStandingWarning: options.onStandingWarning,
      ...options.revision,
    });
    await this.pass(options.seconds ?? 15);
    return warnings.filter((text) => !text.includes('cannot be backed up'));
  }

  /** Writes the services one by one, as "docker stack deploy" does. A tool such as Terraform does not list them. */
  async docker(services, { lists = true, ...options } = {}) {
    const connection = {};
    if (lists) noteServiceList(connection, [`${STACK_LABEL}=shop`]);
    for (const [name, service] of Object.entries(services)) {
      const [{ spec: read }] = this.request({ [name]: service }, options).desired.services;
      const spec = { ...read, task: { ...read.task, networks: [] } };
      const before = this.store.view.byName('service', spec.annotations.name);
      const target = { serviceId: before?.id, versionIndex: before?.meta.versionIndex };
      await withinDeploy(connection, spec, (file) =>
        this.control[before ? 'updateService' : 'createService']({ ...target, ...file, spec }),
      );
    }
    await this.pass(15);
  }

  async preview(services, options = {}) {
    const plan = await planStack(this.client('Control'), this.request(services, options));
    return plan.services.flatMap(({ warning }) => warning ?? []);
  }

  async rollBack(service, request = {}) {
    const { warnings } = await (service === undefined
      ? this.api.Stacks.rollBackStack({ stack: 'shop', ...request }, aCall())
      : this.api.Control.rollBackService({ reference: service, ...request }, aCall()));
    await this.pass(15);
    return warnings?.items ?? [];
  }

  /** Changes a service without any check, as an earlier release may have stored it. */
  force(name, fields) {
    const service = this.service(name);
    this.store.seed({
      action: 'update',
      kind: 'service',
      object: { ...service, spec: { ...service.spec, ...fields } },
    });
  }

  nextState(task) {
    const running = this.store.view.list('task').filter(({ status }) => status.state === 'running');
    this.peak = Math.max(this.peak, running.length);
    const state = super.nextState(task);
    // A container takes its time to stop.
    if (state === 'shutdown' && !isTerminal(task.status.state) && this.random.chance(0.9)) return task.status.state;
    return state;
  }

  async run(forMs) {
    await super.run(forMs);
    const { changes } = backupSchedules(randomUUID).compute(this.store.view, '', this.fixture.clock.nowMs);
    for (const { actions } of changes) this.store.seed(...actions);
  }

  setNodeState(nodeId, state) {
    const node = this.store.view.get('node', nodeId);
    const status = { ...node.status, state, sinceAtMs: this.fixture.clock.nowMs };
    this.store.seed({ action: 'update', kind: 'node', object: { ...node, status } });
  }

  async remove(...names) {
    for (const reference of names) await this.control.removeService({ reference });
    await this.pass(2);
  }

  policy(volume = 'shop_data') {
    const found = policyOf(this.store.view, volume);
    return found && `${found.service.spec.annotations.name} ${found.policy.schedule?.cron}`;
  }
}

export const server = (image = 'pg:16', mount = 'data:/data', more = {}) => ({ image, volumes: [mount], ...more });
