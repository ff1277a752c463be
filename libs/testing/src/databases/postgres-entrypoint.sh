#!/bin/bash
# Behaves like the entrypoint of the official PostgreSQL image, as far as backups can tell.
set -eo pipefail
shopt -s nullglob

[[ $1 != -* ]] || set -- postgres "$@"
[ "$1" = postgres ] || exec "$@"

# Root reads the files, so that the user "postgres" need not be able to.
for name in POSTGRES_{USER,PASSWORD,DB,INITDB_ARGS}; do
  file=${name}_FILE
  [ -n "${!file}" ] || continue
  [ -z "${!name}" ] || { echo "Set only one of $name and $file." >&2; exit 1; }
  export "$name=$(<"${!file}")"
  unset "$file"
done
export POSTGRES_USER=${POSTGRES_USER:-postgres}
export POSTGRES_DB=${POSTGRES_DB:-$POSTGRES_USER}

mkdir -p "$PGDATA"
chmod 700 "$PGDATA" || true
if [ "$EUID" = 0 ]; then
  chown -R postgres "$PGDATA"
  exec gosu postgres "$0" "$@"
fi
[ ! -s "$PGDATA/PG_VERSION" ] || exec "$@"

if [ -z "$POSTGRES_PASSWORD" ] && [ "$POSTGRES_HOST_AUTH_METHOD" != trust ]; then
  echo 'A new database needs POSTGRES_PASSWORD.' >&2
  exit 1
fi
eval "flags=($POSTGRES_INITDB_ARGS)"
# Without syncing, which would only slow the tests down.
initdb --no-sync --username "$POSTGRES_USER" --pwfile <(printf '%s\n' "$POSTGRES_PASSWORD") "${flags[@]}"
echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
method=${POSTGRES_HOST_AUTH_METHOD:-$(postgres -C password_encryption "${@:2}")}
echo "host all all all $method" >>"$PGDATA/pg_hba.conf"

# The temporary server has a socket only, and ignores a port on the command line.
pg_ctl start --wait --options "$(printf '%q ' "${@:2}" -c listen_addresses= -p "${PGPORT:-5432}")"
(
  export PGPASSWORD=${PGPASSWORD:-$POSTGRES_PASSWORD}
  sql() { PGHOST='' PGHOSTADDR='' psql -Xw -v ON_ERROR_STOP=1 --username "$POSTGRES_USER" "$@"; }
  [ "$POSTGRES_DB" = postgres ] || sql --dbname postgres -v name="$POSTGRES_DB" <<<'create database :"name"'
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in
      *.sql) sql --dbname "$POSTGRES_DB" --file "$script" ;;
      *.sh) if [ -x "$script" ]; then "$script"; else source "$script"; fi ;;
    esac
  done
)
pg_ctl stop --wait --mode fast
exec "$@"
