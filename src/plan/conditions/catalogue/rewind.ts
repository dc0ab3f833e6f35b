/** An operator stops the consumers when they have read all input, and resets their groups to where they began. */
import type { Condition } from '../condition.ts'
import { whyNoFeeds, whyRepeatsPass, withOperator } from '../some-steps.ts'

export const rewind: Condition = {
  name: 'rewind',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  // Consuming the input again would mask any loss of records in the first pass.
  hides: [
    'addedPartitions',
    'lateTopics',
    'brokenRecords',
    'backlog',
    'latency',
    'recordSize',
    'kafkaOutage',
    'idleTime',
    'downtime',
    'clockSkew',
    'recordAge',
    'ordered',
  ],
  describe: () => 'an operator rewinds the group',
  whyNot: service => whyNoFeeds(service) ?? whyRepeatsPass(service, 'rewind'),
  apply: withOperator,
}
