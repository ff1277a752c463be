import { bash, FINGERPRINT, type Recipe } from './recipe.ts';

/** postmaster.pid has the server's process in line 1, and its port, socket directory and address in lines 4 to 6. */
const FIND_SERVER = `
fail() { echo "$*" >&2; exit 2; }
[[ -v PGDATA ]] && hash psql pg_dumpall pg_isready 2>/dev/null ||
  fail 'The image lacks PGDATA or the programs of PostgreSQL. Use the official image, or your own dump and restore.'
setting() { local file=$1_FILE; if [ -n "\${!file:-}" ]; then cat "\${!file}"; else printf %s "\${!1:-$2}"; fi; }
PGUSER=$(setting POSTGRES_USER postgres) && PGPASSWORD=$(setting POSTGRES_PASSWORD "\${PGPASSWORD:-}") ||
  fail 'Let the user of the container read that file.'
mapfile -t server <"$PGDATA/postmaster.pid"
unset PGHOSTADDR PGSERVICE
export PGUSER PGPASSWORD PGPORT=\${server[3]:-} PGHOST=\${server[4]:-127.0.0.1} PGDATABASE=template1`;

/** The options override the settings of roles and databases. The socket refuses root under peer authentication. */
const CONNECT = `${FIND_SERVER}${FINGERPRINT}
export PGOPTIONS='-c role=none -c statement_timeout=0 -c lock_timeout=0 -c default_transaction_read_only=off
  -c synchronous_commit=off -c client_min_messages=error'
sql() { psql -XAtqw -v ON_ERROR_STOP=1 "$@"; }
refusal=$(sql -c '' 2>&1) || { PGHOST=127.0.0.1; sql -c '' 2>/dev/null; } || fail "$refusal"`;

/** Removes what init scripts have created. A dump expects the databases "postgres" and "template1". */
const EMPTY_CLUSTER = String.raw`
select pg_terminate_backend(pid) from pg_stat_activity where datname is not null and pid <> pg_backend_pid();
select format('alter database %I is_template false', datname), format('drop database %I', datname)
  from pg_database where datname not in ('template0', 'template1') \gexec
create database postgres template template0;
\connect postgres
alter database template1 is_template false;
drop database template1;
create database template1 template template0 is_template true;
select format('drop tablespace %I', spcname) from pg_tablespace where spcname !~ '^pg_' \gexec
select format('drop owned by %1$s; drop role %1$s', string_agg(quote_ident(rolname), ', '))
  from pg_roles where rolname !~ '^pg_' and rolname <> current_user having count(*) > 0 \gexec
alter role current_user reset all;
select format('comment on role %I is null', current_user) \gexec`;

/**
 * Edits only the roles, which precede all rows. POSTGRES_USER exists already, and gets the dump's password only if its
 * variables are unchanged. From version 16, a grantor needs the ADMIN option, which another superuser may lack.
 * Descriptor 3 gets a copy of the input.
 */
const EDIT_ROLES = String.raw`
quoted=$(sql -c 'select quote_ident(current_user)')
skipped='DROP|CREATE'
[ "$login" = "$(fingerprint "$(cut -d: -f1 <<<"$login")" "$PGUSER" "$PGPASSWORD")" ] || skipped+='|ALTER'
edit_roles() {
  while IFS= read -r line; do
    printf '%s\n' "$line" >&3
    case $line in
      'GRANT '*' GRANTED BY '*) printf 'DO $g$ BEGIN %s EXCEPTION WHEN insufficient_privilege THEN %s; END $g$;\n' \
        "$line" "$(sed 's/ GRANTED BY .*//' <<<"$line")" ;;
      '\connect '*) printf '%s\n' "$line"; exec tee /dev/fd/3 ;;
      *) [[ $line =~ ^($skipped)' ROLE '('IF EXISTS ')?("$quoted"|"$PGUSER")(';'|' WITH ') ]] ||
        printf '%s\n' "$line" ;;
    esac
  done
}`;

/** Trusts local logins, because the load may change its own password. The service's copy has no network. */
const TRUST_LOADER = `
cd "$PGDATA"
rules=$(<pg_hba.conf)
printf '%s trust\\n' 'local all all' 'host all all 127.0.0.1/32' >pg_hba.conf
sql -c 'select pg_reload_conf()' >/dev/null`;

/**
 * Restores the configuration files, which take effect at the next start. Another version's postgresql.conf is left out,
 * because it may have settings that no longer exist.
 */
const RESTORE_FILES = `
echo "$rules" >pg_hba.conf
own=$(<postgresql.conf)
[ -z "$files" ] || base64 -d <<<"$files" | tar -xf -
[ "$major" = "$(<PG_VERSION)" ] || echo "$own" >postgresql.conf`;

export const POSTGRES: Recipe = {
  // The temporary server has no address, and is never process 1.
  ready: bash(`${FIND_SERVER}
[[ \${server[5]:-} || \${server[0]:-} = 1 ]] && pg_isready -q || exit 1`),
  // Without --clean, the dump lacks the encoding, owner and settings of the databases "postgres" and "template1". Its
  // fourth line becomes a comment with the major version, the login's fingerprint and the configuration files.
  dump: bash(`${CONNECT}
closed=$(sql -c 'select datname from pg_database where not datallowconn and not datistemplate')
[ -z "$closed" ] || fail "The dump would lack the database $closed. Allow connections to it, or use the method pause."
cd "$PGDATA"; shopt -s nullglob
files=$(tar -cf - *.conf *.crt *.key *.pem conf.[d] | base64 | tr -d '\\n')
login=$(fingerprint $RANDOM$RANDOM "$PGUSER" "$PGPASSWORD")
pg_dumpall --no-password --clean --if-exists | {
  for _ in 1 2 3; do read -r line && echo "$line"; done
  echo "-- $(<PG_VERSION) $login $files"
  cat
}`),
  // The cluster is emptied before the first line is read, while restic is still opening its repository.
  restore: bash(`${CONNECT}${TRUST_LOADER}
sql >/dev/null <<'SQL'${EMPTY_CLUSTER}
SQL
{ read -r && read -r title && read -r && read -r _ major login files; } &&
  [ "$title" = '-- PostgreSQL database cluster dump' ] ||
  fail 'The backup is not from pg_dumpall. Restore it with the x-backup that made it.'${EDIT_ROLES}
end=$({ edit_roles | sql -d postgres >/dev/null; } 3>&1 | tail -c 64)
[[ $end = *$'--\\n-- PostgreSQL database cluster dump complete\\n--' ]] ||
  fail 'The dump is cut off.'${RESTORE_FILES}`),
  check: bash(`${CONNECT}
sql -0c 'select datname from pg_database where datallowconn and datconnlimit <> -2' | while IFS= read -rd '' name; do
  PGDATABASE=$name sql >/dev/null <<<"select format('select from only %s limit 1', oid::regclass)
    from pg_class where relkind = 'r' and relpersistence <> 't' \\gexec"
done`),
  dataFile: 'PG_VERSION',
};
