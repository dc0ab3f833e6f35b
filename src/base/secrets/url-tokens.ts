/** Tells by its look whether a part of a URL may be a token, as the last segment of a webhook's address is. */
import { looksGenerated } from './credentials.ts'
import { generatedPartsOf } from './generated-parts.ts'
import { SHORT_NAME } from './secret-forms.ts'

/** The name of a method, such as `createShippingConfirmation`. */
const CAMEL_CASE = /^[A-Z]?[a-z]+(?:[A-Z][a-z]+)+$/

const isName = (run: string): boolean => SHORT_NAME.test(run) || CAMEL_CASE.test(run) || /^\d+$/.test(run)

export const runsIn = (text: string): readonly string[] => text.split(/[^a-z\d]/i)

/** Ids look the same. Only a run can show that a value is one. */
export const mayBeToken = (part: string): boolean =>
  generatedPartsOf('', part).length > 0 || runsIn(part).some(run => looksGenerated(run) && !isName(run))

/** Writes `*` for each segment of a path that may be a token. For names that are stored, or pasted into a definition. */
export const withoutTokens = (name: string): string =>
  name.replace(/(?<=(?<!:\/)\/)[^\s/]+/g, segment => (mayBeToken(segment) ? '*' : segment))
