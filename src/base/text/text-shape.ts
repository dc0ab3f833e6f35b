/** Tells whether two messages say the same about different records. */

/** An object in JSON, such as the value of a record: `{"id":94,"key":null}`. Objects may nest once. */
const JSON_OBJECT = /\{\s*"(?:[^{}]|\{[^{}]*\})*\}/g

const replaced = (text: string, by: string): string =>
  text
    .replace(JSON_OBJECT, by)
    .replace(/\b[0-9a-f]{8,}(?:-[0-9a-f]{4,})*\b/gi, by)
    .replace(/\d+/g, by)

const hasLetter = (word: string): boolean => /\p{L}/u.test(word)

function withoutObjects(text: string): string {
  const shorter = text.replace(JSON_OBJECT, '*')
  return shorter === text ? text : withoutObjects(shorter)
}

/** A sentence with `*` for its records, ids and numbers. A list of numbers keeps one, so its length does not count. */
export const withStars = (text: string): string =>
  replaced(withoutObjects(text), '*')
    .trim()
    .split(/\s+/)
    .filter(
      (word, index, words) => hasLetter(word) || (index === 0 ? words.some(hasLetter) : hasLetter(words[index - 1]!)),
    )
    .join(' ')

/** A sentence without the parts that differ between runs: records, ids, numbers, and repeated words around them. */
export function shapeOf(text: string): string {
  const words = replaced(text, '').split(/\s+/)
  return words.filter((word, index) => hasLetter(word) && word !== words[index - 1]).join(' ')
}
