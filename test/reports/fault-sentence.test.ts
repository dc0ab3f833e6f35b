/** Tests the sentence on the faults of a failure. */
import { expect, it } from 'vitest'
import { faultSentence } from '../../reports/fault-sentence.ts'

it('counts a power failure once, whatever it has lost', () => {
  const remaining = [
    { kind: 'fault', text: 'a power failure stops broker-1', without: 'passes' },
    { kind: 'choice', text: 'its log keeps 187 bytes', without: 'passes', isDetail: true },
  ] as const
  expect(faultSentence({ remaining }, 1)).toMatch(/^One fault: a power failure stops broker-1\. /)
})
