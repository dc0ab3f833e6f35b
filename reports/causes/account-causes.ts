/** Reports the causes that the account of the consumers has proved, in src/service/verdict/positions. */
import { type Cause, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import type { AccountEvidence } from '../../checkers/evidence/of-services.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { observedEvents } from '../story/observed-events.ts'
import type { Detector, DetectorContext } from './detector.ts'
import { claim, type ProvingEvent } from './proofs.ts'

export const accountCause = ({ cause, text, source, fix }: AccountEvidence, evidence: Cause['evidence']): Cause => ({
  ...causeOf(cause, `${text}.`, evidence, source),
  ...(fix !== undefined && { fix }),
})

/** Returns the commit that has omitted a partition, or the join of a new group. */
export function accountProof(
  { cause, host, time }: AccountEvidence,
  { timeline, trace }: DetectorContext,
): ProvingEvent | undefined {
  const isCommit = cause === 'commit-omits-partition'
  if (!isCommit && cause !== 'new-group-id') return undefined
  return observedEvents(isCommit ? 'service-commits' : 'service-joins', 'call', timeline, trace).findLast(
    ({ event }) => event.host === host && event.time <= time,
  )
}

export const beyondLimit: Detector = context => {
  const { account, id, topic, partition, offset } = serviceEvidence(context.finding)
  if (context.finding.anomaly !== 'limit-exceeded' || account === undefined) return []
  const record = id === undefined ? {} : { id, partition: partitionName(topic!, Number(partition)), offset: offset! }
  return [claim(accountCause(account, record), accountProof(account, context))]
}
