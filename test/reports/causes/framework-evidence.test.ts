/** The client decides the advice of a cause. */
import { expect, it } from 'vitest'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { withClientAdvice } from '../../../reports/causes/client-advice.ts'
import type { DetectorContext } from '../../../reports/causes/detector.ts'

it.each([
  ['apache-kafka-java', 'send', false],
  ['apache-kafka-java', 'call', true],
  ['librdkafka', 'send', true],
])('advises a user of %s who does not await a %s to change the commits: %s', (name, kind, isAdvised) => {
  const trace = { at: () => ({ type: 'observation', event: { kind: 'service-names-client', name } }) }
  const context = { timeline: { events: [{ kind: 'note' }] }, trace, attempts: [{ kind, sink: 'a' }], isReal: true }
  const { fix } = withClientAdvice(
    causeOf('write-not-awaited', '', { place: 'a' }),
    context as unknown as DetectorContext,
  )
  expect(fix?.includes('enable.auto.')).toBe(isAdvised)
})
