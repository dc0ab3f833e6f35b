/** Collects what Kafka was seen to do in a trial that only a weak configuration permits. */
import type { Breach, CheckResult } from '../../../checkers/contract.ts'
import type { GuaranteeSet } from '../../../checkers/guarantees.ts'
import { kafkaLogChecker } from '../../../checkers/kafka-log/kafka-log-checker.ts'
import type { LostBatch } from './lost-batches.ts'

/** Guarantees whose breaches only `kafka-log` sees. */
const OF_HISTORY = ['send-order', 'monotonic-end']

/** @param results those of the checkers and monitors of Kafka */
export function seenBreaches(
  lost: readonly LostBatch[],
  results: readonly CheckResult[],
  { config }: GuaranteeSet,
): readonly Breach[] {
  const losses = lost.flatMap(({ key, baseOffset, lastOffset, wasCommitted }) =>
    // Without acks=all a record is acknowledged as soon as its leader has it.
    (wasCommitted ? ['read-stays', 'no-loss'] : config.acks === -1 ? [] : ['no-loss']).map((guarantee): Breach => ({
      guarantee,
      text: `Kafka lost records of ${key} from offset ${baseOffset}`,
      key,
      offsets: [baseOffset, lastOffset],
    })),
  )
  const found = results.flatMap(({ findings }) =>
    findings.flatMap(({ status, guarantee, anomaly, checker, key, offset }): Breach[] => {
      if (status !== 'allowed' || guarantee === null) return []
      // The offset in a finding of a monitor need not be that of a record.
      const isOfRecord = checker === kafkaLogChecker.name && key !== undefined && offset !== undefined
      const text = `Kafka showed ${anomaly}${key === undefined ? '' : ` in ${key}`}`
      return [
        {
          guarantee,
          text,
          ...(key === undefined ? {} : { key }),
          ...(isOfRecord ? { offsets: [offset, offset] } : {}),
        },
      ]
    }),
  )
  const unchecked = results.some(({ checker }) => checker === kafkaLogChecker.name)
    ? []
    : OF_HISTORY.map(guarantee => ({
        guarantee,
        text: `without the checker kafka-log Kafka may have broken ${guarantee}`,
      }))
  return [...losses, ...found, ...unchecked]
}
