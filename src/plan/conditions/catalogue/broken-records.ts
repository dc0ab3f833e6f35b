/** Adds tombstones and malformed values to the input, each between two valid records that must still be processed. */
import { isSingleSend } from '../../../config/input.ts'
import { brokenCopy } from '../../service/feeding.ts'
import { AddedRecords, allAt } from '../added-records.ts'
import type { Condition } from '../condition.ts'
import { kindsForValue, kindOfValue } from '../../../config/feeding.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'

/** The id of a record selects its shape or its wrong field, so this many consecutive ids give all shapes. */
const FORMS = 6

export const brokenRecords: Condition = {
  name: 'brokenRecords',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  describe: kinds =>
    kinds === 'tombstone' ? 'a record is a tombstone' : `a record is broken${kinds && ` (${kinds})`}`,
  whyNot: ({ input }) => (input.samples().flat().some(isSingleSend) ? undefined : 'no feed has records of its own'),
  apply(plan, value, service) {
    // If the service definition sets `brokenRecords`, every plan already contains such records.
    if (Object.values(service.feeding.broken).some(kinds => kinds.length > 0)) return plan
    const records = new AddedRecords(plan, service)
    const { given } = records
    const added = [...new Map(given.map(send => [send.topic, send])).values()].flatMap(model => {
      const first = records.withPartition(records.withAnyKey({ ...model, partition: null }), 0)
      const partition = records.partitionOf(first)!
      const good = () => records.inPartition(first, partition)
      const kinds = kindsForValue(service.input.brokenKinds(model), value)
      return [first, ...kinds.flatMap(kind => [{ ...brokenCopy(good(), kind, keys => keys[0]!), partition }, good()])]
    })
    const varied = added
      .filter(({ broken }) => broken === 'other-shape' || broken === 'wrong-type')
      .flatMap(model => [
        ...Array.from({ length: FORMS }, () => ({ ...records.like(model), broken: model.broken! })),
        records.inPartition(model, model.partition!),
      ])
    // The added records have the highest ids, so they are sent last.
    return records.planWith(allAt([...added, ...varied], given.at(-1)?.at ?? 0))
  },
}

/** Explains why a run cannot have the single kind that this value of the condition names. */
export function whyNotOfKind(value: number, { conditions, input }: ServiceFacts): string | undefined {
  const kind = kindOfValue(value)
  if (kind === undefined) return undefined
  if (conditions.ofInput.brokenRecords) return 'the field `brokenRecords` of its definition chooses the kinds'
  const kinds = input.samples().flat().filter(isSingleSend).flatMap(input.brokenKinds)
  return kinds.includes(kind) ? undefined : `no feed can have the kind ${kind}`
}
