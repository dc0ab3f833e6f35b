/** Proposes single faults with which shrinking tries to replace all faults of a plan, once little input is left. */
import { isInputOperation } from '../../config/input.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { Fault, Target, TriggerEvent } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import { RECEIVER, SENDER } from '../scenarios/services.ts'

const MAX_OCCURRENCES = 4

/** Returns copies of the plan's last kill, one just after each of the first writes, or none if it has no kill. */
export function singleFaults({ faults, operations, topics }: Plan): readonly Fault[] {
  const kill = faults.findLast(({ action, isMoment }) => action.kind === 'crash' && isMoment !== true)
  const runs = operations.filter(operation => operation.f === 'run')
  const instances = runs.filter(({ deployment }) => deployment !== undefined)
  if (kill?.action.kind !== 'crash' || instances.length === 0) return []
  const { id, action } = kill
  const writes: [TriggerEvent, Target][] = [[{ kind: 'dependency-used', name: 'call' }, RECEIVER]]
  if (runs.length > instances.length) writes.push([{ kind: 'database-commit', phase: 'durable' }, RECEIVER])
  for (const { client: host } of topics.length > 1 ? instances : [])
    writes.push([{ kind: 'request-sent', apiKey: ApiKey.Produce, host }, SENDER])
  const length = Math.min(MAX_OCCURRENCES, operations.filter(isInputOperation).length + 1)
  return Array.from({ length }, (_, index) =>
    writes.map(([on, target]): Fault => ({
      id,
      when: { on, nth: index + 1, after: 1 },
      action: { ...action, machine: false, target },
    })),
  ).flat()
}
