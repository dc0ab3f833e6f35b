/** The line of a failure that a user copies into the options of `runTrials`. */
import { dirname, join, relative } from 'node:path'
import { field } from '../../../reports/text/cause-lines.ts'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { regressionsOption } from '../../replay/reproduce-lines.ts'

/** A longer token would fill the screen, and the test. */
const LONGEST_KEPT_TOKEN = 2_000

const ADD_TOKEN = "add the token of `replay` to the options of runTrials, as in regressions: ['TOKEN']"

interface Kept {
  readonly token?: string | null | undefined
  /** The replay command that is printed above this line. */
  readonly command?: string | undefined
  /** The path of the HTML report. */
  readonly report?: string | null | undefined
}

/** A seed is not offered, because it gives another trial once the definition has changed. */
export function keepLine({ token, command = '', report }: Kept): string[] {
  if (token && (token.length <= LONGEST_KEPT_TOKEN || !report)) {
    const option = regressionsOption(token)
    if (command.includes(option)) return []
    return field('keep', command.includes(token) ? ADD_TOKEN : option)
  }
  if (!report) return []
  const file = relative('', join(dirname(report), PLAN_FILE))
  return field('keep', `${regressionsOption(file)} /* move this file to your tests, and commit it */`)
}
