/** Builds story steps for the signals with which a deploy stopped a process, and for the work that it left pending. */
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import { exitText } from '../trace/words/deploys.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, observedEvents, processOf } from './observed-events.ts'

const GRACE_PERIOD_HINT = '`gracePeriodMs` says how long it may take.'

/** Returns a phrase such as `ends (exit code 143)` if a deploy stopped the process. */
export function endInDeploy(stop: TimelineEvent, trace: ColumnarTrace, verb?: string): string | undefined {
  // The exit is traced at the same time as the stop, in an earlier row.
  for (let row = stop.row; row >= 0; row--) {
    const traced = trace.at(row)
    if (traced.time < stop.time) break
    if (traced.type === 'observation' && traced.event.kind === 'service-exited' && traced.node === stop.host)
      return exitText(traced.event, verb)
  }
  return undefined
}

/** Adds the deploy's steps for each process whose exit, or whose activity after SIGTERM, is already in the story. */
export function withDeploys(story: readonly StoryStep[], { timeline, trace, nameOf }: ServiceRun): StoryStep[] {
  const signals = observedEvents('service-signalled', 'note', timeline, trace)
  const stops = observedEvents('process-stopped', 'stopped', timeline, trace)
  const deployStep = ({ index, event }: EventOfProcess, hint = ''): StoryStep =>
    stepAt({ code: 'deploy' }, `${nameOf(event.host)} ${event.text}. ${hint}`.trim(), index, event)
  let steps = [...story]
  for (const exit of observedEvents('service-exited', 'note', timeline, trace)) {
    const ownSignals = signals.filter(signal => processOf(signal) === processOf(exit))
    const end = stops.find(stop => processOf(stop) === processOf(exit))?.index ?? exit.index
    const isInShutdown = ({ event }: StoryStep): boolean =>
      event !== null && event > ownSignals[0]!.index && event <= end && timeline.events[event]!.host === exit.event.host
    if (ownSignals.length === 0 || !steps.some(isInShutdown)) continue
    const signalSteps = ownSignals.map(signal =>
      deployStep(signal, signal.data.signal === 'SIGKILL' ? GRACE_PERIOD_HINT : ''),
    )
    // If the story already shows the end of the process, that step only gets the source line of the exit.
    if (steps.some(({ event }) => event === end))
      steps = steps.map(step => (step.event === end ? { ...step, source: exit.data.source } : step))
    else steps.push(deployStep(exit))
    steps.unshift(...signalSteps)
  }
  return steps
}
