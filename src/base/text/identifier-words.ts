/** Splits identifiers into words, so that names can be matched across the naming styles of languages. */

/** `orderId`, `order_id` and `ORDER-ID` give `order` and `id`. */
export const wordsIn = (name: string): readonly string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? []).map(word => word.toLowerCase())

export const isSameName = (a: string, b: string): boolean => wordsIn(a).join('') === wordsIn(b).join('')
