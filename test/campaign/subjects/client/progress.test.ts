/** The wait for the recovery of a library's clients. */
import { expect, it } from 'vitest'
import { awaitRecovery } from '../../../../src/campaign/subjects/client/live/progress.ts'
import { LibraryReports } from '../../../../src/campaign/subjects/client/reported.ts'

const ALL = [0, 1, 2]

/** @param worksAt the partitions that get a record in this second; `consumer-1` reads them */
function recovery(worksAt: (second: number) => readonly number[], consumers = ['consumer-1']) {
  const reported = new LibraryReports()
  let second = 0
  const work = (): void => {
    for (const key of ALL.map(partition => `records-${partition}`)) reported.acknowledged.set(key, second)
    for (const key of worksAt(second).map(partition => `records-${partition}`)) {
      const place = { key, offset: second, host: 'consumer-1', time: 0 }
      reported.delivered.set(key, (reported.delivered.get(key) ?? new Map()).set(second, place))
      reported.deliveries.set('consumer-1', second)
    }
  }
  const until = async (condition: () => boolean, limitMs = 0): Promise<boolean> => {
    for (const end = second + limitMs / 1_000; !condition() && second < end; work()) second++
    return condition()
  }
  return awaitRecovery({ reported, hostsOf: () => consumers, until }, 60_000)
}

it('finds no stall if all partitions work again just in time', async () => {
  expect(await recovery(second => (second < 60 ? [] : ALL))).toBeUndefined()
})

it('proves the stall of one partition by the others', async () => {
  expect(await recovery(() => [0, 1])).toMatchObject({ isProven: true, role: 'consumer' })
})

it.each<[string, Parameters<typeof recovery>]>([
  ['nothing is delivered', [() => []]],
  ['the other partitions stop, too', [second => (second < 30 ? [0, 1] : [])]],
  ['only a process is missing, which may be slow to start', [() => ALL, ['consumer-1', 'consumer-2']]],
])('does not prove a stall if %s', async (_, run) => {
  expect(await recovery(...run)).toMatchObject({ isProven: false })
})
