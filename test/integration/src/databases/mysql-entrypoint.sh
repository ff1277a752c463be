#!/bin/bash
# Behaves like the entrypoints of the official MariaDB and MySQL images, as far as backups can tell.
set -eo pipefail
shopt -s nullglob

data=/var/lib/mysql
if hash mariadbd 2>/dev/null; then server=mariadbd client=mariadb; else server=mysqld client=mysql; fi
[[ $1 != -* ]] || set -- "$server" "$@"
[ "$1" = "$server" ] || exec "$@"

# Root reads the files, so that the user "mysql" need not be able to.
for name in {MYSQL,MARIADB}_{ROOT_HOST,ROOT_PASSWORD,DATABASE,USER,PASSWORD}; do
  file=${name}_FILE
  if [ -n "${!file}" ]; then
    [ -z "${!name}" ] || { echo "Set only one of $name and $file." >&2; exit 1; }
    export "$name=$(<"${!file}")"
    unset "$file"
  fi
  [[ $server = mysqld || -z ${!name} ]] || export "MYSQL_${name#*_}=${!name}"
done

if [ "$EUID" = 0 ]; then
  chown -R mysql "$data"
  exec gosu mysql "$0" "$@"
fi
# The official images have these in configuration files.
set -- "$server" --datadir="$data" --skip-name-resolve "${@:2}"
[ ! -d "$data/mysql" ] || exec "$@"
socket=$("$@" --verbose --help 2>/dev/null | awk '/^socket / { print $2 }')

random() { head -c 18 /dev/urandom | base64; }
[ -z "$MYSQL_RANDOM_ROOT_PASSWORD$MARIADB_RANDOM_ROOT_PASSWORD" ] || MYSQL_ROOT_PASSWORD=$(random)
if [ -z "$MYSQL_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD" ]; then
  echo 'A new database needs a password for root.' >&2
  exit 1
fi

if [ "$server" = mariadbd ]; then
  mariadb-install-db --rpm --cross-bootstrap --skip-test-db --auth-root-authentication-method=normal "${@:2}"
else
  "$@" --initialize-insecure
fi
"$@" --skip-networking &
temporary=$!
sql() { "$client" --user=root --socket="$socket" "$@"; }
until sql -e 'do 0' 2>/dev/null; do
  kill -0 "$temporary"
  sleep 0.2
done

# Only MariaDB's image escapes passwords.
text() { if [ "$server" = mariadbd ]; then sed "s/[\\']/\\\\&/g" <<<"$1"; else echo "$1"; fi; }
{
  echo "set sql_log_bin = 0; alter user root@localhost identified by '$(text "$MYSQL_ROOT_PASSWORD")';"
  if [ "$server" = mariadbd ]; then
    echo "drop user if exists root@'127.0.0.1', root@'::1', root@'$HOSTNAME';"
    password=$(random)
    (umask 077; printf '[mariadb-client]\nuser=healthcheck\npassword=%s\n' "$password" >"$data/.my-healthcheck.cnf")
    for host in localhost 127.0.0.1 ::1; do echo "create user healthcheck@'$host' identified by '$password';"; done
  fi
  if [ "$MYSQL_ROOT_HOST" != localhost ]; then
    root="root@'${MYSQL_ROOT_HOST:-%}'"
    echo "create user $root identified by '$(text "$MYSQL_ROOT_PASSWORD")';"
    echo "grant all on *.* to $root with grant option;"
    [ "$server" = mysqld ] || echo "grant proxy on ''@'%' to $root with grant option;"
  fi
  [ -z "$MYSQL_DATABASE" ] || echo "create database \`$MYSQL_DATABASE\`;"
  if [[ $MYSQL_USER && $MYSQL_PASSWORD ]]; then
    echo "create user '$MYSQL_USER' identified by '$(text "$MYSQL_PASSWORD")';"
    [ -z "$MYSQL_DATABASE" ] || echo "grant all on \`${MYSQL_DATABASE//_/\\_}\`.* to '$MYSQL_USER';"
  fi
} | sql --binary-mode

for script in /docker-entrypoint-initdb.d/*; do
  # shellcheck disable=SC1090
  case $script in
    *.sh) if [ -x "$script" ]; then "$script"; else . "$script"; fi ;;
    *.sql) MYSQL_PWD=$MYSQL_ROOT_PASSWORD sql ${MYSQL_DATABASE:+"--database=$MYSQL_DATABASE"} <"$script" ;;
  esac
done

kill "$temporary"
wait "$temporary"
exec "$@"
