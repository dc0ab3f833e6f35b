/** Tells by its look whether a part of a URL may be a token, as the last segment of a webhook's address is. */
import { RECORD_ID } from '../names/record-ids.ts'
import { looksGenerated } from './credentials.ts'
import { generatedPartsOf, isWord } from './generated-parts.ts'
import { isRandom, SHORT_NAME } from './secret-forms.ts'

/** The name of a method, such as `createShippingConfirmation`. */
const CAMEL_CASE = /^[A-Z]?[a-z]+(?:[A-Z][a-z]+)+$/

const isName = (run: string): boolean => SHORT_NAME.test(run) || CAMEL_CASE.test(run) || /^\d+$/.test(run)

export const runsIn = (text: string): readonly string[] => text.split(/[^a-z\d]/i)

/** Few names look like this, so the test also suits other texts than URLs. The digests of rows depend on it. */
export const isGeneratedToken = (text: string): boolean =>
  generatedPartsOf('', text).length > 0 || runsIn(text).some(run => looksGenerated(run) && !isName(run))

/** A name may have this many characters that are in no word, as `v1.2.3` and `user-42` do. */
const MAX_BESIDE_WORDS = 5
const MAX_WORD_LENGTH = 15
/** A date or time, the id of a record, its place in the name of a sink, and a named mask. */
const KNOWN_PARTS = new RegExp(
  String.raw`\d{4}-\d\d-\d\d(?:T[\d:.]{2,15}Z?)?|${RECORD_ID.source}|\{id\}|\[[\w.~:{}-]+\]`,
  'g',
)
/** How the recording of a real process has a token. */
const FINGERPRINT = /\[masked:/

/** The words of a name such as `SHIPPED`, `sendSMS` or `GetUserByID`. */
const WORD_IN_NAME = /[A-Z]{2,}(?![a-z])|[A-Z]?[a-z]+/g
const ACRONYM = /^[A-Z]{2,4}$/

const isPlainWord = (text: string): boolean =>
  text.length <= MAX_WORD_LENGTH && (isWord(text) || (text.length === 2 && /[aeiouy]/i.test(text)))

function isWords(run: string): boolean {
  const letters = SHORT_NAME.test(run) ? run.replace(/^v\d|\d$/g, '') : run
  const parts = letters.match(WORD_IN_NAME) ?? []
  const others = parts.filter(part => !isPlainWord(part.toLowerCase()))
  const isAcronym = others.length === 1 && parts.length > 1 && ACRONYM.test(others[0]!)
  return letters !== '' && parts.join('') === letters && (others.length === 0 || isAcronym)
}

const readsAsWords = (part: string): boolean =>
  runsIn(part.replace(KNOWN_PARTS, ' ')).reduce((sum, run) => sum + (isWords(run) ? 0 : run.length), 0) <=
  MAX_BESIDE_WORDS

/** What stands between the words of a text, such as `4711-0815` in `user-4711-0815.json`. */
export const besideWords = (text: string): readonly string[] =>
  text.replace(/[a-z\d]+/gi, run => (isWords(run) ? ' ' : run)).match(/[a-z\d](?:\S*[a-z\d])?/gi) ?? []

/** Ids look the same. Only a run can show that a value is one. */
export const mayBeToken = (part: string): boolean =>
  isGeneratedToken(part) || FINGERPRINT.test(part) || (isRandom(part) && !readsAsWords(part))

/** Writes `*` for each segment of a path that may be a token. For names that are stored, or pasted into a definition. */
export const withoutTokens = (name: string): string =>
  name.replace(/(?<=(?<!:\/)\/)[^\s/]+/g, segment => (mayBeToken(segment) ? '*' : segment))
