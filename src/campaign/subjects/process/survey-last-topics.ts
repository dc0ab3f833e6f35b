/** Finds the topics that a program of the service reads without doing any visible work on their records. */
import { groupBy } from '../../../base/group-by.ts'
import type { TrackedMessage } from './record-tracker.ts'

type Message = Pick<TrackedMessage, 'point' | 'kind' | 'protocol' | 'program'>

/**
 * Returns the topics after whose fetch no reader has written anything for the record, or queried a database.
 * @param records the messages of each record, in their order
 * @param writingPrograms the programs that have written after a fetch, perhaps in a way that could not be traced to a record
 */
export function lastTopics(
  records: readonly (readonly Message[])[],
  writingPrograms: ReadonlySet<string>,
): readonly string[] {
  const traced = new Set(records.flat().flatMap(({ kind, program }) => (kind === 'write' ? [program] : [])))
  // A response does not count, because a program may fetch its own record before the broker acknowledges it.
  const isWork = ({ point, kind }: Message): boolean => point.startsWith('before') && kind !== 'commit'
  const fetches = records.flatMap(messages =>
    messages.flatMap(({ point, kind, protocol, program }, at) => {
      if (kind !== 'fetch' || protocol !== 'kafka') return []
      const hasUntracedWrites = program !== undefined && writingPrograms.has(program) && !traced.has(program)
      const leadsOn = hasUntracedWrites || messages.slice(at).some(one => one.program === program && isWork(one))
      return { topic: point.split(' ')[2]!, leadsOn }
    }),
  )
  return [...groupBy(fetches, ({ topic }) => topic)].flatMap(([topic, own]) =>
    own.some(({ leadsOn }) => leadsOn) ? [] : topic,
  )
}
