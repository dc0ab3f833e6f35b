/**
 * What a session leaves behind in its process. The text of its statements only tells when it is worth asking;
 * PostgreSQL gives the answer.
 */

const MAY_BIND =
  /\b(?:listen|temp|temporary|pg_temp)\b|(?:^|[;/\n])\s*prepare\b|_advisory_lock(?:_shared)?\s*\(|\bwith\s+hold\b/i
const MAY_SET = /set_config|(?:^|[;/\n'$]|\b(?:begin|then|else))\s*(?:set|reset|discard|deallocate)\s+(?!local\b)/i
/** PostgreSQL lists no settings whose names have a dot. */
const CUSTOM_SETTING = /(?:set_config\s*\(\s*'|\bset\s+(?:session\s+)?)"?(\w+(?:"?\."?\w+)+)/gi

/** Whether this SQL may leave what exists only in its process: a lock, a listener, a table, a cursor. */
export const mayBind = (sql: string): boolean => MAY_BIND.test(sql)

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

/** Settings that the session has made. Roles come last: they may lack the right to make the others. */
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

/** What a session has begun with is its default: RESET and DISCARD return to it. */
export const defaultStatement = (setting: Setting): string => {
  const name = literal(setting[0])
  return `${setStatement(setting)} where coalesce(
    (select source <> 'session' from pg_catalog.pg_settings where lower(name) = lower(${name})),
    ${name} = 'session_authorization' and current_user = session_user
      or coalesce(pg_catalog.current_setting(${name}, true), '') = '')`
}

/**
 * `-c name=value` or `--name=value`, as on the command line of the server. A backslash stands before a space in a
 * value.
 */
const OPTION = /(?:^|\s)(?:-c\s*|--)([\w.-]+)=((?:\\.|[^\s\\])*)/g

/** What the `options` of a connection ask for. */
export const settingsOfOptions = (options: string): Setting[] =>
  [...options.matchAll(OPTION)].map(([, name = '', value = '']) => [
    name.replaceAll('-', '_'),
    value.replace(/\\(.)/g, '$1'),
  ])
