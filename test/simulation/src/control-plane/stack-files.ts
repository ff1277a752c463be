import type { SeededRandom } from '@skep/base';
import type { ServiceSpec } from '@skep/contracts';
import type { StackRequest } from '@skep/deploy';
import { emptyServiceSpec, STACK_LABEL, toBackupRetention } from '@skep/objects';
import { BROKEN_IMAGES, MOUNT_TARGETS } from './sim-image.ts';

const EDITS = ['image', 'image', 'image', 'break', 'break', 'rename', 'rename', 'scale', 'agent'] as const;

interface Member {
  readonly name: string;
  readonly image: string;
}

/**
 * The file of one stack: a database with a volume, a web service, and at times a global agent. In a large file, a
 * worker shares that volume, and the database has a second one. An application has a service with uploads instead.
 */
export class StackFile {
  readonly stack: string;
  readonly volume: string;
  readonly spool: string | undefined;
  private readonly random: SeededRandom;
  private readonly hasUploads: boolean;
  private readonly failureAction: 'pause' | 'rollback';
  private readonly hasSchedule: boolean;
  private readonly members: Record<'db' | 'web', Member> = {
    db: { name: 'db', image: 'db:0' },
    web: { name: 'web', image: 'web:0' },
  };
  private replicas = 2;
  private count = 0;

  constructor(stack: string, random: SeededRandom, kind: 'small' | 'large' | 'application') {
    this.stack = stack;
    this.volume = `${stack}_rows`;
    this.spool = kind === 'large' ? `${stack}_spool` : undefined;
    this.hasUploads = kind === 'application';
    this.random = random;
    this.failureAction = random.pick(['pause', 'rollback'] as const);
    this.hasSchedule = random.chance(0.3) && !this.hasUploads;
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
    const services = specs.map((spec) => ({ spec, modePlace: 'compose.yaml:1:1' }));
    return { stack: this.stack, prune: true, desired: { networks: [], volumes: [], files: [], services } };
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
    if (this.hasUploads) return [withVolumes(spec, { [`${this.stack}_uploads`]: MOUNT_TARGETS.worker })];
    return this.spool === undefined ? [] : [withVolumes(spec, { [this.volume]: MOUNT_TARGETS.worker })];
  }

  private agentOf(image: string): ServiceSpec {
    const spec = this.specOf({ name: 'agent', image }, 0, 'stop-first');
    const restart = { condition: 'on-failure', delayMs: 500, maxAttempts: 1, windowMs: 0 } as const;
    return { ...spec, mode: { kind: 'global' }, task: { ...spec.task, restart } };
  }

  private specOf({ name, image }: Member, replicas: number, order: 'start-first' | 'stop-first'): ServiceSpec {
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

function withVolumes(spec: ServiceSpec, targets: Readonly<Record<string, string>>): ServiceSpec {
  const mounts = Object.entries(targets).map(
    ([source, target]) => ({ type: 'volume', source, target, readOnly: false, tmpfsSizeBytes: 0 }) as const,
  );
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, mounts } } };
}
