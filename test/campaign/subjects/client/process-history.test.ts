/** What the check makes of the lines of verifiable clients. */
import { describe, expect, it } from 'vitest'
import { guaranteesFor } from '../../../../checkers/guarantees.ts'
import { homeOf } from '../../../../src/replay/reproduce-lines.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { HistoryRecorder } from '../../../../src/history/history-recorder.ts'
import { checkLibrary } from '../../../../src/campaign/subjects/client/check-library.ts'
import { watchProgress } from '../../../../src/campaign/subjects/client/live/progress.ts'
import { libraryWorkload } from '../../../../src/campaign/subjects/client/library-workload.ts'
import { LEADER_MOVES } from '../../../../src/campaign/subjects/client/live/library-experiment.ts'
import { libraryToken, readLibraryToken } from '../../../../src/campaign/subjects/client/live/library-token.ts'
import { ProcessHistory } from '../../../../src/campaign/subjects/client/process-history.ts'
import { LibraryReports } from '../../../../src/campaign/subjects/client/reported.ts'
import { STRICT } from '../../../checkers/history-fixture.ts'

const PLACE = { topic: 'records', partition: 0 }
const sent = (number: number, offset = number) => ({
  name: 'producer_send_success',
  ...PLACE,
  offset,
  value: `1.${number}`,
})
const got = (offset: number, number = offset) => ({ name: 'record_data', ...PLACE, offset, value: `1.${number}` })
const committed = (offset: number, success = true) => ({
  name: 'offsets_committed',
  success,
  offsets: [{ ...PLACE, offset }],
})
const ASSIGNED = { name: 'partitions_assigned', partitions: [PLACE] }
const THREE = [sent(0), sent(1), sent(2)]

function resultOf(
  lines: readonly (object | string)[],
  prepare: (reported: LibraryReports) => unknown = () => {},
  drained = false,
) {
  const recorder = new HistoryRecorder(() => 0)
  const reported = Object.assign(new LibraryReports(), { outcome: {} })
  const env = { node: 'client', incarnation: 0, now: () => 0, observe: () => -1 } as unknown as Env
  const history = new ProcessHistory(env, recorder.client('client'), reported)
  prepare(reported)
  for (const line of lines) history.wrote(typeof line === 'string' ? line : JSON.stringify(line))
  const context = { guarantees: guaranteesFor(STRICT), drained, isReadToEnd: drained, logStart: {} }
  return checkLibrary(recorder.history.operations, context, reported)
}

function check(...run: Parameters<typeof resultOf>) {
  const { verdict, findings } = resultOf(...run)
  return { verdict, anomalies: findings.flatMap(({ anomaly, status }) => (status === 'bad' ? anomaly : [])) }
}

describe('the check of a library', () => {
  it('passes records that come once and in order, among lines of a log', () => {
    const lines = [...THREE, 'INFO ready', '{broken', ASSIGNED, got(0), got(1), got(2)]
    expect(check(lines)).toEqual({ verdict: 'valid', anomalies: [] })
  })

  it('passes records that come again after an assignment', () => {
    expect(check([...THREE, got(0), got(1), ASSIGNED, got(1), got(2)]).verdict).toBe('valid')
  })

  it.each([
    ['nonmonotonic-poll', [...THREE, got(0), got(1), got(1), got(2)]],
    ['skipped-record', [...THREE, got(0), ASSIGNED, got(2)]],
    ['inconsistent-offsets', [sent(0), sent(1, 0), got(0)]],
    ['unconfirmed-commit', [...THREE, got(0), committed(1)]],
    ['reorder', [sent(1, 0), sent(0, 1), got(0, 1), got(1, 0)]],
  ])('finds %s', (anomaly, lines) => expect(check(lines).anomalies).toContain(anomaly))

  it('does not ask for the order without idempotence', () => {
    const lines = [sent(1, 0), sent(0, 1), got(0, 1), got(1, 0)]
    expect(check(lines, reported => (reported.isIdempotent = false)).verdict).toBe('valid')
  })

  it('finds a record that is committed and was never delivered', () => {
    const commit = { key: 'records-0', offset: 2, host: 'client', time: 0 }
    const { anomalies } = check([...THREE, got(0)], ({ confirmed }) => confirmed.set(commit.key, commit))
    expect(anomalies).toEqual(['skipped-record'])
  })

  it('finds a missing record that was acknowledged without an offset', () => {
    const lines = [sent(0, -1), sent(1, -1), got(0)]
    expect(check(lines, undefined, true)).toEqual({ verdict: 'invalid', anomalies: ['unseen'] })
    expect(check([...lines, got(1)], undefined, true).verdict).toBe('valid')
    expect(check(lines, reported => (reported.acks = 0), true).verdict).toBe('valid')
  })

  it('does not blame the library if its program never prints a record', () => {
    const commit = { key: 'records-0', offset: 2, host: 'client', time: 0 }
    const prepare = (reported: LibraryReports) => {
      reported.confirmed.set(commit.key, commit)
      reported.outcome = { unknownReason: 'no delivery' }
    }
    expect(check(THREE, prepare)).toEqual({ verdict: 'unknown', anomalies: [] })
  })

  it('does not count a commit that has failed', () => {
    expect(check([sent(0), got(0), committed(1, false)]).verdict).toBe('valid')
  })

  it('takes the values of a summary from the fetched records', () => {
    const summary = { name: 'records_consumed', partitions: [{ ...PLACE, minOffset: 1, maxOffset: 2 }] }
    const fetched = new Map([0, 1, 2].map(offset => [offset, `1.${offset}`]))
    expect(check([...THREE, summary], one => one.fetched.set('records-0', fetched)).anomalies).toContain(
      'skipped-record',
    )
  })

  it('has no verdict for a line without its fields', () => {
    expect(check([...THREE, { ...got(0), offset: '0' }, got(1)])).toEqual({ verdict: 'unknown', anomalies: [] })
  })
})

describe('the progress of a producer', () => {
  it('is seen in acknowledgements without offsets', () => {
    const reported = new LibraryReports()
    const env = { node: 'producer', incarnation: 0 } as Env
    const history = new ProcessHistory(env, new HistoryRecorder(() => 0).client('producer'), reported)
    const sendFrom = (first: number): void => {
      for (const partition of [0, 1, 2]) history.wrote(JSON.stringify({ ...sent(first + partition, -1), partition }))
    }
    sendFrom(0)
    const idle = watchProgress({ reported, hostsOf: () => [] })
    expect(idle()).toBeDefined()
    sendFrom(3)
    expect(idle()).toBeUndefined()
  })
})

it('names the partition of a stall, and its last delivery', () => {
  const { findings } = resultOf([...THREE, got(0), got(1)], reported => {
    reported.outcome = { stall: 'no record', stalledKey: 'records-0' }
  })
  expect(findings).toMatchObject([{ anomaly: 'no-progress', key: 'records-0', evidence: { lastOffset: 1 } }])
})

it('replays the recording of a library from the package, without a test or a config', () => {
  expect(homeOf(libraryWorkload, undefined)).toBe('package')
})

describe('the token of a library', () => {
  const experiments = [[{ fault: 'cut', point: 'after Produce' } as const], 1, LEADER_MOVES] as const
  const failure = {
    anomaly: 'lost-write',
    seed: 'a',
    metadata: 'kraft',
    experiments,
    conditions: {},
    calls: [],
  } as const

  it('holds its experiments', () => expect(readLibraryToken(libraryToken(failure))).toEqual(failure))

  it.each([
    libraryToken(failure).slice(0, -9),
    libraryToken({ ...failure, experiments: [[{ fault: 'melt' as never, point: '' }]] }),
  ])('is refused if it is damaged', token => {
    expect(() => readLibraryToken(token)).toThrow(expect.objectContaining({ code: 'token' }))
  })
})
