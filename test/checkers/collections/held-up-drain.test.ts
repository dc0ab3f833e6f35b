/** Tests the verdict for a history without a final read, when a lost transaction marker holds up the drain. */
import { expect, it } from 'vitest'
import { bankChecker } from '../../../checkers/collections/bank-checker.ts'
import { exactlyOnceChecker } from '../../../checkers/collections/exactly-once-checker.ts'
import { judgeWith } from './recorded-history.ts'

it.each([exactlyOnceChecker(), bankChecker()])('$name is undecided unless a lost marker explains it', checker => {
  expect(judgeWith(checker, [], { drained: false }).verdict).toBe('unknown')
  expect(judgeWith(checker, [], { drained: false, isDrainHeldUp: true }).verdict).toBe('valid')
})
