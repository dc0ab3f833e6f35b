/**
 * Finds the topics that only get records after a fault, and whose role decides the verdict. A record in a dead-letter
 * topic is safe, and a record in a topic of alerts is lost. Only the definition can tell the two apart.
 *
 * Such a topic makes a required run unknown. Any other run gives a risk instead, or a gap for a `command`.
 */
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import { sinkName } from '../../../base/names/sink-name.ts'
import { count } from '../../../base/text/words.ts'
import { isRequiredTopic } from '../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { ServiceComparison } from '../comparison.ts'
import { type CheckedRun, checkedRunOf, idFindings } from '../ids/id-findings.ts'
import { entityStepsIn } from '../observation/entity-effects.ts'

/**
 * Returns the topics that neither `sinks` nor the baseline has, and that hold a step which is lost or repeated. With
 * the role `dead-letter`, that step would pass.
 */
export function topicsWithoutRole(definition: ResolvedService, run: RunObservation, comparison: ServiceComparison) {
  const { baseline, state } = comparison
  const { feeds, writes, allowed } = definition
  const checkedRun = checkedRunOf(definition, run, comparison)
  const { steps, sinks } = checkedRun
  const declaredTopics = new Set([...feeds, ...writes].map(({ name }) => sinkName('topic', name)))
  const isNew = (sink: string): boolean =>
    isTopic(sink) && sinks.of(sink).entry === undefined && !baseline.used.includes(sink)
  const stepsWithoutIdIn = entityStepsIn(steps.filter(({ isUnnamed }) => isUnnamed))
  const differs = (state?.differences[0] ?? state?.unknown) !== undefined
  // A step that carries no id can only be lost in the state, so any difference there may need the topic's role.
  const ofStepsWithoutId = new Set(
    run.effects.flatMap(one => (differs && isNew(one.sink) && stepsWithoutIdIn(one).length > 0 ? one.sink : [])),
  )
  for (const topic of run.intermediate) ofStepsWithoutId.delete(topic)
  if (!steps.some(({ reached }) => reached.some(isNew))) return [...ofStepsWithoutId]
  const losses = idFindings(checkedRun).filter(
    ({ anomaly }) => anomaly === 'never-handled' && !allowed.includes(anomaly),
  )
  const isLost = ({ id }: CheckedStep): boolean => losses.some(loss => serviceEvidence(loss).id === id)
  const decidesVerdict = (topic: string, step: CheckedStep): boolean => {
    // The definition names this topic as the input of a service, so that service must bring the record to its result.
    if (declaredTopics.has(topic) && run.intermediate.has(topic))
      return isLost(step) && step.hasResult && step.missed.every(sink => isRequiredTopic(sink, baseline))
    // After a write with an unknown outcome, a record may be both stored and dead-lettered.
    const isSurplus =
      state?.differences.some(({ place }) => place === topic) === true ||
      step.repeats.some(({ sink, isAllowed }) => sink === topic && !isAllowed && !allowed.includes('handled-twice'))
    return isLost(step) || (isSurplus && !declaredTopics.has(topic))
  }
  const topics = steps.flatMap(step => {
    // A record passes the retry topics before it reaches the dead-letter topic.
    const writtenAt = (topic: string) => run.writes.findLastIndex(({ sink, ids }) => sink === topic && ids.has(step.id))
    const newestFirst = step.reached.filter(isNew).sort((a, b) => writtenAt(b) - writtenAt(a))
    return newestFirst.filter(
      (topic, index) => (index === 0 || !run.intermediate.has(topic)) && decidesVerdict(topic, step),
    )
  })
  return [...new Set([...topics, ...ofStepsWithoutId])]
}

/** Returns why the trial is unknown, with the entry of `sinks` that would give the first such topic its role. */
export function whyRoleIsNeeded({ steps, baseline, sinks }: CheckedRun): string | undefined {
  const [topic] = baseline.topicsWithoutRole ?? []
  if (topic === undefined) return undefined
  const found = steps.filter(({ reached }) => reached.includes(topic))
  return (
    `add ${sinks.line(topic, { role: 'dead-letter' })} to \`sinks\` if that is a dead-letter topic. It has ` +
    `${count(found.length, 'record')} of this trial, and none in the baseline. If a record there still needs its ` +
    "result, as in a topic for retries or alerts, give it the role 'bookkeeping'"
  )
}
