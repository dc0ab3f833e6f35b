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
  const stepOf = (work: Work, verb: string, rest: string): StoryStep => {
    const whose = work.during[0] ? ` for ${work.during[0].writer.name}` : ''
    const text = `${nameOf(work.event.host)} ${verb} its ${attemptText(work)}${whose}${rest}.`
    return stepAt({ code: 'waiting' }, text, work.index, work.event)
  }
  return [...groupBy(workLog(run).works, ({ event }) => event.host).values()].flatMap(works => {
    const last = works.at(-1)!
    const endedAt = ends.find(end => isSameProcess(end, last))?.event.time ?? timeline.end
    // A record that was committed in the end has held up nothing.
    const isUnfinished = ({ during }: Work): boolean => during.some(({ until }) => until === Infinity)
    const pending = works.findLast(
      one => one.end === undefined && isSameProcess(one, last) && (one.during.length === 0 || isUnfinished(one)),
    )
    const isGivenUp = works.some(({ index, detail }) => index > (pending?.index ?? 0) && detail === pending?.detail)
    if (pending !== undefined && !isGivenUp && endedAt - pending.event.time > LONG_US)
      return stepOf(pending, 'waits for', `, and has no response after ${duration(endedAt - pending.event.time)}`)
    const unfinished = works.filter(one => isUnfinished(one) && !(one.query && isControl(one.query.data)))
    const latest = unfinished.slice(-MANY_TIMES)
    const repeated = latest.findLast(({ error }) => error !== undefined) ?? latest.at(-1)
    const same = works.filter(one => one.detail === repeated?.detail && writerOf(one) === writerOf(repeated))
    if (same.length < MANY_TIMES) return []
    return stepOf(same[0]!, 'repeats', ` ${same.length} times. The last result is ${resultOf(repeated!)}`)
  })
}
