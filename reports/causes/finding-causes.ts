/** Detects the causes whose evidence is already in the finding, because the verdict depended on it. */
import { builtInEvidence, serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { duration } from '../../src/base/text/words.ts'
import { EPOCH_MS, msToUs } from '../../src/base/time.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { sinkName } from '../../src/base/names/sink-name.ts'
import { isIdentifier, valuesIn } from '../chain/values.ts'
import { containsRecord, type PartitionOffset } from '../story/find-subject.ts'
import { touchesSink } from '../story/service/row-match.ts'
import { isHarness } from '../story/host-names.ts'
import { observedEvents } from '../story/observed-events.ts'
import { mayHaveWritten, attemptLog, type ServiceAttempt, soleInputOf } from '../story/service/attempt-log.ts'
import { hasSucceeded } from '../story/service/attempts.ts'
import { isControl } from '../story/service/service-queries.ts'
import { accountCause } from './account-causes.ts'
import { lateStart } from './losses/late-start.ts'
import { type Detector, type DetectorContext, idAt, recordFrom } from './detector.ts'
import { claim } from './proofs.ts'

export const endlessLoop: Detector = ({ finding, timeline, reads, nameOf }) => {
  const { livelock } = serviceEvidence(finding)
  if (finding.anomaly !== 'no-progress' || livelock === undefined) return []
  const { host, partition, offset, rounds, committed } = livelock
  const record = { partition, offset: recordFrom(partition, offset, timeline) }
  const id = idAt(partition, record.offset, timeline)
  const fetches = reads.filter(read => read.event.host === host && containsRecord(read, record))
  const first = fetches[0]
  const last = fetches.at(-1)
  if (first === undefined || last === undefined) return []
  const although = committed === null ? '' : `, although it had committed offset ${committed}`
  const text = `${nameOf(host)} fetched ${partition} ${rounds} times in a row from offset ${offset}${although}.`
  const evidence = { id: id === undefined ? null : Number(id), partition, offset, rounds, committed }
  return [claim(causeOf('position-not-advanced', text, evidence, last.event.source), last, first)]
}

export const beganAtEnd: Detector = context => {
  const { finding, timeline, trace, reads } = context
  const { id, topic, partition, offset, beganAt, account } = serviceEvidence(finding)
  const name = `${topic}-${partition}`
  // The checker reports `skipped-by-new-group` only for consumers that asked for their committed offsets.
  if (finding.anomaly === 'never-handled' && typeof id === 'number' && typeof offset === 'number')
    return lateStart({ id, partition: name, offset }, context)
  if (finding.anomaly !== 'skipped-by-new-group' || beganAt === undefined || account === undefined) return []
  const start =
    observedEvents('client-position-reset', 'polled', timeline, trace).find(
      ({ data, event }) =>
        partitionName(data.topic, data.partition) === name && data.to === beganAt && !isHarness(event.host),
    ) ?? reads.find(({ data }) => data.partitions.some(one => partitionName(one.topic, one.partition) === name))
  if (start === undefined) return []
  return [claim(accountCause(account, { id: id!, partition: name, offset: offset!, beganAt }), start)]
}

export const oldTimestamp: Detector = context => {
  const { finding, timeline } = context
  const { id, expired } = serviceEvidence(finding)
  // A timestamp from within the run is not too old. Such a record expired because the retention is short.
  if (expired === undefined || expired.timestamp >= EPOCH_MS) return []
  const text =
    `The service wrote to ${expired.partition} with timestamps up to ${new Date(expired.timestamp).toISOString()}. ` +
    `Retention counts from the timestamp, and retention.ms is ${expired.retentionMs}.`
  const send = attemptLog(context).attempts.find(
    one => one.ids.includes(String(id)) && one.sink === sinkName('topic', expired.partition.replace(/-\d+$/, '')),
  )
  const index = timeline.events.findIndex(
    ({ kind, about }, at) => at > (send?.index ?? 0) && kind === 'retention' && about.includes(expired.partition),
  )
  return index < 0 ? [] : [claim(causeOf('old-timestamp', text, expired), { index }, send)]
}

const ends = <T>(items: readonly T[]): T[] => items.filter((_, at) => at === 0 || at === items.length - 1)

export const repeatedInput: Detector = context => {
  const { finding } = context
  const { id, place: sink, repeatedBy } = serviceEvidence(finding)
  if (finding.anomaly !== 'handled-twice' || repeatedBy === undefined) return []
  const repeat = {
    upstream: `Upstream sent record ${id} a second time, at another offset`,
    caller: `The caller sent request ${id} a second time`,
    operator: `An operator reset the group to an offset before record ${id}`,
  }[repeatedBy]
  const text = `${repeat}, and the service repeated its write to ${sink}.`
  const { deliveries, attempts } = attemptLog(context)
  const own = deliveries.filter(({ input }) => input.id === String(id))
  const writes = attempts.filter(one => mayHaveWritten(one) && one.ids.includes(String(id)) && touchesSink(one, sink!))
  const cause = causeOf('repeated-input', text, { id: id!, place: sink!, repeatedBy })
  return [claim(cause, ...ends(writes).reverse(), ...ends(own).map(({ start }) => start))]
}

export const callWithoutTimeout: Detector = ({ finding, attempts, nameOf }) => {
  const { id, call, waitedMs } = serviceEvidence(finding)
  if (finding.anomaly !== 'waited-too-long' || call === undefined || id === undefined || waitedMs === undefined)
    return []
  const attempt = attempts.find(one => one.kind === 'call' && one.end === undefined && one.ids.includes(String(id)))
  if (attempt === undefined) return []
  const who = nameOf(attempt.event.host)
  const text = `${who} waited ${duration(msToUs(waitedMs))} for its call ${call}, with record ${id} in work.`
  return [claim(causeOf('call-without-timeout', text, { id, call, waitedMs }, attempt.event.source), attempt)]
}

/** A record may have no id of its own. A value that no other record of its partition has then stands for it. */
function isForRecord(
  attempt: ServiceAttempt,
  { partition, offset }: PartitionOffset,
  { timeline }: DetectorContext,
): boolean {
  const own = attempt.deliveries.find(({ record }) => record?.partition === partition && record.offset === offset)
  if (own === undefined || soleInputOf(attempt) === own.input) return own !== undefined
  const { [offset]: text = '', ...others } = timeline.partitions[partition]?.records ?? {}
  const common = valuesIn(
    Object.values(others)
      .filter(other => other !== text)
      .join(' '),
  )
  const given = valuesIn(attempt.contents.join(' '))
  return [...valuesIn(text)].some(value => isIdentifier(value) && !common.has(value) && given.has(value))
}

export const overtakingStep: Detector = context => {
  const { finding, reads } = context
  const { id, topic, partition, offset, overtaken } = serviceEvidence(finding)
  if (overtaken === undefined) return []
  const own = { id: id!, partition: partitionName(topic!, Number(partition)), offset: offset! }
  const earlier = { ...overtaken, partition: partitionName(overtaken.topic, overtaken.partition) }
  const fetches = [own, earlier].map(record => reads.find(one => containsRecord(one, record)))
  const attempts = attemptLog(context).attempts.filter(hasSucceeded)
  const awaited = attempts.find(one => mayHaveWritten(one) && isForRecord(one, earlier, context))
  // This statement has looked for what the earlier record had not yet written.
  const early = attempts
    .filter(one => one.query !== undefined && !isControl(one.query.data) && !mayHaveWritten(one))
    .findLast(one => one.index < (awaited?.settledIndex ?? Infinity) && isForRecord(one, own, context))
  const text =
    `The service needs record ${earlier.id} of ${earlier.partition} before record ${id} of ${own.partition}, ` +
    'but Kafka keeps no order between these partitions.'
  return [claim(causeOf('overtaking-step', text, { ...own, overtaken }, early?.event), early, ...fetches, awaited)]
}

export const outputWithoutKey: Detector = context => {
  const { id, later, place: sink, outputPartitions } = builtInEvidence(context.finding)
  if (outputPartitions === undefined) return []
  const send = attemptLog(context).attempts.find(one => one.ids.includes(String(later!.id)) && touchesSink(one, sink!))
  const text = `The service sends to ${sink} without a key, so the records of one key are spread over its partitions.`
  const evidence = { id: id!, laterId: later!.id, place: sink!, outputPartitions }
  return [claim(causeOf('output-without-key', text, evidence, send?.event.source), send)]
}

export const commitsStopped: Detector = ({ finding }) => {
  const { limit, id, topic, partition, offset } = builtInEvidence(finding)
  if (limit !== 'uncommittedRecords') return []
  const name = partitionName(topic!, Number(partition))
  const text = `The service goes on fetching ${name} after the faults, but its commits do not pass offset ${offset}.`
  return [{ cause: causeOf('commits-stopped', text, { id: id!, partition: name, offset: offset! }), proof: [] }]
}
