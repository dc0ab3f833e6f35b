/**
 * Finds the last topics of a pipeline: those that a program of the service consumes without doing any visible work on
 * their records. `trial init` treats such a topic as a result, although the service reads it.
 */
import { groupBy } from '../../base/group-by.ts'
import type { TrackedMessage } from './traffic/record-tracker.ts'

type Message = Pick<TrackedMessage, 'point' | 'kind' | 'protocol' | 'program'>

/**
 * Returns the topics after whose fetch no consumer has written anything for the record, or queried a database.
 * @param records the messages of each record, in their order
 * @param writingPrograms the programs that have written after a fetch, even if no write could be traced to a record
 */
export function lastTopics(
  records: readonly (readonly Message[])[],
  writingPrograms: ReadonlySet<string>,
): readonly string[] {
  const programsWithTracedWrites = new Set(
    records.flat().flatMap(({ kind, program }) => (kind === 'write' ? [program] : [])),
  )
  // A response does not count, because a program may fetch its own record before the broker acknowledges it.
  const isWork = ({ point, kind }: Message): boolean => point.startsWith('before') && kind !== 'commit'
  const fetches = records.flatMap(messages =>
    messages.flatMap(({ point, kind, protocol, program }, at) => {
      if (kind !== 'fetch' || protocol !== 'kafka') return []
      const hasUntracedWrites =
        program !== undefined && writingPrograms.has(program) && !programsWithTracedWrites.has(program)
      const causesWork = hasUntracedWrites || messages.slice(at).some(one => one.program === program && isWork(one))
      return { topic: point.split(' ')[2]!, causesWork }
    }),
  )
  return [...groupBy(fetches, ({ topic }) => topic)].flatMap(([topic, topicFetches]) =>
    topicFetches.some(({ causesWork }) => causesWork) ? [] : topic,
  )
}
