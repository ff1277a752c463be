export { checkRedis, RedisArchive, type RedisArchiveOptions } from './redis-archive.ts';
