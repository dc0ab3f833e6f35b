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

/** A server returns these errors for another operation than the usual error of their injection point. */
const OPERATIONS: Partial<Record<RefusalError, Refusal['operation']>> = {
  'serialization-failure': 'isolated-write',
  'too-many-connections': 'connect',
  'too-many-clients': 'store-connect',
  SQLITE_BUSY: 'sqlite-lock',
  NOT_ENOUGH_REPLICAS: 'produce-all',
}

/** Such an error refuses a new connection, so the experiment must first end the one that is in use. */
export const refusesConnection = (error: string | undefined): boolean =>
  error === 'too-many-connections' || error === 'too-many-clients'

interface Circumstances {
  /** The service writes at REPEATABLE READ or SERIALIZABLE. */
  readonly hasIsolatedWrites: boolean
  /** It is the first request to its server. A pool makes connections for all of them alike. */
  readonly isFirst: boolean
}

export const withFurtherErrors = <Point extends InjectionPoint>(points: readonly Point[], hasIsolatedWrites: boolean) =>
  points.map((point): Point => {
    const isFirst = point === points.find(one => one.protocol === point.protocol && one.name.startsWith('before'))
    return { ...point, errors: furtherErrorsAt(point, { hasIsolatedWrites, isFirst }) }
  })

/**
 * Returns the errors that docs/reference/faults.md lists for such a request, apart from the usual one, and from those
 * of the faults `cut` and `delay`. A service may retry one error, and take another for a duplicate or for bad input.
 */
export function furtherErrorsAt(point: InjectionPoint, { hasIsolatedWrites, isFirst }: Circumstances): RefusalError[] {
  const { protocol, kind, acks, endsTransaction, inTransaction } = point
  const when = (applies: boolean, ...errors: RefusalError[]): RefusalError[] => (applies ? errors : [])
  const isWrite = kind === 'write' && endsTransaction !== true
  switch (protocol) {
    case 'http':
      return ['no-response']
    case 'kafka':
      return [
        ...when(kind === 'commit', 'TOPIC_AUTHORIZATION_FAILED', 'GROUP_AUTHORIZATION_FAILED', 'UNKNOWN_SERVER_ERROR'),
        ...when(isWrite, 'MESSAGE_TOO_LARGE', 'TOPIC_AUTHORIZATION_FAILED'),
        ...when(isWrite && acks === -1, 'NOT_ENOUGH_REPLICAS'),
      ]
    case 'database':
      return []
    case 'postgres':
      return [
        ...when(isWrite, 'deadlock', 'terminated'),
        ...when(endsTransaction !== true, 'statement-timeout', 'lock-timeout'),
        ...when(isWrite && hasIsolatedWrites && inTransaction !== undefined, 'serialization-failure'),
        ...when(isFirst, 'too-many-connections'),
      ]
    case 'sqlite':
      // After its first write, a transaction holds the lock.
      return [...when(isWrite && inTransaction !== 'other', 'SQLITE_BUSY'), 'SQLITE_IOERR']
    default:
      return [
        // Outside a transaction, MongoDB retries a conflict by itself.
        ...when(isWrite && (protocol !== 'mongodb' || inTransaction !== undefined), 'conflict'),
        ...when(isWrite, 'unavailable', 'full'),
        ...when(isFirst, 'too-many-clients'),
      ]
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
