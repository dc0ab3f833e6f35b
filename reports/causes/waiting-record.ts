/** Detects a service that keeps its last records in memory until another record arrives. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { attemptText, hasSucceeded } from '../story/attempts.ts'
import { reportsMissingResult } from '../story/finding-fields.ts'
import { commitAfter } from '../story/service-commits.ts'
import { isSameProcess } from '../story/observed-events.ts'
import { endOfProcess } from './process-ends.ts'
import { claim } from './proofs.ts'
import { type Detector, recordFields } from './scene.ts'
import { decisiveAt } from './stands.ts'

export const waitingRecord: Detector = scene => {
  const { finding, told, timeline, trace } = scene
  const read = told?.reads.at(-1)
  if (!reportsMissingResult(finding) || told === undefined || read === undefined) return []
  const isBegun = scene.attempts.some(one => one.isWrite && one.index > read.index && one.ids.includes(told.id))
  if (isBegun || endOfProcess(read, scene) || commitAfter(read, told.record, timeline, trace)) return []
  const control = scene.control?.({ kind: 'further-record', id: Number(told.id), readAt: read.event.time })
  const arrival = control?.inputs.find(({ id }) => !scene.inputs?.some(one => one.id === id))
  const write = control?.attempts.find(
    one => one.isWrite && one.ids.includes(told.id) && told.isReportedSink(one.sink) && hasSucceeded(one),
  )
  if (!arrival || !write || write.event.time < arrival.time || !isSameProcess(write, read)) return []
  const who = scene.nameOf(read.event.host)
  const text =
    `${who} read ${told.name}, and neither wrote its result nor committed its offset. In a control run with one ` +
    `more record, it made the ${attemptText(write)} only after that record had arrived.`
  const step = decisiveAt(`${who} reads ${told.name}, and keeps it until another record arrives.`, read)
  return [claim(causeOf('waits-for-next-record', text, recordFields(told), write.event), step)]
}
