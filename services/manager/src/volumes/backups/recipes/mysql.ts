import { bash, FINGERPRINT, type Recipe } from './recipe.ts';

interface Dialect {
  readonly client: string;
  /** The dump program, with the options that only this dialect has. */
  readonly dumper: string;
  /** The prefixes of the image's environment variables, by precedence. */
  readonly prefixes: readonly string[];
  /** Selects each account's `user`, `kind`, `name` in SQL and `place` in the dump, but not the server's or image's. */
  readonly accounts: string;
}

const ACCOUNT_NAME = "concat(quote(user), '@', quote(host))";
const DATABASES = `from information_schema.schemata where cast(schema_name as binary)
  not in ('mysql', 'sys', 'information_schema', 'performance_schema', '#mysql50#lost+found')`;
/** 0x60 is a backtick. */
const quoted = (column: string): string => `concat(0x60, replace(${column}, 0x60, 0x6060), 0x60)`;

/** The entrypoint's temporary server has no networking, and is never process 1. */
const connect = ({ client, dumper, prefixes }: Dialect): string => `${FINGERPRINT}
fail() { echo "$*" >&2; exit 2; }
hash ${client} ${dumper.split(' ')[0]} 2>/dev/null ||
  fail 'The image lacks ${client} or its dump tool. Correct "database" in x-backup, or use your own dump and restore.'
setting() {
  for name in ${prefixes.join(' ')}; do
    name+=_$1; file=\${name}_FILE
    [ -z "\${!name:-}" ] || { printf %s "\${!name}"; return; }
    [ -z "\${!file:-}" ] || { cat "\${!file}" || fail "Let the container's user read $file."; return; }
  done
  echo "\${2:-}"
}
root_login() { fingerprint "$1" "$MYSQL_PWD"; }
user_login() { fingerprint "$1" "$(setting USER)" "$(setting PASSWORD)$(setting PASSWORD_HASH)"; }
MYSQL_PWD=$(setting ROOT_PASSWORD); export MYSQL_PWD LC_ALL=C
login=()
for process in /proc/[0-9]*; do
  mapfile -td '' words 2>/dev/null <"$process/cmdline" && [[ \${words:-} =~ (^|/)(mysqld|mariadbd)$ ]] || continue
  [[ $process = /proc/1 || ! \${words[*]} =~ ' --'(skip-networking|help|version|initialize|bootstrap) ]] || continue
  login=(--protocol=socket --host=localhost --user=root --default-character-set=utf8mb4 --max-allowed-packet=1G)
  [[ ! \${words[*]} =~ --socket=[^\\ ]+ ]] || login+=("$BASH_REMATCH")
done
[[ -v login ]] || { echo 'The server has not started.' >&2; exit 1; }
sql() {
  ${client} "\${login[@]}" --batch --raw --skip-column-names --binary-mode --comments \\
    --init-command="set sql_mode = '', sql_log_bin = 0, autocommit = 1, foreign_key_checks = 0" "$@"
}`;

const ready = ({ prefixes: [prefix] }: Dialect): string => `
refusal=$(sql -e 'do 0' 2>&1) && exit
[[ $refusal =~ ERROR\\ (1045|1130|1698|1820|1862|3118|4151) ]] || { echo "$refusal" >&2; exit 1; }
fail "$refusal. Give the service root's present password, neither random nor hashed, in ${prefix}_ROOT_PASSWORD or" \\
  '${prefix}_ROOT_PASSWORD_FILE. Or use "method: pause" without "database".'`;

/**
 * The accounts are statements, because system tables differ between versions. They follow the tool's opening statement,
 * which the manager looks for. GRANT ALL gives root the privileges that a newer version adds.
 */
const dump = ({ dumper, accounts }: Dialect): string => `
accounts=$(sql <<<"select '/*!80017 set print_identified_with_as_hex = on */;';
  select if(kind = 'user', concat('show create user ', name, ';'),
    concat('select ', quote(concat('CREATE ROLE ', name)), ';'))
    from (${accounts}) a where kind <> 'public' order by place;
  select concat('select ', quote(concat('GRANT ALL ON *.* TO ', ${ACCOUNT_NAME})), ';')
    from mysql.user where user = 'root' and super_priv = 'Y' and grant_priv = 'Y';
  select concat('show grants for ', name, ';') from (${accounts}) a" | sql | sed 's/$/;/')
names=$(sql -e "select schema_name ${DATABASES} order by 1")
mapfile -t what <<<$'--routines\\n--events\\n--databases\\n--\\n'"$names"
logins="$(root_login $RANDOM$RANDOM) $(user_login $RANDOM$RANDOM)"
[ -n "$names" ] || what=(--no-data --no-create-info --skip-triggers mysql db)
${dumper} "\${login[@]}" --single-transaction --hex-blob --no-tablespaces "\${what[@]}" | {
  while IFS= read -r line && echo "$line" && [[ $line != *@OLD_SQL_MODE=* ]]; do :; done
  printf '%s\\n' '-- Accounts' "-- $logins" "$accounts" '-- End of accounts'
  cat
}`;

/** Takes the accounts from the input. MySQL 8.2 has split the privilege SET_USER_ID. */
const READ_ACCOUNTS = `
opening='' creations='' grants=''
for _ in {1..40}; do IFS= read -r line && [ "$line" != '-- Accounts' ] || break; opening+=$line$'\\n'; done
[ "$line" = '-- Accounts' ] || fail 'The backup is not from this recipe. Restore it with the x-backup that made it.'
read -r _ root_then user_then || fail 'The dump is cut off.'
while { IFS= read -r line || fail 'The dump is cut off.'; } && [ "$line" != '-- End of accounts' ]; do
  if [[ $line = CREATE* ]]; then creations+=$line$'\\n'; else grants+=$line$'\\n'; fi
done
[[ $(sql -e 'show privileges') != *SET_ANY_DEFINER* ]] ||
  grants=\${grants//SET_USER_ID/SET_ANY_DEFINER,ALLOW_NONEXISTENT_DEFINER}`;

/** The image's account is spared if the dump has none of its name. */
const PRESENT_PASSWORDS = `
text() { setting "$@" | sed "s/[\\\\']/\\\\\\\\&/g"; }
user=$(text USER); root_password=$(text ROOT_PASSWORD); password=$(text PASSWORD); hash=$(text PASSWORD_HASH)
passwords=''
[ "$root_then" = "$(root_login "\${root_then%:*}")" ] ||
  passwords="alter user if exists root@localhost identified by '$root_password';
    alter user if exists root@'$(text ROOT_HOST %)' identified by '$root_password';"
[[ ! $user || ! $password$hash || $user_then = "$(user_login "\${user_then%:*}")" ]] ||
  passwords+="alter user if exists '$user'@'$(text USER_HOST %)' identified by \${hash:+password} '$password$hash';"
[[ $user && $creations != *'CREATE USER '?"$user"?@* ]] && spared=$user || spared=skep_restore`;

/**
 * Grants that have outlived their database (1049), table (1146) or routine (1305) are left out. One that names a
 * dropped column (1054) may have valid parts, so it is reported, and the user can accept that. An account with a
 * password history refuses the password that it has already (3638).
 */
const GRANT = `
errors=$(load --force <<<"$grants$passwords" 2>&1 | grep -Ev '^ERROR (1049|1146|1305|3638) ' || true)
[ -z "$errors" ] || { echo "$errors" >&2; ! grep -qv '^ERROR 1054 ' <<<"$errors" || exit 1; }`;

/**
 * Root works under another name, so that the dump's root can replace it. A grant needs its table, and a view its
 * definer's grants, so all accounts may read during the load. `load` prints only error lines, because MariaDB's client
 * repeats a failed statement, with its password or rows.
 */
const restore = ({ accounts }: Dialect): string => `${READ_ACCOUNTS}${PRESENT_PASSWORDS}
load() { { sql "$@" 2>&1 >&3 | { grep -a ^ERROR || true; } >&2; } 3>&1; }
each() { sql -e "select concat($1, ' ', name, ';') from (${accounts}) a where user <> 'skep_restore' and $2" | load; }
sql -e 'set global max_allowed_packet = 1073741824, global log_bin_trust_function_creators = on;
  rename user root@localhost to skep_restore@localhost'
login+=(--user=skep_restore)
sql <<<"select 'set global event_scheduler = off;' from dual where @@event_scheduler = 'ON';
  select concat('drop database ', ${quoted('schema_name')}, ';') ${DATABASES}" | load
each "if(kind = 'public', 'revoke all, grant option from', concat('drop ', kind))" "user <> '$spared'"
load <<<"$creations"
each "'grant select, execute on *.* to'" "kind <> 'public'"
end=$({ echo "$opening"; cat; echo "select 'whole' from dual where @@sql_mode = @old_sql_mode;"; } | load)
[[ $end = *whole ]] || fail 'The dump is cut off.'
each "'revoke select, execute on *.* from'" "kind <> 'public'"${GRANT}
sql -e 'drop user skep_restore@localhost'`;

/** Leaves out views and other engines' tables, which may be broken on a server that works. */
const CHECK = `
sql <<<"select concat('show tables from ', ${quoted('schema_name')}, ';') ${DATABASES};
  select concat('select 1 from ', ${quoted('table_schema')}, '.', ${quoted('table_name')}, ' limit 1;')
    from information_schema.tables where engine = 'InnoDB' and table_schema <> 'mysql'" | sql >/dev/null`;

function recipeFor(dialect: Dialect): Recipe {
  const command = (script: string): readonly string[] => bash(connect(dialect) + script);
  return {
    ready: command(ready(dialect)),
    dump: command(dump(dialect)),
    restore: command(restore(dialect)),
    check: command(CHECK),
    dataFile: 'ibdata1',
  };
}

export const MARIADB: Recipe = recipeFor({
  client: 'mariadb',
  dumper: 'mariadb-dump --loose-dump-history',
  prefixes: ['MARIADB', 'MYSQL'],
  accounts: `select user, if(is_role = 'N', 'user', if(user = 'PUBLIC', 'public', 'role')) kind, 0 place,
    if(is_role = 'N', ${ACCOUNT_NAME}, quote(user)) name from mysql.user
    where not (user in ('mariadb.sys', 'healthcheck') and host in ('localhost', '127.0.0.1', '::1'))`,
});

export const MYSQL: Recipe = recipeFor({
  client: 'mysql',
  dumper: 'mysqldump --set-gtid-purged=OFF',
  prefixes: ['MYSQL'],
  // A role is an account, which must exist before one that has it as a default.
  accounts: `select user, 'user' kind, (user, host) in (select user, host from mysql.default_roles) place,
    ${ACCOUNT_NAME} name from mysql.user where user not in ('mysql.sys', 'mysql.session', 'mysql.infoschema')`,
});
