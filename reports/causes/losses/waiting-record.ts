/** Detects a service that keeps its last records in memory until another record arrives. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { attemptText, hasSucceeded } from '../../story/service/attempts.ts'
import { reportsMissingResult } from '../../story/finding-fields.ts'
import { commitAfter } from '../../story/service/service-commits.ts'
import { isSameProcess } from '../../story/observed-events.ts'
import { endOfProcess } from '../process-ends.ts'
import { claim } from '../proofs.ts'
import { type Detector, recordFields } from '../detector.ts'

export const waitingRecord: Detector = context => {
  const { finding, activity, timeline, trace } = context
  const read = activity?.reads.at(-1)
  if (!reportsMissingResult(finding) || activity === undefined || read === undefined) return []
  const isBegun = context.attempts.some(one => one.isWrite && one.index > read.index && one.ids.includes(activity.id))
  if (isBegun || endOfProcess(read, context) || commitAfter(read, activity.record, timeline, trace)) return []
  const control = context.control?.({ kind: 'further-record', id: Number(activity.id), readAt: read.event.time })
  const arrival = control?.inputs.find(({ id }) => !context.inputs?.some(one => one.id === id))
  const write = control?.attempts.find(
    one => one.isWrite && one.ids.includes(activity.id) && activity.isReportedSink(one.sink) && hasSucceeded(one),
  )
  if (!arrival || !write || write.event.time < arrival.time || !isSameProcess(write, read)) return []
  const who = context.nameOf(read.event.host)
  const text =
    `${who} read ${activity.name}, and neither wrote its result nor committed its offset. In a control run with one ` +
    `more record, it made the ${attemptText(write)} only after that record had arrived.`
  return [claim(causeOf('waits-for-next-record', text, recordFields(activity), write.event), read)]
}
