import { bash, type Recipe } from './recipe.ts';

export const POSTGRES: Recipe = {
  ready: bash('pg_isready -qh 127.0.0.1 || exit 1'),
  dump: bash('pg_dumpall -U "${POSTGRES_USER:-postgres}"'),
  restore: bash('psql -U "${POSTGRES_USER:-postgres}" postgres'),
  check: bash('psql -lU "${POSTGRES_USER:-postgres}"'),
  dataFile: 'PG_VERSION',
};
