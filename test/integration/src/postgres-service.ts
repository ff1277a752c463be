import path from 'node:path';
import { condaForgeProgram } from '@skep/testing';

// Debian's package would start a server on this machine.
export const POSTGRES = await condaForgeProgram('postgres', 'postgresql', { ignoresPath: true });
export const PREFIX = path.resolve(POSTGRES ?? '/', '../..');

/** The mounts that give a container of the test image the machine's PostgreSQL programs. */
export const PROGRAM_MOUNTS = `"${PREFIX}:${PREFIX}:ro", "/lib:/lib:ro", "/lib64:/lib64:ro"`;

/**
 * The service "db" of a Compose file, with its data in the volume "pgdata". Like the usual image, it initialises an
 * empty data directory without a word.
 */
export const DB_SERVICE = `
  db:
    image: skep/web:1
    command:
      - sh
      - -ec
      - |
        echo postgres:x:999:999::/tmp:/bin/sh >> /etc/passwd
        chown 999:999 /data; chmod 700 /data
        if [ ! -s /data/PG_VERSION ]; then
          su postgres -c '${PREFIX}/bin/initdb --no-locale --auth trust /data'
          echo 'host all all all trust' >> /data/pg_hba.conf
        fi
        rm -f /data/postmaster.pid
        exec su postgres -c 'exec ${PREFIX}/bin/postgres -D /data -h 0.0.0.0'
    stop_signal: SIGINT
    ports: ["5432:5432"]
    healthcheck:
      test: [CMD, ${PREFIX}/bin/pg_isready, -U, postgres]
      interval: 1s
      start_period: 2m
    volumes: ["pgdata:/data", ${PROGRAM_MOUNTS}]
    deploy:
      restart_policy: { delay: 200ms }
      update_config: { monitor: 1s }`;
