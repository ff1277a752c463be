export { buildDatabaseImage, type DatabaseImageOptions } from './database-image.ts';
export { buildPostgresImage, postgresProgram } from './postgres-image.ts';
