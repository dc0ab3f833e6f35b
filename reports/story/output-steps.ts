/**
 * Builds story steps for a pipeline's attempts to write an output, in a finding of the exactly-once checker. The
 * checker reports only when each attempt began. The history also has its client and its end, which matters because the
 * first attempt may finish last.
 */
import { inputName } from '../../checkers/collections/exactly-once-checker.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { Finding } from '../../checkers/contract.ts'
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import type { FindingRun } from './checker-steps.ts'
import { eventsAt } from './events-at.ts'
import { appendStoryStep, leaderAppends } from './cluster/leader-appends.ts'
import type { StoryStep } from './story.ts'

/**
 * Replaces each of the checker's steps about an attempt with steps for its start and its end. If the finding is a
 * duplicate, the second output is the decisive step.
 */
export function withOutputs(
  steps: readonly StoryStep[],
  history: readonly Operation[],
  isDuplicate: boolean,
): StoryStep[] {
  const attempts = new Map(steps.map(step => [step, attemptStorySteps(history[step.operation ?? -1], history)]))
  const inTimeOrder = [...attempts.values()].flat().sort((a, b) => a.time! - b.time!)
  // With fewer than two confirmed outputs, it is not known when the attempt with an unknown outcome has committed.
  const second = inTimeOrder.filter(({ code }) => code === 'output-written')[1] ?? inTimeOrder.at(-1)
  return [...attempts]
    .flatMap(([step, replacements]) => (replacements.length === 0 ? [step] : replacements))
    .map(step => (isDuplicate && step === second ? { ...step, isDecisive: true } : step))
}

/**
 * Tells when an input without an output was appended, and which commit went past it. A pipeline records its inputs at
 * the end of the trial, so the checker's step about the input is later than the write.
 */
export function withSkippedInput(steps: StoryStep[], finding: Finding, { timeline, history }: FindingRun): StoryStep[] {
  const { input } = evidenceOf(finding)
  if (finding.anomaly !== 'missing-output' || !Array.isArray(input)) return steps
  const append = leaderAppends(timeline).findLast(one => one.partition === input[0] && one.offset === input[1])
  if (append === undefined) return steps
  const { partition, offset } = append
  const commits = Object.entries(timeline.groups).flatMap(([group, { committed }]): StoryStep[] => {
    const [time, commit] = committed[partition]?.find(([, one]) => one !== null && one.offset > offset) ?? []
    if (time === undefined || !commit?.by) return []
    const text = `${commit.by} commits offset ${commit.offset} of ${partition} for group ${group}, which is past that input.`
    // With the client's own event, the story does not tell the commit a second time.
    const confirmed = timeline.events.findIndex(
      one =>
        one.code === 'client-committed' &&
        one.time >= time &&
        one.host === commit.by &&
        one.fields.offsets.some(
          own => partitionName(own.topic, own.partition) === partition && own.offset === commit.offset,
        ),
    )
    const stored = eventsAt(timeline.events, time).find(at => timeline.events[at]!.code === 'offset-committed')
    const event = confirmed >= 0 ? confirmed : (stored ?? null)
    const fact = { code: 'committed', client: commit.by, partition, offset: commit.offset } as const
    return [
      {
        ...fact,
        text,
        time: timeline.events[confirmed]?.time ?? time,
        event,
        operation: null,
        source: null,
        isAdded: true,
      },
    ]
  })
  const others = steps.filter(({ operation }) => history[operation ?? -1]?.f !== 'input')
  return [appendStoryStep(append, 'the input', timeline), ...commits, ...others]
}

function attemptStorySteps(invocation: Operation | undefined, history: readonly Operation[]): StoryStep[] {
  if (invocation?.f !== 'output' || invocation.type !== 'invoke' || invocation.node === undefined) return []
  const { node: host, value } = invocation
  const completion = history.find(({ index, process }) => index > invocation.index && process === invocation.process)
  // The checker has its own step for an attempt that was aborted.
  if (completion?.type === 'fail') return []
  const input = inputName(value)
  const stepOf = (code: 'output-begun' | 'output-written', text: string, { time, index }: Operation): StoryStep => {
    return { code, text, host, time, event: null, operation: index, source: null, isAdded: true }
  }
  const steps = [stepOf('output-begun', `${host} begins to write the output for ${input}.`, invocation)]
  if (completion?.type === 'ok')
    steps.push(stepOf('output-written', `${host} has written the output for ${input}.`, completion))
  return steps
}
