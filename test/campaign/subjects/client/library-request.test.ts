/** The conditions and calls that flags and tokens choose for `trial client`. */
import { expect, it } from 'vitest'
import { TrialError } from '../../../../src/base/trial-error.ts'
import { type LibraryFlags, libraryRequestOf } from '../../../../src/campaign/subjects/client/library-request.ts'
import { libraryToken } from '../../../../src/campaign/subjects/client/live/library-token.ts'

const PRODUCER = { consumer: undefined, producer: 'p' }
const FAILURE = { anomaly: 'poll-skip', seed: 'a', metadata: 'kraft', experiments: [0], roles: ['consumer'] } as const

const requestOf = (flags: Partial<LibraryFlags>, token?: string) =>
  libraryRequestOf(token, { consumer: 'c', out: '.', ...flags })

it.each([
  [{}, ['abortedRecords', 'backlog', 'kafkaOutage', 'logStartOffset', 'offsetGaps', 'transactionMarkers']],
  [PRODUCER, ['kafkaOutage']],
  [{ faults: 'kill' }, []],
  [{ conditions: 'none' }, []],
  [{ conditions: 'offsetGaps' }, []],
])('with %j sweeps the conditions %j', (flags, names) => {
  expect(requestOf(flags).swept!.flatMap(Object.keys).sort()).toEqual(names)
})

it.each([
  { conditions: 'latency' },
  { calls: 'close' },
  { ...PRODUCER, conditions: 'backlog' },
  { ...PRODUCER, calls: 'all' },
])('refuses %j', flags => {
  expect(() => requestOf(flags)).toThrow(TrialError)
})

it('takes conditions and calls only from a token', () => {
  const added = { conditions: { backlog: 7 }, calls: ['seek'] } as const
  const flags = { conditions: 'offsetGaps', calls: 'all' }
  const first = libraryToken(FAILURE)
  const second = libraryToken({ ...FAILURE, ...added })
  expect(requestOf(flags, first)).toMatchObject({ only: [0], swept: [], conditions: undefined, calls: [] })
  expect(requestOf(flags, second)).toMatchObject({ only: [0], swept: [], ...added })
  for (const damaged of [`c1${first.slice(2, -4)}`, libraryToken({ ...FAILURE, conditions: { backlog: -1 } })])
    expect(() => requestOf({}, damaged)).toThrow(TrialError)
})
