/** The two answers of a probe for one partition: what it has lost, and how long its writes have stopped. */
import { groupBy } from '../../src/base/group-by.ts'
import { type Micros, US_PER_SECOND } from '../../src/base/time.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import type { ProbedFault, ProbeAttempt, ProbeHistory } from './probe-history.ts'

/** Writes have stopped if none succeeds this long before the end of a fault that lasts at least twice as long. */
const STOP_WINDOW_US = 20 * US_PER_SECOND

export interface LostWrite {
  readonly write: ProbeAttempt
  /** The response that contradicts the write. Undefined: it is only missing from what was read. */
  readonly shownBy: Operation | undefined
}

export interface WriteStop {
  /** When the fault ended. */
  readonly end: Micros
  /** All faults that were in force until then. */
  readonly lasting: readonly ProbedFault[]
  /** The first write after the last success. */
  readonly first: ProbeAttempt
  readonly next: ProbeAttempt | undefined
}

export const topicOfProbe = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

/** Undefined: the partition could not be read at the end. */
export function lostWrites(history: ProbeHistory, partition: string): readonly LostWrite[] | undefined {
  const successes = history.writes.get(partition)!.filter(({ isSuccess }) => isSuccess)
  const state = history.topics[topicOfProbe(partition)]
  const all = successes.map(write => ({ write, shownBy: undefined }))
  if (state !== 'read') return state === 'missing' ? all : undefined
  switch (successes[0]?.invoked.f) {
    case 'commit':
      return lostCommits(successes, history.fetches)
    case 'fence':
      return lostEpochs(successes)
    default:
      return all.filter(({ write }) => !history.found.has((write.invoked.value as readonly Json[][])[0]![2]!))
  }
}

const numberIn = ({ value }: Operation, index: number): number => (value as readonly (number | null)[])[index] ?? -1

function lostCommits(commits: readonly ProbeAttempt[], fetches: ProbeHistory['fetches']): LostWrite[] {
  const groups = groupBy(commits, ({ invoked }) => (invoked.value as readonly Json[])[0]!)
  return [...groups].flatMap(([group, own]) => {
    const shownBy = fetches.get(group)!
    return own.filter(({ invoked }) => numberIn(invoked, 1) > numberIn(shownBy, 1)).map(write => ({ write, shownBy }))
  })
}

function lostEpochs(fences: readonly ProbeAttempt[]): LostWrite[] {
  return fences.slice(1).flatMap(({ completed: shownBy }, index) => {
    const write = fences[index]!
    const isKept =
      numberIn(shownBy, 0) === numberIn(write.completed, 0) && numberIn(shownBy, 1) > numberIn(write.completed, 1)
    return isKept ? [] : [{ write, shownBy }]
  })
}

/** The first fault that has stopped the writes for as long as it lasted. */
export function stopOf({ writes, faults }: ProbeHistory, partition: string): WriteStop | undefined {
  const attempts = writes.get(partition)!
  for (const fault of faults) {
    if (fault.end - fault.begun.time < 2 * STOP_WINDOW_US) continue
    const last = attempts.findLastIndex(({ isSuccess, completed }) => isSuccess && completed.time <= fault.end)
    if (last < 0 || attempts[last]!.completed.time > fault.end - STOP_WINDOW_US) continue
    const later = attempts.slice(last + 1)
    const lasting = faults.filter(({ begun, end }) => begun.time < fault.end - STOP_WINDOW_US && end >= fault.end)
    // A client that has stopped trying shows nothing about the cluster.
    if (later.length > 0) return { end: fault.end, lasting, first: later[0]!, next: later.find(one => one.isSuccess) }
  }
  return undefined
}

/** The longest time from the start of a write until this write or a later one succeeds. */
export function longestWait(attempts: readonly ProbeAttempt[]): Micros {
  let since: Micros | undefined
  let longest = 0
  for (const { invoked, completed, isSuccess } of attempts) {
    if (invoked['drain'] === true) break
    since ??= invoked.time
    longest = Math.max(longest, completed.time - since)
    if (isSuccess) since = undefined
  }
  return longest
}
