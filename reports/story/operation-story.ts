/** Builds the story of a finding from one of a workload's `checkers`: its operations, and what the clients met. */
import { impossibleOperation, withCycleRetold } from '../history/cycle-story.ts'
import { checkerSteps } from './checker-steps.ts'
import { withDecisiveStep } from './decisive-step.ts'
import { faultSteps } from './fault-steps.ts'
import { moduleSteps } from './module-steps.ts'
import { MAX_STORY, type StoryRun } from './story-rules.ts'
import { inOrder, isNews, type StoryStep } from './story.ts'
import { workLog } from './work-log.ts'
import { masked } from '../../src/base/secrets/secrets.ts'
import { valueText } from '../page/value-text.ts'

const MAX_FAILURES = 2

export function storyOfOperations(input: StoryRun): StoryStep[] {
  const { finding, timeline } = input
  const explained = operationSteps(input)
  const times = explained.flatMap(({ time }) => time ?? [])
  const end = times.length > 0 ? Math.max(...times) : Infinity
  const steps = finding.steps.filter(({ time }) => time !== undefined && time < end)
  const faults = faultSteps(finding, { ...input, story: explained })
  const writes = [...moduleSteps(input, end), ...uncertainFailures(input, end)]
  const room = Math.max(0, MAX_STORY - explained.length - faults.length - writes.length)
  const events = checkerSteps({ ...finding, steps }, input).filter(isNews(faults))
  const added = [
    ...events.slice(Math.max(0, events.length - room)).map(step => ({ ...step, isAdded: true })),
    ...writes,
    ...faults,
  ]
  // A crash ends an operation in the same instant, and must be told before it.
  const crashes = new Set(timeline.events.flatMap(({ kind, time }) => (kind === 'stopped' ? time : [])))
  const first = added.filter(({ time }) => time !== null && crashes.has(time))
  // The decisive step must be an operation, even if a client event has the same time.
  const run = { ...input, isOfUser: false }
  return withDecisiveStep(
    inOrder([...first, ...withDecisiveStep(explained, run), ...added.filter(step => !first.includes(step))]),
    run,
  )
}

/** Returns the checker's steps in the order of time. A step without a time stays before the one that follows it. */
function operationSteps(run: StoryRun): StoryStep[] {
  const finding = withCycleRetold(run.finding, invocation => run.history[invocation]?.node)
  const given = checkerSteps({ ...finding, steps: finding.steps.filter(({ time }) => time === undefined) }, run)
  const impossible = finding.historyChecker!.isBuiltIn ? impossibleOperation(finding) : undefined
  const decisive = given.findLast(({ operation }) => operation === impossible)
  const timeOf = (step: StoryStep): number =>
    given.slice(given.indexOf(step)).find(({ time }) => time !== null)?.time ?? Number.MAX_SAFE_INTEGER
  return given
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .map(step => ({ ...step, staysWithNext: true, ...(step === decisive && { isDecisive: true }) }))
}

/** Checkers ignore an operation that ends with `fail`. That is wrong if one of its requests had an unknown outcome. */
function uncertainFailures(run: StoryRun, end: number): StoryStep[] {
  const { finding, history, trace, nameOf } = run
  const unknown: { host: string; time: number }[] = workLog(run).works.flatMap(one =>
    one.isWrite && one.effect === 'unknown' ? one.event : [],
  )
  const aborts: typeof unknown = []
  for (const one of trace) {
    if (one.type !== 'observation') continue
    const { event, node: host, time } = one
    if (event.kind === 'client-call-failed' && !event.definite) unknown.push({ host, time })
    if (event.kind === 'client-transaction' && event.phase === 'abort') aborts.push({ host, time })
  }
  const steps = history.flatMap(({ type, time, index, process, node = '', f }) => {
    if (type !== 'fail' || time > end) return []
    const invoked = history.findLast(one => one.index < index && one.process === process)
    // An operation without an argument is usually a read, which may rightly fail after any error.
    if (invoked?.value == null) return []
    const hasAny = (events: typeof unknown) =>
      events.some(one => one.host === node && one.time >= invoked.time && one.time <= time)
    if (!hasAny(unknown) || hasAny(aborts)) return []
    const text =
      `${nameOf(node)} ends ${f} ${valueText(masked(invoked.value))} with \`fail\`, which claims that it had no ` +
      'effect, although the outcome of one of its requests is unknown.'
    return { text, operation: index }
  })
  return checkerSteps({ ...finding, steps: steps.slice(-MAX_FAILURES) }, run).map(step => ({ ...step, isAdded: true }))
}
