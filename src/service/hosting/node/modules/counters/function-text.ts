/**
 * Hides coverage counters from `Function.prototype.toString`, because a service may hash or evaluate the text of a
 * function, or send it to a database.
 */

/** Marks inserted code with comments. Without the space, a preceding `/` would turn them into a line comment. */
export const marked = (inserted: string): string => ` /*$trial{*/${inserted}/*}$trial*/`

/** The closing mark may be missing, because the text of an arrow function ends at its last token. */
const MARKED = / \/\*\$trial\{\*\/.*?(?:\/\*\}\$trial\*\/|$)/gs

const original = Function.prototype.toString
const { toString } = {
  toString(this: unknown): string {
    return original.call(this === toString ? original : this).replace(MARKED, '')
  },
}

/** Must be called before the service runs, since it may wrap `toString` too. `Pristine` restores the original. */
export function hideCountersInFunctions(): void {
  // oxlint-disable-next-line no-extend-native
  if (Function.prototype.toString === original) Function.prototype.toString = toString
}
