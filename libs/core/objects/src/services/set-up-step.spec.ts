import { expect, it } from 'vitest';
import { looksLikeSetUpStep } from './set-up-step.ts';
import { STACK_LABEL } from './stack.ts';

it.each([
  ['migrate', '', true],
  ['db-init', '', true],
  ['initdb', '', true],
  ['release', 'python manage.py migrate --noinput', true],
  ['release', 'sh -c rails db:prepare && rails db:seed; echo done\n', true],
  ['schema', 'npx prisma migrate deploy', true],
  ['schema', 'alembic upgrade head', true],
  ['api-migrate', '', true],
  ['migrate-api', '', true],
  ['createbuckets', '', true],
  ['seed', '', true],
  ['api', 'pnpm db:migrate:deploy', true],
  ['schema', 'sh -c ./manage.py migrate 2>&1 | tee log', true],
  ['schema', 'sh -c migrate up || exit 1', true],
  ['schema', 'node dist/migrate.js', true],
  ['schema', 'alembic -c a.ini upgrade head', true],
  ['schema', 'dotnet ef database update', true],
  ['celery', 'celery worker -Q migrate', false],
  ['migration-service', '', false],
  ['create-order-worker', '', false],
  ['torrent-seeder', '', false],
  ['app', './migrate.sh gunicorn app', false],
  ['db', '', false],
  ['cassandra-seed', '', false],
  ['migration-worker', '', false],
  ['app', 'sh -c ./manage.py migrate && exec gunicorn app', false],
  ['app', 'serve --migrate', false],
  ['app', 'sh -c echo migrate first; serve', false],
])('takes %s with the command %j for a set-up step: %s', (key, line, expected) => {
  const annotations = { name: `setup_${key}`, labels: { [STACK_LABEL]: 'setup' } };
  const task = { container: { command: [], args: line.split(' ') } };
  expect(looksLikeSetUpStep({ annotations, task })).toBe(expected);
});
