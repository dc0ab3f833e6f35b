/** Tells whether two messages say the same about different records. */

/** An object in JSON, such as the value of a record: `{"id":94,"key":null}`. Objects may nest once. */
const JSON_OBJECT = /\{\s*"(?:[^{}]|\{[^{}]*\})*\}/g

/** A sentence without the parts that differ between runs: records, ids, numbers, and repeated words around them. */
export function shapeOf(text: string): string {
  const words = text
    .replace(JSON_OBJECT, '')
    .replace(/\b[0-9a-f]{8,}(?:-[0-9a-f]{4,})*\b/gi, '')
    .replace(/\d+/g, '')
    .split(/\s+/)
  return words.filter((word, index) => /\p{L}/u.test(word) && word !== words[index - 1]).join(' ')
}
