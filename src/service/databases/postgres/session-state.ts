/**
 * Holds the patterns and queries that find a session's state in its PostgreSQL process, so that the pool can move the
 * session to another process. The patterns only tell when the state may have changed. The queries give the answer.
 */

const MAY_BIND =
  /\b(?:listen|temp|temporary|pg_temp)\b|(?:^|[;/\n])\s*prepare\b|_advisory_lock(?:_shared)?\s*\(|\bwith\s+hold\b/i
const MAY_SET = /set_config|(?:^|[;/\n'$]|\b(?:begin|then|else))\s*(?:set|reset|discard|deallocate)\s+(?!local\b)/i
/** `pg_settings` omits custom settings (names with a dot), so their names are taken from the SQL. */
const CUSTOM_SETTING = /(?:set_config\s*\(\s*'|\bset\s+(?:session\s+)?)"?(\w+(?:"?\."?\w+)+)/gi

/** Whether this SQL may tie the session to its process, by an advisory lock, LISTEN, temporary table or cursor. */
export const mayBind = (sql: string): boolean => MAY_BIND.test(sql)

/** Whether this SQL may run LISTEN; within a block or a routine, that gives no command tag. */
export const mayListen = (sql: string): boolean => /\blisten\s/i.test(sql)

/** Whether this SQL may change settings, or drop prepared statements. */
export const maySet = (sql: string): boolean => MAY_SET.test(sql)

export const customSettingsIn = (sql: string): string[] =>
  [...sql.matchAll(CUSTOM_SETTING)].map(([, name = '']) => name.replaceAll('"', ''))

export const BOUND_QUERY = `
  select exists (select from pg_catalog.pg_locks where locktype = 'advisory' and pid = pg_catalog.pg_backend_pid())
    or exists (select from pg_catalog.pg_listening_channels())
    or exists (select from pg_catalog.pg_class where relnamespace = pg_catalog.pg_my_temp_schema())
    or exists (select from pg_catalog.pg_cursors where is_holdable)
    or exists (select from pg_catalog.pg_prepared_statements where from_sql) as bound`

export const PREPARED_QUERY = 'select name from pg_catalog.pg_prepared_statements'

/** Selects the settings that a session has changed. Roles come last, as a role may not be allowed to set the rest. */
export const settingsQuery = (custom: Iterable<string>): string => `
  select name, value from (
    select name, 0 from pg_catalog.pg_settings where source = 'session' and name !~ '^transaction_(iso|read|def)'
    union all select unnest(array[${[...custom].map(literal).join()}]::text[]), 0
    union all values ('session_authorization', 1), ('role', 2)
  ) as settings (name, turn), pg_catalog.current_setting(name, true) as value
  where value is not null order by turn, name`

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`

export type Setting = readonly [name: string, value: string]

export const setStatement = ([name, value]: Setting): string =>
  `select pg_catalog.set_config(${literal(name)}, ${literal(value)}, false)`

/** Builds a statement that applies a session's initial setting again after RESET or DISCARD has removed it. */
export const defaultStatement = (setting: Setting): string => {
  const name = literal(setting[0])
  return `${setStatement(setting)} where coalesce(
    (select source <> 'session' from pg_catalog.pg_settings where lower(name) = lower(${name})),
    ${name} = 'session_authorization' and current_user = session_user
      or coalesce(pg_catalog.current_setting(${name}, true), '') = '')`
}

/** Matches `-c name=value` or `--name=value`, as on the server's command line. A backslash escapes a space. */
const OPTION = /(?:^|\s)(?:-c\s*|--)([\w.-]+)=((?:\\.|[^\s\\])*)/g

/** Parses the settings in the `options` parameter of a connection. */
export const settingsOfOptions = (options: string): Setting[] =>
  [...options.matchAll(OPTION)].map(([, name = '', value = '']) => [
    name.replaceAll('-', '_'),
    value.replace(/\\(.)/g, '$1'),
  ])
