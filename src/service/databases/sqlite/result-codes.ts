/** Defines SQLite's result codes, their names, and the error class that carries a code. */

export const OK = 0
export const ERROR = 1
export const BUSY = 5
export const IOERR = 10
export const FULL = 13
export const CANTOPEN = 14
export const MISUSE = 21
export const ROW = 100
export const DONE = 101

/** Indexed by primary code, each entry has the name, the default message, and the names of the extended codes. */
const CODES: readonly (readonly [string, string, string?])[] = [
  ['OK', 'not an error'],
  ['ERROR', 'SQL logic error', 'MISSING_COLLSEQ RETRY SNAPSHOT'],
  ['INTERNAL', 'unknown error'],
  ['PERM', 'access permission denied'],
  ['ABORT', 'query aborted', '- ROLLBACK'],
  ['BUSY', 'database is locked', 'RECOVERY SNAPSHOT TIMEOUT'],
  ['LOCKED', 'database table is locked', 'SHAREDCACHE VTAB'],
  ['NOMEM', 'out of memory'],
  ['READONLY', 'attempt to write a readonly database', 'RECOVERY CANTLOCK ROLLBACK DBMOVED CANTINIT DIRECTORY'],
  ['INTERRUPT', 'interrupted'],
  [
    'IOERR',
    'disk I/O error',
    'READ SHORT_READ WRITE FSYNC DIR_FSYNC TRUNCATE FSTAT UNLOCK RDLOCK DELETE - NOMEM ACCESS',
  ],
  ['CORRUPT', 'database disk image is malformed', 'VTAB SEQUENCE INDEX'],
  ['NOTFOUND', 'unknown operation'],
  ['FULL', 'database or disk is full'],
  ['CANTOPEN', 'unable to open database file', 'NOTEMPDIR ISDIR FULLPATH CONVPATH'],
  ['PROTOCOL', 'locking protocol'],
  ['EMPTY', 'unknown error'],
  ['SCHEMA', 'database schema has changed'],
  ['TOOBIG', 'string or blob too big'],
  [
    'CONSTRAINT',
    'constraint failed',
    'CHECK COMMITHOOK FOREIGNKEY FUNCTION NOTNULL PRIMARYKEY TRIGGER UNIQUE VTAB ROWID PINNED DATATYPE',
  ],
  ['MISMATCH', 'datatype mismatch'],
  ['MISUSE', 'bad parameter or other API misuse'],
  ['NOLFS', 'unknown error'],
  ['AUTH', 'authorization denied'],
  ['FORMAT', 'unknown error'],
  ['RANGE', 'column index out of range'],
  ['NOTADB', 'file is not a database'],
]

/** The primary codes by their names without `SQLITE_`. */
export const PRIMARY_CODES = Object.fromEntries(CODES.map(([name], code) => [name, code]))

export const primaryOf = (code: number): number => code & 0xff

export const sentenceOf = (code: number): string => CODES[primaryOf(code)]?.[1] ?? 'unknown error'

/** Returns a name such as `SQLITE_CONSTRAINT_UNIQUE`. */
export function nameOf(code: number): string {
  const [name = 'UNKNOWN', , extended = ''] = CODES[primaryOf(code)] ?? []
  const detail = extended.split(' ')[(code >> 8) - 1]
  return detail ? `SQLITE_${name}_${detail}` : `SQLITE_${name}`
}

/** An error of SQLite. Each emulated SQLite module converts it to the error class that its users expect. */
export class SqliteFailure extends Error {
  override readonly name = 'SqliteFailure'
  /** The extended result code. */
  readonly code: number

  constructor(code: number, message = sentenceOf(code)) {
    super(message)
    this.code = code
  }
}

/** Runs `code`, and throws what `errorOf` makes of a failure of SQLite. */
export function translating<T>(errorOf: (failure: SqliteFailure) => Error, code: () => T): T {
  try {
    return code()
  } catch (error) {
    throw error instanceof SqliteFailure ? errorOf(error) : error
  }
}
