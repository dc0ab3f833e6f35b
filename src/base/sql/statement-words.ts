/** Lists the words by which two SQL statements count as the same one, whatever their values. */
import { type Token, unquoted } from './tokens.ts'

const loweredText = (token: Token): string => unquoted(token).toLowerCase()

const isWord = (token: Token | undefined): boolean => token !== undefined && /^\p{L}|^_/u.test(loweredText(token))

/** Whether the value at this position is a keyword or a call such as `now()`, and takes no column of an inserted row. */
const isComputed = (tokens: readonly Token[], at: number): boolean =>
  isWord(tokens[at]) && tokens[at + 1]?.text !== '.' && tokens[at + 1]?.inner?.some(isWord) !== true

export const wordsIn = (tokens: readonly Token[]): readonly string[] =>
  tokens.flatMap((token, at) => {
    if (token.inner) return wordsIn(token.inner)
    if (!isWord(token)) return []
    return tokens[at + 1]?.text === '=' && isComputed(tokens, at + 2)
      ? [loweredText(token), `${loweredText(token)}=`]
      : loweredText(token)
  })
