// Many Compose files say that a service is a migration only in its name or its command.
import type { ServiceSpec } from '@skep/contracts';
import { stackOfSpec } from './stack.ts';

/** Without "seed" and "bootstrap", which also name the first server of a database cluster. */
const STEP_WORD = /^(db)?(migrat(e|or|ions?)|init|setup|seeder|upgrade|flyway|liquibase|alembic)(db)?$/;
const SERVER_WORD = /^(workers?|consumer|queue|scheduler|cron|beat|daemon|agent|watcher|bot|server|api|web|ui|node)$/;
/** Compared with a command's arguments, which are joined by spaces. */
const MIGRATION_COMMANDS = [
  /(^|[ /:.])(migrate([.:]\w+)?|migrations?:(run|up)|db:(prepare|setup))( |$)/,
  /(^|[ /])((alembic|db) upgrade|flyway|liquibase|dbmate)( |$)/,
];
const SET_UP_COMMAND = /(^|[ /:])(echo|touch|seed(\.\w+)?|collectstatic|loaddata|createsuperuser)( |$)/;

/** Whether the service's name or command is that of a step that ends, such as `db-init` or `manage.py migrate`. */
export function looksLikeSetUpStep(spec: ServiceSpec): boolean {
  const { name } = spec.annotations;
  const prefix = `${stackOfSpec(spec) ?? ''}_`;
  const words = (name.startsWith(prefix) ? name.slice(prefix.length) : name).toLowerCase().split(/[^a-z]+/);
  if (words.some((word) => SERVER_WORD.test(word))) return false;
  if (words.some((word) => STEP_WORD.test(word))) return true;
  const { command, args } = spec.task.container;
  const steps = [...command, ...args]
    .join(' ')
    .split(/[;&|\n]/)
    .filter((step) => step.trim() !== '');
  // A script that goes on with anything else may start a server.
  const last = steps.findLast((step) => !SET_UP_COMMAND.test(step)) ?? '';
  return MIGRATION_COMMANDS.some((pattern) => pattern.test(last));
}
