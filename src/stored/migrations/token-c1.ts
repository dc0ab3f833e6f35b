/** A token of format c1 lacks the conditions and calls, which c2 has before the roles. */

const FIELDS_BEFORE = 4

export const migratedFields = (token: string, fields: readonly unknown[]): readonly unknown[] =>
  token.startsWith('c1-') ? fields.toSpliced(FIELDS_BEFORE, 0, {}) : fields
