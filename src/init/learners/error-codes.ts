/**
 * Classifies the errors of PostgreSQL and MySQL by their codes, so that `trial init` can tell what a database lacks.
 */

/** PostgreSQL's SQLSTATE codes and MySQL's error numbers, under the names in their manuals. */
const CODES = {
  undefined_table: '42P01',
  undefined_column: '42703',
  undefined_object: '42704',
  undefined_function: '42883',
  invalid_schema_name: '3F000',
  invalid_column_reference: '42P10',
  duplicate_table: '42P07',
  duplicate_column: '42701',
  duplicate_object: '42710',
  ER_NO_SUCH_TABLE: '1146',
  ER_BAD_FIELD_ERROR: '1054',
  ER_SP_DOES_NOT_EXIST: '1305',
  ER_TABLE_EXISTS_ERROR: '1050',
  ER_DUP_FIELDNAME: '1060',
  ER_DUP_KEYNAME: '1061',
}

const isAmong =
  (...names: readonly (keyof typeof CODES)[]) =>
  (code: string | undefined): boolean =>
    names.some(name => CODES[name] === code)

export const isMissingTable = isAmong('undefined_table', 'ER_NO_SUCH_TABLE', 'invalid_schema_name')
export const isMissingColumn = isAmong('undefined_column', 'ER_BAD_FIELD_ERROR')
/** Matches the error that no unique index fits the columns of ON CONFLICT. */
export const isMissingIndex = isAmong('invalid_column_reference')
export const isMissingType = isAmong('undefined_object')
export const isMissingFunction = isAmong('undefined_function', 'ER_SP_DOES_NOT_EXIST')
export const existsAlready = isAmong(
  'duplicate_table',
  'duplicate_column',
  'duplicate_object',
  'ER_TABLE_EXISTS_ERROR',
  'ER_DUP_FIELDNAME',
  'ER_DUP_KEYNAME',
)
