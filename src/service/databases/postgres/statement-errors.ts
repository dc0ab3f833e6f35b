/**
 * Injects errors into the statements of PostgreSQL. The statement is replaced by one that PostgreSQL itself refuses, so
 * that transaction, locks and protocol are as after any error. Only the error's message is exchanged afterwards.
 */
import { classifySql, type SqlStatement } from '../../../base/sql/classify.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { InjectedErrorName, DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import type { Dependencies } from '../../hosting/dependencies/dependencies.ts'
import { idsIn } from '../../side-effects.ts'
import { errorFields, errorMessage, message, queryMessage, splitMessages } from './protocol.ts'
import type { Fatal } from './session-timeout.ts'
import type { SessionState, Unit } from './units.ts'
import { shortened } from '../../../base/text/shortened.ts'

/** Neither a portal nor a prepared statement has this name. */
const MISSING = 'kafka_trial_injected_error'
/** The delay of errors that follow a wait: the default `deadlock_timeout`, or a short statement or lock timeout. */
const WAITED_US = msToUs(1_000)
const MAX_SUBJECT = 400

const QUERIES: ReadonlySet<string> = new Set(['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'MERGE', 'CALL'])

interface Refusal extends Fatal {
  readonly afterUs: Micros
}

const REFUSALS: { readonly [Name in InjectedErrorName]?: Refusal } = {
  deadlock: { code: '40P01', text: 'deadlock detected', afterUs: WAITED_US },
  'statement-timeout': { code: '57014', text: 'canceling statement due to statement timeout', afterUs: WAITED_US },
  'lock-timeout': { code: '55P03', text: 'canceling statement due to lock timeout', afterUs: WAITED_US },
  'serialization-failure': { code: '40001', text: 'could not serialize access due to concurrent update', afterUs: 0 },
  'disk-full': { code: '53100', text: 'could not extend file "base/5/16384": No space left on device', afterUs: 0 },
}
export const TERMINATED: Fatal = { code: '57P01', text: 'terminating connection due to administrator command' }
const TOO_MANY: Fatal = { code: '53300', text: 'sorry, too many clients already' }

/**
 * What a fault does to a statement. `terminated` ends the session before the statement runs, and `connection-lost` ends
 * it in place of the response. Otherwise a failing `unit` runs instead, after a delay.
 */
export type StatementFate = 'terminated' | 'connection-lost' | { readonly unit: Unit; readonly afterUs: Micros }

export class StatementErrors {
  private readonly env: Env
  private readonly dependencies: Dependencies
  /** The record ids that each session's open transaction has mentioned, since its COMMIT mentions none. */
  private readonly ids = new WeakMap<SessionState, readonly number[]>()
  private readonly refusals = new WeakMap<Unit, Refusal>()

  constructor(env: Env, dependencies: Dependencies) {
    this.env = env
    this.dependencies = dependencies
  }

  /** @returns the error with which a fault refuses a new session, if any */
  atConnect({ connection: { peer } }: SessionState): Fatal | undefined {
    const use = { client: peer, operations: ['connect'], subject: 'a new session', ids: [] } as const
    return this.dependencies.use(this.env, use) && TOO_MANY
  }

  /** Decides whether a fault hits the unit. `isCommit` says that the unit would commit changes. */
  fateOf(session: SessionState, unit: Unit, isCommit: boolean): StatementFate | undefined {
    const [first] = unit.statements
    if (first === undefined || session.status === 'E' || runningAt(unit) < 0) return undefined
    const earlier = session.isInTransaction ? (this.ids.get(session) ?? []) : []
    const ids = [...new Set([...earlier, ...idsIn(first)])]
    this.ids.set(session, ids)
    const statements = classifySql(first, 'postgres')
    const begins = statements[0]?.verb === 'BEGIN'
    const injected = this.dependencies.use(this.env, {
      client: session.connection.peer,
      operations: operationsOf(statements.slice(begins ? 1 : 0), session, isCommit),
      subject: shortened(first.replace(/\s+/g, ' ').trim(), MAX_SUBJECT),
      ids,
    })
    if (injected === undefined) return undefined
    const refusal = REFUSALS[injected.error]
    if (refusal === undefined) return injected.error === 'terminated' ? 'terminated' : 'connection-lost'
    const failing = { ...unit, bytes: failingBytes(unit, begins) }
    this.refusals.set(failing, refusal)
    return { unit: failing, afterUs: refusal.afterUs }
  }

  isInjected(unit: Unit): boolean {
    return this.refusals.has(unit)
  }

  /** The response to a unit, with the injected error in the place of PostgreSQL's own. */
  responseTo(unit: Unit, response: Uint8Array): Uint8Array {
    const refusal = this.refusals.get(unit)
    if (refusal === undefined) return response
    return Buffer.concat(
      splitMessages(response).messages.map(one =>
        one.type === 'E' && errorFields(one).get('M')?.includes(MISSING) === true
          ? errorMessage('ERROR', refusal.code, refusal.text)
          : one.bytes,
      ),
    )
  }
}

/** Classifies statements for the choice of faults. BEGIN, SET, ROLLBACK and the like get no faults. */
function operationsOf(
  statements: readonly SqlStatement[],
  session: SessionState,
  isCommit: boolean,
): readonly DependencyOperation[] {
  const verb = statements[0]?.verb ?? ''
  if (verb === 'COMMIT') return isCommit && session.isInTransaction ? ['commit'] : []
  if (!QUERIES.has(verb)) return []
  if (statements.every(({ writes }) => writes.length === 0)) return ['statement']
  const isIsolated = session.isInTransaction && session.isIsolated
  return [
    'write',
    'statement',
    ...(isIsolated ? (['isolated-write'] as const) : []),
    ...(isCommit ? (['commit'] as const) : []),
  ]
}

/** Returns the index of the first message that runs a statement, or -1 if the unit only binds, as for a cursor. */
const runningAt = ({ bytes }: Unit): number =>
  splitMessages(bytes).messages.findIndex(({ type }) => type === 'Q' || type === 'E')

/** Parse, Bind and Describe still succeed, as they do when a statement fails while it runs. */
function failingBytes(unit: Unit, begins: boolean): Uint8Array {
  const { messages } = splitMessages(unit.bytes)
  const at = runningAt(unit)
  const failing =
    messages[at]?.type === 'Q'
      ? queryMessage(`${begins ? 'begin; ' : ''}execute ${MISSING}`)
      : message('E', MISSING, new Uint8Array(4))
  return Buffer.concat(messages.map((one, index) => (index === at ? failing : one.bytes)))
}
