/** What the name of a file in a user's folder says about it. */

/** Editors and macOS leave such files beside the real ones, as `._001-bills.sql` beside `001-bills.sql`. */
export const isHidden = (name: string): boolean => name.startsWith('.')

export const isSqlFile = (path: string): boolean => /\.sql$/i.test(path)
