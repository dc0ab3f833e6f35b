/** The offsets of the input have gaps, as after compaction. */
import type { Condition } from '../condition.ts'
import { whyNoFeeds } from '../some-steps.ts'
import { AddedRecords, withChanged } from '../added-records.ts'

export const offsetGaps: Condition = {
  name: 'offsetGaps',
  kind: 'always',
  runtimes: ['entry', 'command', 'client'],
  describe: () => 'offsets have gaps',
  whyNot: whyNoFeeds,
  // Keyless records get a fixed partition, so that the filler records that create the gaps share their batch.
  apply(plan, _value, service) {
    const records = new AddedRecords(plan, service)
    return withChanged(
      plan,
      records.given.map(send => records.withPartition(send, send.at % records.partitionsOf(send))),
    )
  },
}
