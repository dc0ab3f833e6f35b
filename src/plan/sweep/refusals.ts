/** Chooses the error with which a database, HTTP host or broker refuses requests. Real servers return each of them. */
import type { ActionOf } from '../../nemesis/fault.ts'
import type { Micros } from '../../base/time.ts'
import type { Target } from '../../nemesis/target.ts'
import type { DatabaseName } from '../../config/databases.ts'
import type { InjectionPoint } from '../../config/injection-point.ts'
import type { InjectedResponse } from '../../base/failure-response.ts'

type Refusal = ActionOf<'sql-error' | 'store-error' | 'http-error' | 'broker-error'>
type Choice = readonly [kind: Refusal['kind'], operation: Refusal['operation'], error: Refusal['error']]

/** @param target the machine on which the operation is observed */
export function refusalOf(
  step: InjectionPoint,
  target: Target,
  durationUs: Micros,
  response?: InjectedResponse,
): Refusal {
  const [kind, operation, error] = choiceFor(step)
  const { scope } = step
  return {
    kind,
    operation,
    error,
    ...(response !== undefined && { error: 'response', response }),
    ...(scope !== undefined && { scope }),
    target,
    once: false,
    durationUs,
  }
}

/** All these errors are immediate. An error after a timeout would leave time for only a few retries. */
function choiceFor({ protocol, kind, endsTransaction }: InjectionPoint): Choice {
  switch (protocol) {
    case 'http':
      return ['http-error', 'call', '503']
    case 'kafka':
      if (kind === 'start') return ['broker-error', 'find-coordinator', 'COORDINATOR_NOT_AVAILABLE']
      // Clients retry the other errors of Produce for minutes, so the service would never see them.
      return kind === 'commit'
        ? ['broker-error', 'offset-commit', 'COORDINATOR_NOT_AVAILABLE']
        : ['broker-error', 'produce', 'UNKNOWN_SERVER_ERROR']
    case 'postgres':
    case 'database':
      if (endsTransaction === true) return ['sql-error', 'commit', 'terminated']
      return kind === 'write' ? ['sql-error', 'write', 'disk-full'] : ['sql-error', 'statement', 'terminated']
    case 'sqlite':
      return ['sql-error', 'sqlite-write', 'SQLITE_FULL']
    // Each store responds with its own code for these conditions.
    default:
      protocol satisfies DatabaseName
      if (endsTransaction === true) return ['store-error', 'store-commit', 'closed']
      return kind === 'write'
        ? ['store-error', 'store-write', 'read-only']
        : ['store-error', 'store-statement', 'unavailable']
  }
}
