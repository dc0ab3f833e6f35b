/** Checks the calls of an API key by key against the consistency that it promises, and counts its stale reads. */
import { groupBy } from '../../src/base/group-by.ts'
import type { CheckContext } from '../contract.ts'
import type { ApiCounts } from '../sinks.ts'
import { evidenceFor } from '../evidence/evidence.ts'
import type { CallEvidence } from '../evidence/of-services.ts'
import { linearizabilityChecker, possibleText } from '../linearizability/linearizability-checker.ts'
import { describeCall, type Model } from '../linearizability/model.ts'
import { MODELS } from '../linearizability/models.ts'
import { type ApiCall, historyOf, isOk } from './calls.ts'
import { isItemRead, lostItems } from './created-items.ts'
import { KeyReads, type BrokenPromise, type WeakConsistency } from './weak-consistency.ts'
import { coded, firstReason } from '../verdict.ts'

/** What the callers of an API may rely on. */
export type Consistency = 'linearizable' | WeakConsistency

export interface ApiPromise {
  readonly model: Model
  readonly functions: readonly string[]
  readonly consistency: readonly Consistency[]
}

interface CallFinding {
  readonly anomaly: 'nonlinearizable' | BrokenPromise['anomaly']
  readonly title: string
  readonly because: string
  readonly evidence: CallEvidence
}

/** Many writes with an unknown outcome make a search exponential, and a trial must end. */
const SEARCH_STEPS = 5_000_000
const LAST_WRITES = 3

const TEXTS: Readonly<Record<BrokenPromise['anomaly'], readonly [title: string, because: string]>> = {
  'own-write-not-read': [
    'A caller did not read its own write.',
    'A read must reflect every write that was acknowledged to the same caller before it.',
  ],
  'nonmonotonic-read': [
    'A caller read an older state than it had read before.',
    'A read must reflect every write that an earlier read of the same caller has reflected.',
  ],
  'not-converged': [
    'The instances did not converge on the acknowledged writes after the faults had ended.',
    'Once writes and faults have ended, all instances must return the same state, with every acknowledged write.',
  ],
  'unwritten-value': [
    'A read returned a value that was not written.',
    'A read may return only values of writes that had begun and did not fail, and each element of a set only once.',
  ],
}

/** Undefined unless the API is a register, or a set that only grows. */
export function dataTypeOf({ model, functions }: Omit<ApiPromise, 'consistency'>): 'register' | 'set' | undefined {
  const has = (write: string): boolean => String(functions.toSorted()) === String(['read', write].sort())
  if (model === MODELS['set']) return has('add') ? 'set' : undefined
  return (model === MODELS['register'] || model === MODELS['cas-register']) && has('write') ? 'register' : undefined
}

/** The read of an older item says nothing about the current value of its key. */
const byKey = (calls: readonly ApiCall[]) => [
  ...groupBy(
    calls.filter(call => !isItemRead(call)),
    ({ key }) => key,
  ).values(),
]

/** Empty unless the API is a register or a set. */
export function readsByKey(calls: readonly ApiCall[], promise: ApiPromise): readonly KeyReads[] {
  const type = dataTypeOf(promise)
  return type === undefined ? [] : byKey(calls).map(own => new KeyReads(own, type))
}

export function checkCalls(calls: readonly ApiCall[], promise: ApiPromise, context: CheckContext) {
  const { model, consistency } = promise
  const weak = consistency.filter(one => one !== 'linearizable')
  const searches = weak.length < consistency.length ? byKey(calls).map(own => search(own, model, context)) : []
  const all = weak.length === 0 ? [] : readsByKey(calls, promise)
  const checkable = all.filter(({ hasUniqueValues }) => hasUniqueValues)
  const violations = checkable.flatMap(reads =>
    reads.findViolations(weak, ({ isOverdue }) => isOverdue).map(one => weakFinding(one, reads)),
  )
  const repeated = checkable.length < all.length ? `${weak.join(' and ')} needs unique values` : undefined
  return {
    findings: [...searches.flatMap(({ findings }) => findings), ...violations, ...itemFindings(calls, promise)].sort(
      (a, b) => a.evidence.impossible.index - b.evidence.impossible.index,
    ),
    ...(firstReason(searches) ?? coded('duplicate-values', repeated)),
  }
}

/**
 * `checkCalls` stops at the first violation of a promise in each key. This checks such a key again, with an unknown
 * outcome for each impossible call, until no violation is left.
 */
export function checkAllCalls(
  calls: readonly ApiCall[],
  promise: ApiPromise,
  context: CheckContext,
): ReturnType<typeof checkCalls> {
  const first = checkCalls(calls, promise, context)
  const impossible = new Set(first.findings.map(({ evidence }) => evidence.id))
  const keys = new Set(first.findings.map(({ evidence }) => evidence.key))
  if (!calls.some(call => impossible.has(call.id) && call.completed.type !== 'info')) return first
  // A process has no further operation after an `info`, so each of these calls gets a process of its own.
  let process = Math.max(...calls.map(({ invoked }) => Number(invoked.process)))
  const withUnknownOutcome = (call: ApiCall): ApiCall => ({
    ...call,
    invoked: { ...call.invoked, process: ++process },
    completed: { ...call.completed, process, type: 'info' },
    result: undefined,
  })
  const rest = calls
    .filter(({ key }) => keys.has(key))
    .map(one => (impossible.has(one.id) ? withUnknownOutcome(one) : one))
  const later = checkAllCalls(rest, promise, context)
  return { findings: [...first.findings, ...later.findings], ...firstReason([first, later]) }
}

/** At most one finding for each key. */
function itemFindings(calls: readonly ApiCall[], { consistency }: ApiPromise): readonly CallFinding[] {
  const isLinearizable = consistency.includes('linearizable')
  const lost = lostItems(calls).filter(({ read }) => isLinearizable || read.final!.isOverdue)
  return [...groupBy(lost, ({ read }) => read.key).values()].map(([first]) => ({
    anomaly: isLinearizable ? 'nonlinearizable' : 'not-converged',
    title: 'A final read did not return an item that an acknowledged write had created.',
    because:
      'An item must stay unless a later write may have changed or removed it. If the service removes older items on ' +
      'purpose, set `keepsItems: false` in `api`.',
    evidence: evidenceOn(first!.read, [first!.write]),
  }))
}

function weakFinding({ anomaly, read, against }: BrokenPromise, reads: KeyReads): CallFinding {
  const [title, because] = TEXTS[anomaly]
  const named = against.flatMap(call => [
    call,
    ...(reads.writesSeenBy(call).length === 1 ? reads.writesSeenBy(call) : []),
  ])
  return { anomaly, title, because, evidence: evidenceOn(read, named) }
}

function search(calls: readonly ApiCall[], model: Model, context: CheckContext) {
  const checker = linearizabilityChecker(model, { budget: SEARCH_STEPS, independent: false })
  const { findings, reason, reasonCode } = checker.check(historyOf(calls), context)
  const callAt = (index: number | undefined) => calls.filter(({ invoked }) => invoked.index === index)
  return {
    reason,
    reasonCode,
    findings: findings.map((finding): CallFinding => {
      const { impossible, against, prefix, states, possible } = evidenceFor('nonlinearizable', finding)!
      const [call] = callAt(impossible.index) as [ApiCall]
      // The search names only reads, so the writes that they disagree about are added.
      const named = against.flatMap(({ index }) => callAt(index))
      const isWrite = (one: ApiCall): boolean => one !== call && model.changes?.(one) !== false
      const writes = calls.filter(
        one => isWrite(one) && one.completed.type !== 'fail' && one.invoked.index < call.completed.index,
      )
      const state = states.length === 0 ? '' : ` The state before it: ${states.slice(0, 3).join(' or ')}.`
      return {
        anomaly: 'nonlinearizable',
        title:
          possible === undefined
            ? `No order of the operations explains the result of a ${call.f}.`
            : `A ${call.f} returned ${JSON.stringify(call.result ?? null)}; ${possibleText(possible)}.`,
        because: `No order that respects real time allows "${describeCall(model, call, call.result)}".${state}`,
        evidence: {
          ...evidenceOn(call, named.some(isWrite) ? named : [...writes.slice(-LAST_WRITES), ...named]),
          prefix,
        },
      }
    }),
  }
}

function evidenceOn(call: ApiCall, against: readonly ApiCall[]): CallEvidence {
  const jsonOf = ({ id, invoked: { index }, caller, f, value, result, host }: ApiCall) => {
    return { id, index, caller, f, value, ...(result !== undefined && { output: result }), host }
  }
  return { id: call.id, key: call.key, impossible: jsonOf(call), against: [...new Set(against)].map(jsonOf) }
}

/** Undefined unless the API is a register or a set, and its values are unique. */
export function stalenessOf(calls: readonly ApiCall[], promise: ApiPromise): ApiCounts['staleness'] {
  const all = readsByKey(calls, promise)
  if (all.length === 0 || !all.every(({ hasUniqueValues }) => hasUniqueValues)) return undefined
  const ages = all.flatMap(key =>
    key.reads.flatMap(read => {
      const acknowledged = key.writesMissedBy(read).map(({ completed }) => completed.time)
      return acknowledged.length === 0 ? [] : read.invoked.time - Math.min(...acknowledged)
    }),
  )
  const reads = calls.filter(call => call.f === 'read' && isOk(call)).length
  return { reads, staleReads: ages.length, maxStaleUs: Math.max(0, ...ages) }
}

/** Undefined if this round has read each key, and has found that all instances agree where that is promised. */
export function whyFinalReadsFail(calls: readonly ApiCall[], promise: ApiPromise, round: number) {
  const finals = calls.filter(({ final }) => final?.round === round)
  const mustConverge = promise.consistency.includes('convergent')
  // Where one instance owns a key, the others may refuse to read it.
  const unread = byKey(finals).find(reads => (mustConverge ? !reads.every(isOk) : !reads.some(isOk)))
  if (unread !== undefined)
    return { text: `the final reads of key ${unread[0]!.key} kept failing`, calls: unread.filter(one => !isOk(one)) }
  if (!mustConverge) return undefined
  const absent = finals[0]?.final!.absent
  if (absent !== undefined) return { text: `${absent.join(' and ')} did not listen for the final reads`, calls: [] }
  const weak = promise.consistency.filter(one => one !== 'linearizable')
  const violation = readsByKey(calls, promise)
    .flatMap(reads => reads.findViolations(weak, final => final.round === round))
    .find(({ anomaly }) => anomaly === 'not-converged')
  return violation && { text: 'the run ended before the instances had converged', calls: [violation.read] }
}
