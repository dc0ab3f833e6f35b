/** Tests the baseline of a Kafka Streams application, and the order of its experiments. */
import { expect, it } from 'vitest'
import { experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { EXPERIMENT_FAULTS } from '../../../../src/plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { processBaselineOf } from '../../../../src/trial/process/traffic/process-baseline.ts'
import { RecordTracker } from '../../../../src/trial/process/traffic/record-tracker.ts'

const WRITE = 'Produce a-key-repartition'
const READ = 'Fetch a-key-repartition'
const OUTPUT = 'Produce totals (no id)'
const TRANSACTION = ['TxnOffsetCommit', 'EndTxn']

/** The record comes 20 s after the join, and waits for 10 s in the cache before its output. */
function baselineOf(requests: readonly string[], hasStreams = true) {
  let now = 0
  const tracker = new RecordTracker(() => now)
  if (hasStreams) tracker.noteStreamsJoin()
  now = 20e6
  tracker.add(1, 'payments')
  tracker.noteOffset(1, 'payments-0', 0)
  for (const request of ['Fetch payments', ...requests]) {
    const kind = request.startsWith('Fetch') ? 'fetch' : request.startsWith('Produce') ? 'write' : 'commit'
    if (request === OUTPUT) now += 10e6
    for (const phase of kind === 'fetch' ? ['after'] : ['before', 'after'])
      tracker.addMessage(1, {
        point: `${phase} ${request}`,
        kind,
        protocol: 'kafka',
        acks: undefined,
        host: 'client-3',
      })
  }
  const offsets = [{ topic: 'payments', partition: 0, offset: 1 }]
  tracker.observe({ kind: 'offset-committed', groupId: 'a', memberId: '', producerId: -1, offsets })
  return processBaselineOf(tracker, [1], 10_000)
}

it.each([
  ['OffsetCommit', [OUTPUT, 'OffsetCommit']],
  ['OffsetCommit', [WRITE, READ, 'OffsetCommit', OUTPUT, 'OffsetCommit']],
  ['EndTxn #2', [WRITE, ...TRANSACTION, READ, OUTPUT, ...TRANSACTION]],
])(
  'a sweep of Kafka Streams kills before %s first, then at the output, and at internal topics last: %j',
  (commit, requests) => {
    const sweep = (hasStreams: boolean) =>
      planSweep(baselineOf(requests, hasStreams).points, { faults: EXPERIMENT_FAULTS, seed: 'a' }).singles.map(
        experimentText,
      )
    const texts = sweep(true)
    expect(texts.slice(0, 2)).toEqual([`kill before ${commit}`, `kill before ${OUTPUT}`])
    expect(texts.slice(2, 6).map(text => text.split(' ')[0])).toEqual(['cut', 'pause', 'deploy', 'crash'])
    const areInternal = texts.map(text => text.includes('repartition'))
    expect(areInternal).toEqual(areInternal.toSorted((a, b) => Number(a) - Number(b)))
    expect(texts.toSorted()).toEqual(sweep(false).toSorted())
  },
)

it('a late write counts towards the commit interval only for Kafka Streams', () => {
  expect(baselineOf([OUTPUT, 'OffsetCommit'])).toMatchObject({ commitMs: 30_000, writeDelayMs: 30_000 })
  expect(baselineOf([OUTPUT, 'OffsetCommit'], false)).toMatchObject({ commitMs: 0, writeDelayMs: 10_000 })
})
