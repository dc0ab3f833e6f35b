/** Tests that a dead letter which a fault has lost is a violation only if the definition does not accept that loss. */
import { expect, it } from 'vitest'
import type { ReferenceRuns } from '../../../src/service/verdict/baseline/reference-runs.ts'
import type { ResolvedService } from '../../../src/service/definition/resolved-service.ts'
import type { RunObservation } from '../../../src/service/verdict/observation/observation.ts'
import { lostDeadLetters } from '../../../src/service/verdict/ids/lost-dead-letters.ts'
import { newServiceState, serviceRecordOf } from '../records.ts'

const ID = 1_000_001
const SINK = 'topic dead'
const POINT = 'before Produce dead'
const STEP = { id: ID, source: 'in', record: { topic: 'in', partition: 0, offset: 0, value: '' }, deliveries: [0] }

const runWith = (...sinks: readonly string[]) =>
  ({ steps: [STEP], writes: sinks.map(sink => ({ sink, ids: new Set([ID]) })) }) as unknown as RunObservation

it.each([
  ['the default check', true, [], 1],
  ['a sink that allows a loss', true, ['never-handled'], 0],
  ["only the user's check", false, [], 0],
])(
  'a lost dead letter is reported only if the definition forbids the loss: %s',
  async (_, defaultCheck, allowed, losses) => {
    const definition = {
      defaultCheck,
      sinks: { [SINK]: { role: 'dead-letter', allowed } },
    } as unknown as ResolvedService
    const references = { baseline: async () => runWith(), withoutFaults: async () => runWith(SINK) } as ReferenceRuns
    const runState = newServiceState()
    runState.brokenIds = new Set([ID])
    runState.sentWrites.set(POINT, SINK)
    const trial = serviceRecordOf(runState, { facts: { conditions: {}, awaitedPoints: [POINT] } })
    expect(await lostDeadLetters(definition, runWith(), trial, references)).toHaveLength(losses)
  },
)
