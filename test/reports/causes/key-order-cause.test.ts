/** Tests when two records of a key count as concurrent, if the earlier one was only written after a restart. */
import { expect, it } from 'vitest'
import { keyInParallel } from '../../../reports/causes/state/key-order.ts'
import type { DetectorContext } from '../../../reports/causes/detector.ts'

const act = (index: number, time: number, incarnation: number) => ({ index, incarnation, event: { host: 'a', time } })
const send = (id: string, ...at: Parameters<typeof act>) => ({ ...act(...at), ids: [id], isWrite: true, sink: 'out' })
const read = (...at: Parameters<typeof act>) => ({
  ...act(...at),
  data: { partitions: [{ topic: 'in', partition: 0, firstOffset: 0, lastOffset: 1 }] },
})

it.each([
  [100, ['key-in-parallel']],
  [30_000_000, []],
])('with %d µs between their first sends it names %j', (betweenUs, codes) => {
  const context = {
    finding: { anomaly: 'out-of-order', title: 'Record 1000001 came after record 1000002.' },
    timeline: { partitions: { 'in-0': { records: ['1000001', '1000002'] } } },
    reads: [read(0, 0, 1), read(3, 60e6, 2)],
    attempts: [send('1000001', 1, 0, 1), send('1000002', 2, betweenUs, 1), send('1000001', 4, 60e6, 2)],
    nameOf: String,
  }
  expect(keyInParallel(context as unknown as DetectorContext).map(({ cause }) => cause.code)).toEqual(codes)
})

it('names them also if an earlier process had read only the first', () => {
  const onlyFirst = { partitions: [{ topic: 'in', partition: 0, firstOffset: 0, lastOffset: 0 }] }
  const context = {
    finding: { anomaly: 'out-of-order', title: 'Record 1000001 came after record 1000002.' },
    timeline: { partitions: { 'in-0': { records: ['1000001', '1000002'] } } },
    reads: [{ ...read(0, 0, 1), data: onlyFirst }, read(2, 60e6, 2)],
    attempts: [send('1000001', 1, 0, 1), send('1000002', 3, 60e6, 2), send('1000001', 4, 60e6 + 100, 2)],
    nameOf: String,
  }
  expect(keyInParallel(context as unknown as DetectorContext)).toMatchObject([{ cause: { code: 'key-in-parallel' } }])
})

it.each([
  [0, ['key-in-parallel']],
  [5_000, []],
])('with %d µs between a call that fails and the next one it names %j', (betweenUs, codes) => {
  const call = (...at: Parameters<typeof send>) => ({ ...send(...at), kind: 'call', end: act(at[1], at[2], at[3]) })
  const context = {
    finding: { anomaly: 'out-of-order', title: 'Record 1000001 came after record 1000002.' },
    timeline: { partitions: { 'in-0': { records: ['1000001', '1000002'] } } },
    reads: [read(0, 0, 1)],
    attempts: [{ ...call('1000001', 1, 0, 1), error: 'status 503' }, call('1000002', 2, betweenUs, 1)],
    nameOf: String,
  }
  expect(keyInParallel(context as unknown as DetectorContext).map(({ cause }) => cause.code)).toEqual(codes)
})
