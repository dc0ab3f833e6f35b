/**
 * Builds the findings about steps (input records and requests) that miss or repeat a result even without faults. Each
 * has the line that would declare this behaviour, and says what that line would hide.
 */
import { serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { sinkPattern } from '../../definition/sinks.ts'
import type { CheckedStep } from './check-ids.ts'
import type { CheckedRun } from './id-findings.ts'
import { overtakingRecord, repeatedRecord } from './record-findings.ts'
import { repeatedRequest } from './request-findings.ts'
import { UPSTREAM_WAITS } from './timing-losses.ts'

const FILTER_INSTEAD =
  'If the service should ignore such records, select them in their feed with `filtered: ({ value }) => …`. If their content does not tell,'

export const subjectOf = ({ id, source, request }: CheckedStep): string =>
  request === undefined ? `Record ${id} of topic ${source}` : `Request ${id} (${source})`

/** Returns the reworded finding, or undefined if the step has its results without faults. */
export function missedWithoutFaults(
  loss: UserFinding,
  step: CheckedStep,
  { comparison, sinks, steps }: CheckedRun,
): UserFinding | undefined {
  const all = comparison.serialViolations?.filter(({ effects }) => effects === 0) ?? []
  const own = all.filter(({ id }) => id === step.id)
  if (own.length === 0) return undefined
  const missed = own.map(({ sink }) => sink).join(' or ')
  const title = `${subjectOf(step)} does not change ${missed}, even without faults.`
  const others = `Other ${step.request === undefined ? 'records' : 'requests'} of ${step.source} change ${own.length > 1 ? 'them' : 'it'}.`
  const evidence = { ...serviceEvidence(loss), isWithoutFaults: true }
  const { samples, isIgnored, dependsOnTiming, overtakes } = own[0]!
  const earlier = steps.find(({ id }) => id === overtakes)
  if (earlier !== undefined)
    return {
      ...loss,
      title: `${subjectOf(step)} misses ${missed} if it overtakes record ${earlier.id} of topic ${earlier.source}.`,
      because:
        'A run without faults that reads the partitions one after the other shows that. If upstream waits until the ' +
        `earlier record is handled, declare \`${UPSTREAM_WAITS}\`, which hides any such loss.`,
      evidence: { ...evidence, ...serviceEvidence(overtakingRecord(step, earlier)), accept: '' },
    }
  if (samples !== undefined) {
    const acceptInFeed = `filtered: [${samples.join(', ')}]`
    const because =
      `${others} If the service should ignore sample ${samples.join(' and ')}, give the feed \`${acceptInFeed}\`, ` +
      'which hides that these records have no result.'
    return { ...loss, title, because, evidence: { ...evidence, accept: '', acceptInFeed } }
  }
  const lines = own.map(({ sink, isLogin }) => sinks.line(sink, isLogin ? { role: 'bookkeeping' } : { optional: true }))
  const hidden = own.every(({ isLogin }) => isLogin)
    ? "If it is a login, the role 'bookkeeping' declares that, and hides every missing or repeated call."
    : `${isIgnored === true ? FILTER_INSTEAD : 'If only some should,'} \`optional\` declares that, and hides any input that the service drops there without faults.`
  const byTiming = dependsOnTiming && {
    title: `${subjectOf(step)} misses ${missed} with some timing, even without faults.`,
    because: `It does not if the same input comes in the same order at other times. ${hidden}`,
  }
  const accept = lines.join(', ')
  return { ...loss, title, because: `${others} ${hidden}`, ...byTiming, evidence: { ...evidence, accept } }
}

export function repeatedWithoutFaults({ comparison, steps }: CheckedRun): readonly UserFinding[] {
  return (comparison.serialViolations ?? []).flatMap(({ id, sink, effects }) => {
    const step = steps.find(one => one.id === id)
    if (effects === 0 || step === undefined) return []
    const repeat = { sink, effects: [], expected: 1, isAllowed: false }
    const finding = step.request === undefined ? repeatedRecord(step, repeat) : repeatedRequest(step, repeat)
    const acceptInFeed = `times: { '${sinkPattern(sink)}': ${effects} }`
    return {
      ...finding,
      title: `${subjectOf(step)} has ${effects} equal side effects in ${sink}, even without faults.`,
      because: `If each input should have ${effects}, give it \`${acceptInFeed}\`, which hides that they are equal.`,
      evidence: { ...finding.evidence, isWithoutFaults: true, accept: '', acceptInFeed },
    }
  })
}
