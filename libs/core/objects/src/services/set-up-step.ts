// Many Compose files say that a service is a migration only in its name or its command.
import type { ServiceSpec } from '@skep/contracts';
import { stackOfSpec } from './stack.ts';

/** For a name whose words are joined by "-". After another word, "seed" often means the first server of a cluster. */
const STEP_NAMES = [
  /(^|-)(db)?(migrat(e|or|ions?)|init|setup|upgrade|flyway|liquibase|alembic)(-?(db|database|job|runner|task))?$/,
  /^(migrate|init|setup|create)-(?!.*(worker|consumer|service|daemon)$)/,
  /^((db|data|database)-?)?seed(s|er)?(-?(db|data|database))?$|^createbuckets?$/,
];
const MIGRATION_COMMANDS = [
  // After a one-letter option, it is a value such as a queue's name. A script with arguments may be a wrapper.
  /(^|(?<! -[a-zA-Z]) |[/:.])(migrate(:[\w:]+)?( |$)|migrate\.\w+( -|$))/,
  /\b(migrations?[: ](run|up|bootstrap)|db[: ](prepare|setup|push|upgrade)|database update)( |$)/,
  /(^|[ /])(alembic.* upgrade|flyway|liquibase|dbmate)( |$)/,
];
const SHORT_COMMAND =
  /^(echo|touch|exit|true|fi|done|$)( |$)|[ /:](seed(\.\w+)?|collectstatic|loaddata|createsuperuser)( |$)/;
/** Only the end of a script counts, and a bound keeps the patterns quick. */
const SCRIPT_LENGTH_MAX = 1_000;

/** Whether the service's name or command is that of a step that ends, such as `db-init` or `manage.py migrate`. */
export function looksLikeSetUpStep(spec: ServiceSpec): boolean {
  const { name } = spec.annotations;
  const prefix = `${stackOfSpec(spec) ?? ''}_`;
  const words = (name.startsWith(prefix) ? name.slice(prefix.length) : name).toLowerCase().match(/[a-z]+/g) ?? [];
  return STEP_NAMES.some((pattern) => pattern.test(words.join('-'))) || endsWithMigration(spec);
}

/** A surer sign than a name such as `api-setup`, which a server may have too. */
export function hasMigrationName({ annotations }: ServiceSpec): boolean {
  return /(migrat(e|ions?)|flyway|liquibase|alembic)([-_]?(db|database|job|task))?$/i.test(annotations.name);
}

/** Whether the last step of the service's command is a migration. */
export function endsWithMigration(spec: ServiceSpec): boolean {
  const { command, args } = spec.task.container;
  const script = [...command, ...args].join(' ').slice(-SCRIPT_LENGTH_MAX);
  const steps = script.replace(/^\S*sh -\w*c | ?\d?>&\d/g, '').split(/;|&&?|\|\||\n/);
  // A script that goes on with anything else may start a server.
  const last = steps.map((step) => step.trim()).findLast((step) => !SHORT_COMMAND.test(step)) ?? '';
  return MIGRATION_COMMANDS.some((pattern) => pattern.test(last));
}
