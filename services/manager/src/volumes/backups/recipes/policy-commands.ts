import type { VolumeBackupPolicy } from '@skep/contracts';
import { type BackupDatabase, isBackupDatabase } from '@skep/objects';
import { MARIADB, MYSQL } from './mysql.ts';
import { POSTGRES } from './postgres.ts';
import type { Recipe } from './recipe.ts';

const RECIPES: Readonly<Record<BackupDatabase, Recipe>> = { postgres: POSTGRES, mariadb: MARIADB, mysql: MYSQL };

type Command = readonly string[];

export interface PolicyCommands {
  readonly recipe: Recipe | undefined;
  /** The dump command. It is empty if there is none, and so is `restore`. */
  readonly dump: Command;
  readonly restore: Command;
  readonly checks: readonly Command[];
}

/** A policy stores only its recipe's name, so it gets the commands of the release that runs it. */
export function commandsOf(policy: VolumeBackupPolicy | undefined): PolicyCommands {
  const { database, dumpCommand = [], restoreCommand = [], verification } = policy ?? {};
  const recipe = isBackupDatabase(database) ? RECIPES[database] : undefined;
  const checks = [recipe?.check ?? [], verification?.checkCommand ?? []].filter(({ length }) => length > 0);
  return { recipe, dump: recipe?.dump ?? dumpCommand, restore: recipe?.restore ?? restoreCommand, checks };
}
