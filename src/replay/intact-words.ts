/** Searches any text for seeds and tokens. Their checksums show where they end, even if they are broken into lines. */
import { isExperimentToken, isIntactName, isLibraryToken, isPortableSeed, isToken } from '../base/names/token-form.ts'

/**
 * A word, and the space before the next word if nothing else is between them. A shell continues a line with `\`, and a
 * quotation with `>`.
 */
const WORD = /([rc]\d-[\w-]{16,}|\w+)([\s\\>]+(?=\w))?/g
/** Markdown's emphasis, whose underscores would count as part of the word. */
const EMPHASIS = /(?<![\w-])(_{1,3})([\da-z][\w-]*?)\1(?![\w-])/g
/** A token or a portable seed may begin like this. */
const BEGINNING = /^(?:t[5-7][\da-zA-Z]*|[\da-z]{1,40}(?:_(?:s(?:\d[\da-zA-Z]*)?)?)?)$/

/** Tokens of real processes have no checksum. */
const isIntact = (word: string): boolean => isExperimentToken(word) || isLibraryToken(word) || isIntactName(word)

/**
 * Returns the distinct seeds and tokens of a text, or none if it has no intact one. Damaged ones beside an intact one
 * are included, so that they are refused instead of being skipped.
 */
export function intactWords(text: string): string[] {
  const words = [...text.replace(EMPHASIS, '$2').matchAll(WORD)].map(([, word, space]) => ({
    word: word!,
    continues: space !== undefined,
  }))
  const found = new Set<string>()
  for (let first = 0; first < words.length; first++) {
    let last = first
    let joined = words[first]!.word
    while (!isIntact(joined) && BEGINNING.test(joined) && words[last]!.continues) joined += words[++last]!.word
    if (isIntact(joined)) {
      found.add(joined)
      first = last
    } else if (isToken(words[first]!.word) || isPortableSeed(words[first]!.word)) found.add(words[first]!.word)
  }
  return [...found].some(isIntact) ? [...found] : []
}
