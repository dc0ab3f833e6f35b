/** For a stall: the statement, send or call that each instance waits for, or repeats without end. */
import { groupBy } from '../../src/base/group-by.ts'
import { duration } from '../../src/base/words.ts'
import { attemptText } from './attempts.ts'
import { resultOf } from './compare-runs.ts'
import { isControl } from './service-queries.ts'
import type { ServiceRun } from './service-steps.ts'
import { stepAt, type StoryStep } from './story.ts'
import { factsOf, isSameProcess } from './user-facts.ts'
import { type Work, workLog, writerOf } from './work-log.ts'

/** Longer than a process takes to stop at the end of the trial. */
const LONG_US = 20_000_000
const MANY_TIMES = 5

export function waitSteps(run: ServiceRun): StoryStep[] {
  const { timeline, trace, nameOf } = run
  const ends = factsOf('process-stopped', 'stopped', timeline, trace)
  const step = (work: Work, text: string): StoryStep => {
    const writer = writerOf(work) ?? work.during[0]?.writer
    const sentence = `${nameOf(work.event.host)} ${text.replace('\0', writer ? ` for ${writer.name}` : '')}`
    return stepAt({ code: 'waiting' }, `${sentence}: ${attemptText(work)}.`, work.index, work.event)
  }
  return [...groupBy(workLog(run).works, ({ event }) => event.host).values()].flatMap(works => {
    const last = works.at(-1)!
    const endedAt = ends.find(end => isSameProcess(end, last))?.event.time ?? timeline.end
    const pending = works.find(one => one.end === undefined && isSameProcess(one, last) && !isRepeated(one, works))
    if (pending !== undefined && endedAt - pending.event.time > LONG_US)
      return step(pending, `waits ${duration(endedAt - pending.event.time)}\0, until the trial ends`)
    // A query that belongs to no record is a timer's, and repeats also in a healthy service.
    const ofRecords = works.filter(({ query, during }) => during.length > 0 && !(query && isControl(query.data)))
    const tail = ofRecords.slice(-4 * MANY_TIMES)
    const repeated = tail.findLast(one => one.error !== undefined) ?? tail.at(-1)
    const same = ofRecords.filter(
      one => one.contents.join() === repeated!.contents.join() && writerOf(one) === writerOf(repeated!),
    )
    if (same.length < MANY_TIMES) return []
    return step(same[0]!, `repeats this ${same.length} times\0, and last gets ${resultOf(same.at(-1)!)}`)
  })
}

const isRepeated = (work: Work, works: readonly Work[]): boolean =>
  works.some(({ index, detail }) => index > work.index && detail === work.detail)
