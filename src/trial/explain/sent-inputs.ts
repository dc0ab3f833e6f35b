/** Lists the input that a run has sent to a user's code. */
import { idsByOffset } from '../../../reports/page/record-ids.ts'
import type { SentInput } from '../../../reports/story/input-steps.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { showData } from '../../../workloads/user/input/stored-data.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { isInputOperation } from '../../config/input.ts'
import { hasUserCode } from '../../config/workload-kind.ts'
import type { History } from '../../history/operation.ts'
import type { Plan } from '../../plan/plan.ts'

/** The records and requests that were sent to a user's code, by time. None for a workload that ships. */
export function sentInputs({ operations }: Plan, workload: Workload, history: History): SentInput[] {
  if (!hasUserCode(workload)) return []
  const { input } = workload
  const { firstId } = workload.userCode
  const planned = new Map(operations.filter(isInputOperation).map(operation => [operation.id, operation]))
  const places = new Map(
    Object.entries(idsByOffset(history)).flatMap(([partition, ids]) =>
      // Of the copies of a record, the first one counts.
      Object.entries(ids)
        .map(([offset, id]) => [id, { partition, offset: Number(offset) }] as const)
        .toReversed(),
    ),
  )
  return history.flatMap(({ type, f, value, node = '', time, index }): SentInput[] => {
    if (type !== 'invoke' || (f !== 'send' && f !== 'request') || !Array.isArray(value)) return []
    const operation = planned.get(f === 'send' ? value[0]?.[2] : value[1] - firstId)
    if (operation?.f !== f) return []
    const id = firstId + operation.id
    const text = masked(input.describe(operation))
    const record = places.get(operation.id)
    const sent = { id, isRequest: f === 'request', text, host: node, time, operation: index, record: record ?? null }
    if (operation.f !== 'send') return [sent]
    const key = input.keyOf?.(operation) ?? null
    return [{ ...sent, ...(key !== null && { key: showData(key) }), ...(operation.broken && { isBroken: true }) }]
  })
}
