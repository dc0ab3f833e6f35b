/**
 * Detects a process that handled two records of one key concurrently, so that the later record overtook the earlier.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Attempt } from '../../story/service/attempts.ts'
import { reportsReordering, reportedIds, userText } from '../../story/finding-fields.ts'
import { idsIn, isSameProcess } from '../../story/observed-events.ts'
import { type Detector, idAt, type DetectorContext } from '../detector.ts'
import { claim } from '../proofs.ts'

const TOGETHER_US = 50_000

export const keyInParallel: Detector = context => {
  const { finding, attempts, nameOf } = context
  if (!reportsReordering(finding)) return []
  const [ofEarlier = [], [later] = []] = [...reportedIds(finding), ...idsIn(userText(finding))]
    .map(id => deliveriesOf(id, context))
    .filter(deliveries => deliveries.length > 0)
    .sort(([a], [b]) => a!.offset - b!.offset)
  // Another process may have had the earlier record before.
  const earlier = later && ofEarlier.find(({ read }) => isSameProcess(read, later.read))
  if (earlier === undefined || later?.partition !== earlier.partition) return []
  const writesOf = (id: string) => attempts.filter(({ isWrite, ids }) => isWrite && ids.includes(id))
  const first = writesOf(earlier.id)
  const second = writesOf(later.id)
  // An error, a restart or a retry topic can also reorder records. In those cases, we blame concurrency only if the two
  // writes began at almost the same time.
  const isPlain = first.every(one => one.error === undefined && isSameProcess(one, earlier.read))
  const overtakenBy = (write: Attempt) => first.find(one => one.sink === write.sink && isSameProcess(one, write))
  const overtaking = second.find(write => {
    const own = overtakenBy(write)
    if (!isPlain && !(own && Math.abs(write.event.time - own.event.time) < TOGETHER_US)) return false
    if (own === undefined || own.index === write.index) return false
    // An HTTP call and its response are one event, so two calls are concurrent if they have the same time.
    return write.index < (own.end?.index ?? Infinity) || (own.kind === 'call' && write.event.time === own.event.time)
  })
  if (overtaking === undefined || !isSameProcess(overtaking, earlier.read)) return []
  const text =
    `${nameOf(overtaking.event.host)} began its ${overtaking.kind} for record ${later.id} before that for record ` +
    `${earlier.id} had ended, which comes earlier in ${earlier.partition}.`
  const evidence = { id: Number(earlier.id), laterId: Number(later.id), partition: earlier.partition }
  return [claim(causeOf('key-in-parallel', text, evidence, overtaking.event), overtaking, overtakenBy(overtaking))]
}

function deliveriesOf(id: string, { reads, timeline }: DetectorContext) {
  return reads.flatMap(read =>
    read.data.partitions.flatMap(({ topic, partition: index, firstOffset, lastOffset }) => {
      const partition = partitionName(topic, index)
      return Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth) => firstOffset + nth)
        .filter(offset => idAt(partition, offset, timeline) === id)
        .map(offset => ({ id, read, partition, offset }))
    }),
  )
}
