/** Detects a pause that has stalled a partition, and a seek that has repeated committed records. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { builtInEvidence } from '../../../checkers/evidence/evidence.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { duration } from '../../../src/base/text/words.ts'
import { hasSucceeded } from '../../story/service/attempts.ts'
import { appliesTo, confirmedCommits, fetchControlCalls } from '../../story/service/client-calls.ts'
import { reportsDuplicate } from '../../story/finding-fields.ts'
import { observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { mayHaveWritten, attemptLog } from '../../story/service/attempt-log.ts'
import { claim } from '../proofs.ts'
import { type Detector, type FoundCause, recordFields, type DetectorContext } from '../detector.ts'
import { endOf, fieldsOf, NEVER_US, type StuckRecord, stuckText } from './stuck-records.ts'

/** The offset with which a client seeks to the end of a partition. */
const LATEST = -1

export function neverResumed(stuck: StuckRecord, context: DetectorContext): FoundCause[] {
  const { timeline, trace, attempts, nameOf } = context
  const owner = observedEvents('client-rebalance', 'group', timeline, trace).findLast(
    one =>
      one.data.change === 'assigned' &&
      one.data.partitions.some(({ topic, partition }) => partitionName(topic, partition) === stuck.partition) &&
      endOf(one, context) - one.event.time > NEVER_US,
  )
  if (owner === undefined) return []
  const pause = fetchControlCalls(context).findLast(
    one =>
      one.data.call !== 'seek' &&
      one.data.groupId === owner.data.groupId &&
      isSameProcess(one, owner) &&
      appliesTo(one, stuck.partition),
  )
  if (pause?.data.call !== 'pause') return []
  const end = endOf(pause, context)
  // A process is right to stay paused while it still works on its records, or waits for a response.
  const last = attempts.findLast(one => isSameProcess(one, pause) && (one.ids.length > 0 || !hasSucceeded(one)))
  if (end - Math.max(pause.event.time, last?.event.time ?? 0) < NEVER_US || (last && last.end === undefined)) return []
  const rebalance = owner.index > pause.index ? owner : undefined
  const text =
    `${stuckText(stuck)}: ${nameOf(pause.event.host)} called \`pause\`, and no \`resume\` followed in ` +
    `${duration(end - pause.event.time)}.${rebalance ? ' The pause outlasted a rebalance.' : ''}`
  const cause = causeOf('never-resumed', text, fieldsOf(stuck), pause.data)
  return [claim(cause, pause, rebalance)]
}

export const seeksBack: Detector = context => {
  const { finding, activity, nameOf } = context
  const { limit, amount = 0 } = builtInEvidence(finding)
  if (activity === undefined || !(reportsDuplicate(finding) || limit === 'rewoundOffsets' || limit === 'copies'))
    return []
  const { partition, offset } = activity.record
  const least = offset + (limit === 'rewoundOffsets' ? amount : 1)
  const commits = confirmedCommits(context).filter(one => one.partition === partition)
  const writes = attemptLog(context).attempts.filter(
    one => mayHaveWritten(one) && one.ids.includes(activity.id) && activity.isReportedSink(one.sink),
  )
  for (const seek of fetchControlCalls(context)) {
    const { data } = seek
    if (data.call !== 'seek' || data.offset === LATEST || data.offset > offset || !appliesTo(seek, partition)) continue
    const commit = commits.findLast(
      one => one.index < seek.index && one.offset >= least && one.groupId === data.groupId,
    )
    const again = writes.find(one => one.index > seek.index && isSameProcess(one, seek))
    const back = commits.find(one => one.index > seek.index && one.offset === offset && isSameProcess(one, seek))
    if (commit === undefined || (limit === 'rewoundOffsets' ? back : again) === undefined) continue
    const text =
      `The group had committed offset ${commit.offset} of ${partition}. Then ${nameOf(seek.event.host)} called ` +
      `\`seek\` with offset ${data.offset}, which lies before that.`
    const evidence = { ...recordFields(activity), committed: commit.offset, seekOffset: data.offset }
    const repeated = again === undefined ? [] : [writes[0], again]
    const cause = causeOf('seeks-back', text, evidence, data)
    return [claim(cause, seek, commit, ...repeated)]
  }
  return []
}
