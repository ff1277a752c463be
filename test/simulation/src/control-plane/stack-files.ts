import type { SeededRandom } from '@skep/base';
import type { Dependencies, DependencyCondition, ServiceSpec } from '@skep/contracts';
import type { StackRequest } from '@skep/deploy';
import { emptyServiceSpec, STACK_LABEL, toBackupRetention, UPGRADE_LABELS } from '@skep/objects';
import { BROKEN_IMAGES, digestOf, MOUNT_TARGETS } from './sim-image.ts';

const EDITS = ['image', 'image', 'image', 'break', 'break', 'rename', 'rename', 'scale', 'agent'] as const;

interface Member {
  readonly name: string;
  readonly image: string;
}

/**
 * The file of one stack: a database with a volume, a web service, and at times a global agent. In a large file, a
 * worker shares that volume, and the database has a second one.
 */
export class StackFile {
  readonly stack: string;
  readonly volume: string;
  readonly spool: string | undefined;
  /** Otherwise a flag of each deploy chooses it. */
  readonly declaresWayBack: boolean = false;
  protected readonly random: SeededRandom;
  private readonly failureAction: 'pause' | 'rollback';
  private readonly hasSchedule: boolean;
  private readonly members: Record<'db' | 'web', Member> = {
    db: { name: 'db', image: 'db:0' },
    web: { name: 'web', image: 'web:0' },
  };
  private replicas = 2;
  protected count = 0;

  constructor(stack: string, random: SeededRandom, isLarge: boolean) {
    this.stack = stack;
    this.volume = `${stack}_rows`;
    this.spool = isLarge ? `${stack}_spool` : undefined;
    this.random = random;
    this.failureAction = random.pick(['pause', 'rollback'] as const);
    this.hasSchedule = random.chance(0.3);
  }

  /** Makes one change. One that breaks a service, or adds the agent, lasts for this deploy only. */
  edit(): { readonly edit: string; readonly request: StackRequest } {
    const { random, members } = this;
    const edit = this.count === 0 ? 'image' : random.pick(EDITS);
    const role = random.pick(['db', 'web', 'web'] as const);
    this.count += 1;
    if (edit === 'image') members[role] = { ...members[role], image: `${role}:${this.count}` };
    if (edit === 'rename') members[role] = { ...members[role], name: `${role}${this.count}` };
    if (edit === 'scale') this.replicas = random.nextInt(1, 4);
    const broken = edit === 'break' && { [role]: { ...members[role], image: random.pick(BROKEN_IMAGES) } };
    const agents = edit === 'agent' ? [this.agentOf(random.pick(['agent:1', ...BROKEN_IMAGES]))] : [];
    return { edit, request: this.toRequest({ ...members, ...broken }, agents) };
  }

  /** With a new image that works for every service. */
  renew(): StackRequest {
    this.count += 1;
    const { members } = this;
    for (const role of ['db', 'web'] as const) members[role] = { ...members[role], image: `${role}:${this.count}` };
    return this.toRequest(members, []);
  }

  private toRequest({ db, web }: StackFile['members'], others: readonly ServiceSpec[]): StackRequest {
    const specs = [this.databaseOf(db), this.specOf(web, this.replicas, 'start-first'), ...this.workers(), ...others];
    return requestOf(this.stack, specs);
  }

  private databaseOf(member: Member): ServiceSpec {
    const { volume, spool } = this;
    const targets = { [volume]: MOUNT_TARGETS.database, ...(spool !== undefined && { [spool]: MOUNT_TARGETS.spool }) };
    const spec = withVolumes(this.specOf(member, 1, 'stop-first'), targets);
    const policy = { volume, method: 'stop', dumpCommand: [], restoreCommand: [] } as const;
    const timing = { schedule: { cron: '*/2 * * * *', timeZone: '' }, retention: toBackupRetention({ last: 2 }) };
    return { ...spec, ...(this.hasSchedule && { backups: { items: [{ ...policy, ...timing }] } }) };
  }

  private workers(): readonly ServiceSpec[] {
    const spec = this.specOf({ name: 'worker', image: 'worker:0' }, 1, 'stop-first');
    return this.spool === undefined ? [] : [withVolumes(spec, { [this.volume]: MOUNT_TARGETS.worker })];
  }

  private agentOf(image: string): ServiceSpec {
    const spec = this.specOf({ name: 'agent', image }, 0, 'stop-first');
    const restart = { condition: 'on-failure', delayMs: 500, maxAttempts: 1, windowMs: 0 } as const;
    return { ...spec, mode: { kind: 'global' }, task: { ...spec.task, restart } };
  }

  protected specOf({ name, image }: Member, replicas: number, order: 'start-first' | 'stop-first'): ServiceSpec {
    const { stack, failureAction } = this;
    const labels = { [STACK_LABEL]: stack };
    const { task } = emptyServiceSpec(name, image);
    const update = { parallelism: 1, delayMs: 0, failureAction, monitorMs: 5_000, order, maxFailureRatio: 0 };
    return {
      annotations: { name: `${stack}_${name}`, labels },
      mode: { kind: 'replicated', replicas },
      task: {
        ...task,
        container: { ...task.container, labels },
        restart: { delayMs: 500, maxAttempts: 0, windowMs: 0 },
      },
      update,
      rollback: { ...update, failureAction: 'pause' },
    };
  }
}

/** A database, a store of uploads, and a web service that waits for a migration. A release changes every image. */
export class ApplicationFile extends StackFile {
  private readonly isJob = this.random.chance(0.3);
  private readonly method = this.random.pick(['pause', 'stop'] as const);

  override edit(): { readonly edit: string; readonly request: StackRequest } {
    if (this.count === 0 || this.random.chance(0.85)) return { edit: 'image', request: this.renew() };
    return { edit: 'break', request: this.renew(this.random.pick(BROKEN_IMAGES)) };
  }

  override renew(webImage?: string): StackRequest {
    this.count += 1;
    const { stack, volume, method } = this;
    const single = (name: string): ServiceSpec =>
      this.specOf({ name, image: `${name}:${this.count}` }, 1, 'stop-first');
    const after = (name: string, condition: DependencyCondition): Dependencies => ({
      services: [{ service: `${stack}_${name}`, condition }],
    });
    const { annotations, task } = single('migrate');
    const web = this.specOf({ name: 'web', image: webImage ?? `web:${this.count}` }, 2, 'start-first');
    return requestOf(stack, [
      {
        ...withVolumes(single('db'), { [volume]: MOUNT_TARGETS.database }),
        backups: {
          items: [{ volume, method, dumpCommand: [], restoreCommand: [], retention: toBackupRetention({ last: 2 }) }],
        },
      },
      withVolumes(single('files'), { [`${stack}_uploads`]: MOUNT_TARGETS.worker }),
      {
        annotations,
        mode: this.isJob ? { kind: 'replicated-job' } : { kind: 'replicated', replicas: 1 },
        task: { ...task, restart: { condition: 'none', maxAttempts: 0, windowMs: 0 } },
        dependsOn: after('db', 'healthy'),
      },
      { ...web, dependsOn: after('migrate', 'completed') },
    ]);
  }
}

/** An application with a route, whose images follow their tags. Each version of the file declares a way back anew. */
export class SiteFile extends ApplicationFile {
  override readonly declaresWayBack = true;

  override edit(): { readonly edit: string; readonly request: StackRequest } {
    const broken = this.count === 0 ? undefined : this.random.pick([undefined, 'web', 'migrate']);
    return { edit: broken ? 'break' : 'image', request: this.toSite(broken) };
  }

  override renew(): StackRequest {
    return this.toSite(undefined);
  }

  private toSite(brokenName: string | undefined): StackRequest {
    const wayBack = this.random.pick([undefined, 'rollback', 'rollback', 'restore', 'restore']);
    const route = { host: 'shop.test', path: '', tls: 'off', stripPrefix: false, allowedAddresses: [] } as const;
    const specs = super.renew().desired.services.map(({ spec }): ServiceSpec => {
      const { annotations, task } = spec;
      const tag = task.container.image;
      const image = `${tag}@${digestOf(0, tag.startsWith(`${brokenName}:`))}`;
      const labels = { ...annotations.labels, ...(wayBack && { [UPGRADE_LABELS.onFailure]: wayBack }) };
      return {
        ...spec,
        annotations: { ...annotations, labels },
        task: { ...task, container: { ...task.container, image } },
        ...(tag.startsWith('web:') && { routes: { items: [route] } }),
      };
    });
    return requestOf(this.stack, specs);
  }
}

function requestOf(stack: string, specs: readonly ServiceSpec[]): StackRequest {
  const services = specs.map((spec) => ({ spec, modePlace: 'compose.yaml:1:1' }));
  return { stack, prune: true, desired: { networks: [], volumes: [], files: [], services } };
}

function withVolumes(spec: ServiceSpec, targets: Readonly<Record<string, string>>): ServiceSpec {
  const mounts = Object.entries(targets).map(
    ([source, target]) => ({ type: 'volume', source, target, readOnly: false, tmpfsSizeBytes: 0 }) as const,
  );
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, mounts } } };
}
