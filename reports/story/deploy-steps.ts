/** Builds story steps for the signals with which a deploy stopped a process, and for the work that it left pending. */
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import type { TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { exitText } from '../../src/trace/words/deploys.ts'
import { stepAt } from './story.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'
import type { RankedStep, UserRun, UserStory } from './user-steps.ts'

const WORTH = 10
const GRACE_PERIOD = '`gracePeriodMs` says how long it may take.'

/** Returns a phrase such as `ends (exit code 143)` if a deploy stopped the process. */
export function endInDeploy(stop: TimelineEvent, trace: ColumnarTrace, verb?: string): string | undefined {
  for (let row = stop.row; row >= 0; row--) {
    const traced = trace.at(row)
    if (traced.time < stop.time) break
    if (traced.type === 'observation' && traced.event.kind === 'service-exited' && traced.node === stop.host)
      return exitText(traced.event, verb)
  }
  return undefined
}

/** Adds the deploy's steps for each process whose exit, or whose activity after SIGTERM, is already in the story. */
export function withDeploys(story: UserStory, run: UserRun): UserStory {
  const { timeline, trace, nameOf } = run
  const signals = factsOf('service-signalled', 'note', timeline, trace)
  if (signals.length === 0) return story
  const stops = factsOf('process-stopped', 'stopped', timeline, trace)
  const told = (fact: Pick<Fact<'service-exited'>, 'index' | 'event'>, hint = ''): RankedStep => ({
    step: stepAt(
      { code: 'deploy' },
      `${nameOf(fact.event.host)} ${fact.event.text}. ${hint}`.trim(),
      fact.index,
      fact.event,
    ),
    worth: WORTH,
  })
  let { steps } = story
  for (const exit of factsOf('service-exited', 'note', timeline, trace)) {
    const own = signals.filter(signal => processOf(signal) === processOf(exit))
    const end = stops.find(stop => processOf(stop) === processOf(exit))?.index ?? exit.index
    const isInShutdown = ({ step: { event } }: RankedStep): boolean =>
      event !== null && event > own[0]!.index && event <= end && timeline.events[event]!.host === exit.event.host
    if (!steps.some(isInShutdown)) continue
    const withExit = ({ step }: RankedStep): RankedStep => ({
      step: { ...step, source: exit.data.source },
      worth: WORTH,
    })
    steps = [
      ...own.map(signal => told(signal, signal.data.signal === 'SIGKILL' ? GRACE_PERIOD : '')),
      ...(steps.some(({ step }) => step.event === end)
        ? steps.map(one => (one.step.event === end ? withExit(one) : one))
        : [...steps, told(exit)]),
    ]
  }
  return { ...story, steps }
}
