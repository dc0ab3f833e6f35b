/** Detects a service that fetched with read_uncommitted and received a record of an aborted transaction. */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { reportedIds } from '../story/finding-fields.ts'
import { isAborted, leaderAppends } from '../story/cluster/leader-appends.ts'
import { attemptLog } from '../story/service/attempt-log.ts'
import { claim } from './proofs.ts'
import { type Detector, recordFields, type DetectorContext } from './detector.ts'

const READ_UNCOMMITTED = 0

export const abortedRead: Detector = context => {
  const { finding, timeline, nameOf } = context
  if (finding.anomaly !== 'handled-uncommitted') return []
  const [id] = reportedIds(finding)
  const appends = leaderAppends(timeline)
  return attemptLog(context).deliveries.flatMap(({ input, record, start: { index, event } }) => {
    if (input.id !== id || record === undefined) return []
    const append = appends.findLast(
      one => one.partition === record.partition && one.offset === record.offset && one.batch.from <= event.time,
    )
    if (append === undefined || !isAborted(append, timeline) || !readsUncommitted(event.host, context)) return []
    const text =
      `${nameOf(event.host)} fetches with isolation.level=read_uncommitted, and gets ${input.name}, whose ` +
      'transaction is aborted.'
    const cause = causeOf('read-uncommitted', text, recordFields({ id: input.id, record }))
    return [claim(cause, { index })]
  })
}

/** With read_committed a broker sends aborted records too, and a client that delivers them has a bug of its own. */
function readsUncommitted(host: string, { timeline: { messages, hosts }, trace }: DetectorContext): boolean {
  const { length, api, apis, from, row } = messages
  const request = apis.indexOf('Fetch') * 2
  const levels = new Set<number>()
  for (let at = 0; at < length; at++) {
    const sent = api[at] === request && hosts[from[at]!]?.name === host ? trace.at(row[at]!) : undefined
    if (sent?.type === 'frame') levels.add((sent.frame.body as { readonly isolationLevel: number }).isolationLevel)
  }
  return levels.size === 1 && levels.has(READ_UNCOMMITTED)
}
