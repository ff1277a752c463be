// The only place that knows a database by its image. It writes a label, so the managers need not.
import type { Mount, ServiceSpec } from '@skep/contracts';
import {
  deepEqual,
  isJob,
  isLocalVolume,
  pinningOf,
  SHARE_VOLUMES_LABEL,
  sharingLabelOf,
  targetOf,
  writesOverlap,
} from '@skep/objects';

const DATABASES = [
  { image: /^(postgres(ql)?|postgis|pgvector|timescaledb)$/, server: /^postgres$/ },
  { image: /^(mysql|mariadb|percona)$/, server: /^(mysqld|mariadbd)([-_]safe)?$/ },
  { image: /^mongo(db)?$/, server: /^mongod$/ },
  { image: /^(redis(-stack)?|valkey)$/, server: /^(redis|valkey)-server$/ },
] as const;
/** Where database images keep their data. Servers may share other bind mounts, such as a folder of init scripts. */
const DATA_PATH = /^\/(var\/lib\/(postgresql|mysql)|(pg)?data|bitnami)(\/|$)/;

/** The database that the service runs, if any. With another command, its image runs a client or a backup tool. */
export function databaseOf({ mode, task }: ServiceSpec): object | undefined {
  const { image, command, args } = task.container;
  const name = image.replace(/^.*\/|(-server)?([:@][^/]*)?$/g, '');
  const [program = '-'] = [...command, ...args].filter((word) => !word.includes('entrypoint'));
  const isIt = (one: (typeof DATABASES)[number]): boolean =>
    program.startsWith('-') ? one.image.test(name) : one.server.test(program.replace(/^.*\//, ''));
  return isJob(mode) ? undefined : DATABASES.find(isIt);
}

/** The tasks of a database do not share what they write to, unless its label says so. */
export function withDatabaseLabel(spec: ServiceSpec): ServiceSpec {
  const { annotations, task } = spec;
  const writes = task.container.mounts.some(({ source, readOnly }) => source !== '' && !readOnly);
  if (!writes || databaseOf(spec) === undefined) return spec;
  return {
    ...spec,
    annotations: { ...annotations, labels: { [SHARE_VOLUMES_LABEL]: 'false', ...annotations.labels } },
  };
}

/** The problem if one of `others` is the same database with the same volume at the same path. */
export function findSecondDatabase(spec: ServiceSpec, others: readonly ServiceSpec[]): string | undefined {
  const database = sharingLabelOf(spec) === false ? databaseOf(spec) : undefined;
  const constraintsOf = ({ task }: ServiceSpec): readonly string[] => task.placement?.constraints ?? [];
  const dataOf = (one: ServiceSpec): readonly Mount[] =>
    one.task.container.mounts.filter((it) => (it.type === 'bind' ? DATA_PATH.test(it.target) : isLocalVolume(it)));
  for (const other of database === undefined ? [] : others) {
    if (databaseOf(other) !== database || sharingLabelOf(other) === true) continue;
    const isSame = (a: Mount, b: Mount): boolean =>
      a.source === b.source && !a.source.includes('.Service.') && targetOf(a) === targetOf(b) && writesOverlap(a, b);
    const mount = dataOf(spec).find((own) => dataOf(other).some((one) => isSame(own, one)));
    if (mount === undefined) continue;
    // Each has the copy of its own node.
    if (pinningOf(spec, mount) === 'ignores' && !deepEqual(constraintsOf(spec), constraintsOf(other))) continue;
    return (
      `${other.annotations.name} runs the same database on volume "${mount.source}", and two servers can corrupt its ` +
      `data. Use another volume. If they keep their data apart, set ${SHARE_VOLUMES_LABEL}: "true" in deploy.labels.`
    );
  }
  return undefined;
}
