/** Explains a read of a register from a client's own view of the log: the view lacks a record that the log has. */
import { shortened } from '../../../src/base/text/shortened.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { heldFetchOf } from '../../trace/timeline/held-fetch.ts'
import type { StoryRun } from '../build-story.ts'
import { type StoryStep, untimedStep } from '../story.ts'
import { appendStoryStep, leaderAppends } from './leader-appends.ts'

const LONGEST_RECORD = 60

export function staleViewStorySteps(steps: readonly StoryStep[], { history, timeline, trace }: StoryRun): StoryStep[] {
  const told = steps.flatMap(({ isAdded, operation, time }) => {
    const invoked = history[operation ?? -1]
    return isAdded || invoked === undefined || time === null ? [] : { invoked, time }
  })
  const read = told.at(-1)
  const write = told.findLast(({ invoked: { f } }) => f === 'write' || f === 'cas')
  const host = read?.invoked.node
  if (read?.invoked.f !== 'read' || host === undefined || write === undefined) return []
  const append = leaderAppends(timeline).findLast(
    ({ batch, host: leader, partition }) =>
      write.invoked.time <= batch.from &&
      batch.from <= Math.min(write.time, read.time) &&
      timeline.events.some(
        ({ kind, time, host: at, about, message }) =>
          kind === 'appended' &&
          time === batch.from &&
          at === leader &&
          about.includes(partition) &&
          timeline.hosts[timeline.messages.from[message] ?? -1]?.name === write.invoked.node,
      ),
  )
  if (append === undefined) return []
  const { partition, offset } = append
  const polls = history.filter(({ f, node, time }) => f === 'poll' && node === host && time <= read.time)
  if (polls.length === 0 || polls.some(poll => hasPolled(poll, partition, offset))) return []
  const request = heldFetchOf(host, read.time, timeline, trace)
  const why = request === undefined ? '' : ', because a fault holds up its Fetch'
  const text = `${host} has not fetched offset ${offset} of ${partition} yet${why}. Its view lacks that record.`
  return [
    appendStoryStep(
      append,
      `the record of ${write.invoked.node}, \`${shortened(append.text, LONGEST_RECORD)}\``,
      timeline,
    ),
    // It comes before the read, which has the same time.
    {
      ...untimedStep({ code: 'record-missed' }, text),
      host,
      time: read.time - 1,
      ...(request !== undefined && { request }),
    },
  ]
}

/** A poll that has completed is `[['poll', { partition: [[offset, id], ...] }]]`. */
function hasPolled({ value }: Operation, partition: string, offset: number): boolean {
  const records: unknown = Object(Object(Object(value)[0])[1])[partition]
  return Array.isArray(records) && records.some(record => Object(record)[0] >= offset)
}
