/** The campaign: runs its subjects one after the other, and divides its time and its failures among them. */
import { type CampaignLimits, Scheduler } from './scheduler.ts'
import type { Subject, SubjectResult } from './subject.ts'
import { INTERRUPTED } from '../../../base/interrupted.ts'
import { coded, deriveVerdict } from '../../../../checkers/verdict.ts'

/** A baseline or a race at the start may spoil some runs, but a subject that never takes a case must end. */
const MAX_RUNS_WITHOUT_CASE = 20

const NOT_RUN = {
  interrupt: 'the campaign was interrupted',
  failures: 'the campaign had reached its limit of failures',
  time: '--time was used up',
}

/** @returns a result for each subject, also for those that did not run */
export async function runSubjects(subjects: readonly Subject[], limits: CampaignLimits): Promise<SubjectResult[]> {
  const { signal, now = Date.now } = limits
  const deadline = now() + (limits.timeMs || Infinity)
  let failuresLeft = limits.maxFailures || Infinity
  const results: SubjectResult[] = []
  for (const subject of subjects) {
    const { name, defaultMaxFailures = 0 } = subject
    const timeMs = (deadline - now()) / (subjects.length - results.length)
    const isLate = results.length > 0 && timeMs <= 0
    const ended = signal?.aborted ? 'interrupt' : failuresLeft <= 0 ? 'failures' : isLate ? 'time' : undefined
    if (ended !== undefined) {
      results.push({ name, hasRun: false, ended, verdict: 'unknown', ...coded('ended-early', NOT_RUN[ended]) })
      continue
    }
    const maxFailures = limits.maxFailures ? failuresLeft : defaultMaxFailures
    const scheduler = new Scheduler(subject, { ...limits, timeMs: Math.max(1, timeMs), maxFailures })
    results.push(await runSubject(subject, scheduler).finally(() => subject.close?.()))
    failuresLeft -= scheduler.failures
  }
  return results
}

async function runSubject(subject: Subject, scheduler: Scheduler<unknown>): Promise<SubjectResult> {
  let isAborted = false
  try {
    let idleRuns = 0
    do {
      const { taken } = scheduler
      await subject.run(scheduler)
      scheduler.flush()
      idleRuns = scheduler.taken === taken ? idleRuns + 1 : 0
      if (idleRuns === MAX_RUNS_WITHOUT_CASE) scheduler.giveUp()
    } while (scheduler.ended === undefined)
  } catch (error) {
    if (error !== INTERRUPTED) throw error
    isAborted = true
  }
  const ended = isAborted ? 'interrupt' : scheduler.ended!
  const before = scheduler.unknownReason === undefined ? '' : `; before that, ${scheduler.unknownReason.reason}`
  await subject.finish?.(scheduler, ended)
  const why =
    ended === 'interrupt'
      ? coded('ended-early', `interrupted before all experiments were checked${before}`)
      : (scheduler.unknownReason ?? coded('ended-early', whyUntested(scheduler, ended)))
  const verdict = deriveVerdict({ findings: [], bad: { failures: scheduler.failures }, ...why })
  const { name } = subject
  const hasRun = scheduler.taken > 0 || ended !== 'time' || verdict === 'invalid'
  const result = { name, hasRun, ended, verdict, reason: undefined, ...(verdict === 'unknown' && why) } as const
  await subject.report?.(result)
  return result
}

function whyUntested({ taken }: Scheduler<unknown>, ended: SubjectResult['ended']): string | undefined {
  if (ended === 'time') return taken === 0 ? '--time was used up before the first experiment' : undefined
  return ended === 'complete' ? undefined : 'the runs ended before their experiments'
}
