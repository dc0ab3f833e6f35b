/** Which statements leave something behind in the session that runs them. */

/** What these leave behind exists only in the process that ran them. */
const BINDS =
  /(?:^|;)\s*(?:listen|prepare|create\s+(?:(?:local|global)\s+)?temp(?:orary)?)\b|_advisory_lock(?:_shared)?\s*\(|\binto\s+temp(?:orary)?\b|\bwith\s+hold\s+for\b/i
const TEXTS = /'(?:[^']|'')*'/g
const SETS =
  /^\s*(?:(?:set|reset)\s+(?!local\b|transaction\b|constraints\b)|select\s+(?:pg_catalog\.)?set_config\s*\()/i
/** A statement with its quoted parts and comments, in which a semicolon ends nothing. */
const STATEMENT = /(?:[^;'"$/-]+|'(?:[^']|'')*'|"[^"]*"|(\$\w*\$)[^]*?\1|--.*|\/\*[^]*?\*\/|[^;])+/g

/** Whether a session must keep its process after this SQL. Values in it say nothing. */
export const bindsSession = (sql: string): boolean => BINDS.test(sql.replace(TEXTS, "''"))

/** The statements in this SQL that change settings of the session. */
export const settingsIn = (sql: string): string[] =>
  /\b(?:set|reset|set_config)\b/i.test(sql) ? (sql.match(STATEMENT) ?? []).filter(one => SETS.test(one)) : []

export const setStatement = (name: string, value: string): string =>
  `select set_config('${name.replaceAll("'", "''")}', '${value.replaceAll("'", "''")}', false)`

/**
 * `-c name=value` or `--name=value`, as on the command line of the server. A backslash stands before a space in a
 * value.
 */
const OPTION = /(?:^|\s)(?:-c\s*|--)([\w.-]+)=((?:\\.|[^\s\\])*)/g

/** Statements that do what the `options` of a connection ask for. */
export const settingsOfOptions = (options: string): string[] =>
  [...options.matchAll(OPTION)].map(([, name = '', value = '']) =>
    setStatement(name.replaceAll('-', '_'), value.replace(/\\(.)/g, '$1')),
  )
