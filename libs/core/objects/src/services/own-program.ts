// Tells which program a service or a one-off command runs. It guards against mistakes: a shell can start anything.
import type { ContainerSpec, ServiceSpec } from '@skep/contracts';
import { STACK_LABEL } from './stack.ts';

type Words = readonly string[];
type Program = Pick<ContainerSpec, 'command' | 'args'>;

/** These serve their data directory, whatever arguments and wrappers they get. */
const SERVER = /^(postgres|postmaster|mysqld(_safe)?|mariadbd(-safe)?|mongod|(redis|valkey|rabbitmq)-server|etcd)$/;
const SERVER_IMAGE = /^(postgres(ql)?|postgis|pgvector|timescaledb|mysql|mariadb|percona|mongo(db)?|redis|valkey)$/;
/** Two of these never work on one data directory. Two of Redis do, although they overwrite each other's file. */
const EXCLUSIVE_SERVERS = [
  { name: 'PostgreSQL', program: /^(postgres|postmaster)$/, image: /^(postgres(ql)?|postgis|pgvector|timescaledb)$/ },
  { name: 'MySQL', program: /^(mysqld(_safe)?|mariadbd(-safe)?)$/, image: /^(mysql|mariadb|percona)$/ },
  { name: 'MongoDB', program: /^mongod$/, image: /^mongo(db)?$/ },
] as const;
const DATA_SETTING = /(?:^| )(?:PGDATA=|-D ?|--(?:datadir|dbpath)[ =])(\/\S*)/;
const DEFAULT_DATA_DIRECTORIES = ['/var/lib/postgresql/data', '/var/lib/mysql', '/data/db'];
const SERVER_CHECK = /\b(pg_isready|mysqladmin|mariadb-admin|mongosh|(redis|valkey)-cli)\b/;
/** A client's health check may ask its database. */
const OTHER_HOST = / (-h|--host)[ =]*(?!\S*(localhost|127\.0\.0\.1))\w/;
const APPLICATION_NAME = /(^|[-_])(web|www|app|api|frontend|backend|workers?|consumer|queue)[-_\d]*$/;
const APPLICATION_COMMAND = /\b(gunicorn|uvicorn|uwsgi|puma|php-fpm|celery|sidekiq|rqworker|queue:work|horizon)\b/;
const BACKUP_TOOL = /backup|dump|snapshot/;
const WRAPPER = /^(exec |\S*entrypoint\S* |(gosu|su-exec) \S+ |(\S*\/)?(ba)?sh -\w*c )+/;
/** As an image's whole command, these are the default of a base image. */
const INTERPRETER = /^((ba)?sh|python3?|node|irb)$/;

/** Whether its image, command or health check is that of a well-known database. */
export function runsDatabase({ image, command, args, health }: ContainerSpec): boolean {
  const [program = ''] = lineOf([...command, ...args]).split(' ', 1);
  const check = health?.test.join(' ') ?? '';
  const name = baseNameOf(image);
  return SERVER_IMAGE.test(name) || SERVER.test(program) || (SERVER_CHECK.test(check) && !OTHER_HOST.test(check));
}

/**
 * For a server that needs its data directory for itself, a key that is equal for two that would open the same one in
 * the same mount. Undefined for any other program, and if the directory may differ between tasks.
 */
export function exclusiveServerOf({ image, command, args, env }: ContainerSpec): string | undefined {
  const words = [...command, ...args].join(' ').trim().replace(WRAPPER, '').split(/\s+/);
  const [first = ''] = words;
  const hasOnlyOptions = first === '' || first.startsWith('-');
  const server = EXCLUSIVE_SERVERS.find((one) =>
    hasOnlyOptions ? one.image.test(baseNameOf(image)) : one.program.test(lineOf([first])),
  );
  const settings = [...words.slice(hasOnlyOptions ? 0 : 1), ...env.filter((one) => one.startsWith('PGDATA='))];
  const paths = settings.filter((word) => /[/$]/.test(word)).join(' ');
  return server === undefined || /\$|\{\{/.test(paths) ? undefined : `${server.name} ${paths}`;
}

/** Whether such a server keeps its data at or below this path. */
export function keepsDataUnder({ command, args, env }: ContainerSpec, path: string): boolean {
  const [, named] = DATA_SETTING.exec([...command, ...args, ...env].join(' ')) ?? [];
  const prefix = path.endsWith('/') ? path : `${path}/`;
  return (named === undefined ? DEFAULT_DATA_DIRECTORIES : [named]).some((one) => `${one}/`.startsWith(prefix));
}

/** Whether its name or command is that of a web application or its queue worker, and not that of a backup tool. */
export function looksLikeWebOrWorker({ annotations, task }: ServiceSpec): boolean {
  const name = annotations.name.toLowerCase().replace(`${annotations.labels[STACK_LABEL]?.toLowerCase()}_`, '');
  const line = [...task.container.command, ...task.container.args].join(' ');
  return (APPLICATION_NAME.test(name) || APPLICATION_COMMAND.test(line)) && !BACKUP_TOOL.test(`${name} ${line}`);
}

/** `imageArgs` is the command that the service has from its image. */
export function startsOwnProgram(run: Program, own: Program, imageArgs: Words): boolean {
  const given = [...run.command, ...run.args].filter((word) => word !== '');
  if (given.some((word) => word === '--help' || word === '--version')) return false;
  const hasOwnEntrypoint = run.command.join(' ') === own.command.join(' ');
  // Entrypoints pass leading options on to their server.
  if (hasOwnEntrypoint && (run.args[0] ?? '-').startsWith('-') && !/sh$/.test(own.command[0] ?? '')) return true;
  const usesImage = own.command.length + own.args.length === 0;
  const ownLine = lineOf(usesImage ? imageArgs : [...own.command, ...own.args]);
  if (lineOf(given) === ownLine) return !(usesImage && INTERPRETER.test(ownLine));
  const steps = given
    .join(' ')
    .split(/[;&|\n]/)
    .map((step) => lineOf([step]));
  // A word after the service's command may be a subcommand, but an option is not.
  const isOwn = (step: string): boolean => step === ownLine || step.startsWith(`${ownLine} -`);
  const isTelling = ownLine !== '' && !INTERPRETER.test(ownLine);
  return steps.some((step) => SERVER.test(step.split(' ', 1)[0] ?? '') || (isTelling && isOwn(step)));
}

function baseNameOf(image: string): string {
  return image.replace(/^.*\/|(-server)?([:@][^/]*)?$/g, '');
}

/** Without wrappers, and without the program's directory. */
function lineOf(words: Words): string {
  return words
    .join(' ')
    .trim()
    .replace(WRAPPER, '')
    .replace(/^\S*\//, '');
}
