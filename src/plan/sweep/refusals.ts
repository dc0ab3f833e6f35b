/** Chooses the error with which a database, HTTP host or broker refuses requests. Real servers return each of them. */
import type { ActionOf } from '../../nemesis/fault.ts'
import type { Micros } from '../../base/time.ts'
import type { Target } from '../../nemesis/target.ts'
import type { DatabaseName } from '../../config/databases.ts'
import type { InjectionPoint, RefusalError } from '../../config/injection-point.ts'
import type { AimedFault } from './experiment.ts'

type Refusal = ActionOf<'sql-error' | 'store-error' | 'http-error' | 'broker-error'>
type Choice = readonly [kind: Refusal['kind'], operation: Refusal['operation'], error: Refusal['error']]

/** @param target the machine on which the operation is observed */
export function refusalOf(
  step: InjectionPoint,
  target: Target,
  durationUs: Micros,
  { response, error: named }: { readonly [Field in 'response' | 'error']?: AimedFault[Field] | undefined } = {},
): Refusal {
  const [kind, usualOperation, usualError] = choiceFor(step)
  const error = named ?? usualError
  const operation = (named && OPERATIONS[named]) ?? usualOperation
  const { scope } = step
  return {
    kind,
    operation,
    error,
    ...(response !== undefined && { error: 'response', response }),
    ...(scope !== undefined && { scope }),
    target,
    // A process waits for the first call that gets no response, so its retry comes long after the fault.
    once: named === 'no-response',
    durationUs,
  }
}

/** A server returns these errors only for some of the requests of an injection point. */
const OPERATIONS: Partial<Record<RefusalError, Refusal['operation']>> = {
  'serialization-failure': 'isolated-write',
  SQLITE_BUSY: 'sqlite-lock',
  NOT_ENOUGH_REPLICAS: 'produce-all',
}

/**
 * Returns the errors that the manual lists for such a request, apart from the usual one and from a lost connection,
 * which is the fault `cut`. A service may retry one error, and take another for a duplicate or for bad input.
 * @param hasIsolatedWrites the service writes at REPEATABLE READ or SERIALIZABLE
 */
export function furtherErrorsAt(point: InjectionPoint, hasIsolatedWrites: boolean): readonly RefusalError[] {
  const { protocol, kind, acks, endsTransaction, inTransaction } = point
  if (endsTransaction === true) return []
  const when = (applies: boolean, error: RefusalError): readonly RefusalError[] => (applies ? [error] : [])
  switch (protocol) {
    case 'http':
      return ['no-response']
    case 'kafka':
      return [...when(kind === 'commit', 'UNKNOWN_SERVER_ERROR'), ...when(acks === -1, 'NOT_ENOUGH_REPLICAS')]
    case 'database':
      return []
    case 'postgres':
      if (kind !== 'write') return ['statement-timeout']
      return [
        'deadlock',
        'statement-timeout',
        ...when(hasIsolatedWrites && inTransaction !== undefined, 'serialization-failure'),
      ]
    case 'sqlite':
      // After its first write, a transaction holds the lock.
      return when(inTransaction !== 'other', 'SQLITE_BUSY')
    default:
      if (kind !== 'write') return []
      // Outside a transaction, MongoDB retries a conflict by itself.
      return [...when(protocol !== 'mongodb' || inTransaction !== undefined, 'conflict'), 'unavailable', 'full']
  }
}

/** The usual errors are immediate. An error after a timeout would leave time for only a few retries. */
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
