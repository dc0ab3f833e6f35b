/** The client decides the advice of a cause. The log of a framework only fills a released field of the evidence. */
import { expect, it } from 'vitest'
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { withClientAdvice } from '../../reports/causes/client-advice.ts'
import type { DetectorContext } from '../../reports/causes/detector.ts'

function advisedAfter(line: string) {
  const timeline = { events: [{ kind: 'fault' }, { kind: 'note' }] }
  const trace = { at: () => ({ type: 'observation', event: { kind: 'service-wrote', line } }) }
  const context = { timeline, trace, attempts: [], isReal: true } as unknown as DetectorContext
  return withClientAdvice(causeOf('swallowed-error', 'An error was dropped.', {}), context)
}

it('names a framework that has logged a skipped record only in the evidence', () => {
  const plain = advisedAfter('giving up')
  expect(plain.evidence).toEqual({})
  expect(advisedAfter('Backoff FixedBackOff exhausted for orders-0@3')).toEqual({
    ...plain,
    evidence: { framework: 'Spring for Apache Kafka' },
  })
})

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
