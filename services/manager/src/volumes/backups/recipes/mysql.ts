import { bash, type Recipe } from './recipe.ts';

function recipeFor(client: string, dumper: string): Recipe {
  const run = (command: string): readonly string[] => bash(`MYSQL_PWD=$MYSQL_ROOT_PASSWORD ${command}`);
  return {
    ready: run(`${client} -h 127.0.0.1 -e 'select 1'`),
    dump: run(`${dumper} --single-transaction --all-databases`),
    restore: run(client),
    check: run(`${client} -e 'show databases'`),
    dataFile: 'ibdata1',
  };
}

export const MARIADB: Recipe = recipeFor('mariadb', 'mariadb-dump');
export const MYSQL: Recipe = recipeFor('mysql', 'mysqldump');
