/** Adds tombstones and malformed values to the input, each between two valid records that must still be processed. */
import { isSingleSend } from '../../../config/input.ts'
import { brokenCopy } from '../../service/feeding.ts'
import { AddedRecords, allAt } from '../added-records.ts'
import type { Condition } from '../condition.ts'

export const brokenRecords: Condition = {
  name: 'brokenRecords',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  describe: () => 'a record is broken',
  whyNot: ({ input }) => (input.samples().flat().some(isSingleSend) ? undefined : 'no feed has records of its own'),
  apply(plan, _, service) {
    // If the service definition sets `brokenRecords`, every plan already contains such records.
    if (Object.values(service.feeding.broken).some(kinds => kinds.length > 0)) return plan
    const records = new AddedRecords(plan, service)
    const { given } = records
    const added = [...new Map(given.map(send => [send.topic, send])).values()].flatMap(model => {
      const first = records.placed(records.withAnyKey({ ...model, partition: null }), 0)
      const partition = records.partitionOf(first)!
      const good = () => records.inPartition(first, partition)
      const kinds = service.input.brokenKinds(model)
      return [first, ...kinds.flatMap(kind => [{ ...brokenCopy(good(), kind, keys => keys[0]!), partition }, good()])]
    })
    // The added records have the highest ids, so they are sent last.
    return records.planWith(allAt(added, given.at(-1)?.at ?? 0))
  },
}
