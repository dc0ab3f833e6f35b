/** What the calls of a service's API have shown: violations of its promise, or why they prove nothing. */
import { type ApiCall, isOk } from '../../../checkers/consistency/calls.ts'
import {
  type CallFinding,
  checkCalls,
  dataTypeOf,
  readsByKey,
  stalenessOf,
  whyFinalReadsFail,
} from '../../../checkers/consistency/check-calls.ts'
import type { ApiCounts, CheckContext } from '../../../checkers/contract.ts'
import { describeCall } from '../../../checkers/linearizability/model.ts'
import { optionalKey, type ReadonlyOutside } from '../../../workloads/outside.ts'
import { shortened } from '../../base/shortened.ts'
import type { ServiceApi } from '../api/service-api.ts'
import { sentRequests } from '../requests/sent-requests.ts'
import type { UnknownVerdict } from './unknown-reasons.ts'

/** The calls of the baseline. Absent for real processes, whose runs begin with a baseline of their own. */
export const BASELINE_CALLS = optionalKey<readonly ApiCall[]>('service-baseline-calls')

const MAX_SHOWN = 300

export interface ApiVerdict {
  readonly findings: readonly CallFinding[]
  /** The trial cannot be valid. */
  readonly unknown: UnknownVerdict | undefined
  readonly counts: ApiCounts
}

export function apiVerdict(
  api: ServiceApi,
  calls: readonly ApiCall[],
  context: CheckContext,
  outside: ReadonlyOutside,
): ApiVerdict {
  const baseline = BASELINE_CALLS.in(outside) ?? []
  const succeeded = api.functions.map(f => [f, calls.filter(call => call.f === f && isOk(call)).length] as const)
  const staleness = stalenessOf(calls, api)
  const counts = {
    consistency: api.consistency,
    calls: calls.length,
    succeeded: Object.fromEntries(succeeded),
    ...(staleness && { staleness }),
  }
  const lastOf = (own: readonly ApiCall[]): string => `the last one got ${responseText(own, outside)}`
  const misread = whyMisread(api, [calls, baseline], outside)
  if (misread !== undefined) return { findings: [], unknown: { reason: misread }, counts }
  const { findings, reason } = api.ofUser('the model', () => checkCalls(calls, api, context))
  const failing = api.functions.flatMap(f => {
    const own = calls.filter(call => call.f === f)
    return own.length === 0 || [...own, ...baseline].some(call => call.f === f && isOk(call)) ? [] : [own]
  })
  const [never] = failing.map(own => `no ${own[0]!.f} has succeeded; ${lastOf(own)}`)
  const lastRound = calls.findLast(({ final }) => final !== undefined)?.final?.round
  const unsettled = calls.flatMap(({ final }) =>
    final?.isOverdue || final?.round === lastRound ? (final?.round ?? []) : [],
  )
  const [ofFinalReads] = [...new Set(unsettled)].flatMap(round => {
    const failure = whyFinalReadsFail(calls, api, round)
    return failure === undefined ? [] : `after the faults, ${failure.text}; ${lastOf(failure.calls)}`
  })
  const unknown = reason ?? never ?? whyOneSided(api, calls) ?? ofFinalReads ?? whyNoFinalReads(api, lastRound)
  return { findings, unknown: unknown === undefined ? undefined : { reason: unknown }, counts }
}

const hasSeenWrite = (api: ServiceApi, calls: readonly ApiCall[]): boolean =>
  readsByKey(calls, api).some(key => key.reads.some(read => key.writesSeenBy(read).length > 0))

/** A wrong path or `result` would otherwise look like a service that loses every write. */
function whyMisread(api: ServiceApi, runs: readonly (readonly ApiCall[])[], outside: ReadonlyOutside) {
  const [calls = []] = runs
  const [write, read] = [
    calls.findLast(one => one.f !== 'read' && isOk(one)),
    calls.findLast(one => one.f === 'read' && isOk(one)),
  ]
  if (dataTypeOf(api) === undefined || !write || !read || runs.some(run => hasSeenWrite(api, run))) return undefined
  const own = calls.findLast(one => one.f === 'read' && isOk(one) && one.key === write.key) ?? read
  const [written, got] = [write, own].map(call => describeCall(api.model, call, call.f === 'read' ? call.result : null))
  return (
    `no read has returned a written value, not even without faults. After ${written} came ${got}, ` +
    `from the response ${responseText([own], outside)}. Check \`request\` and \`result\` of both operations`
  )
}

function whyOneSided(api: ServiceApi, calls: readonly ApiCall[]): string | undefined {
  const succeeds = (isRead: boolean): boolean =>
    api.functions.filter(f => api.isRead(f) === isRead).some(f => calls.some(call => call.f === f && isOk(call)))
  if (!succeeds(false) && !hasSeenWrite(api, calls)) return 'no write has succeeded'
  return api.functions.some(f => api.isRead(f)) && !succeeds(true) ? 'no read has succeeded' : undefined
}

const whyNoFinalReads = ({ consistency }: ServiceApi, lastRound: number | undefined): string | undefined =>
  consistency.includes('convergent') && lastRound === undefined
    ? 'no final read was made, so convergence is not known; `request` of read must work with an empty `session`'
    : undefined

function responseText(calls: readonly ApiCall[], outside: ReadonlyOutside): string {
  const { id, completed } = calls.findLast(({ host }) => host !== null) ?? calls.at(-1)!
  const response = sentRequests(outside).find(request => request.id === id)?.response
  if (response === undefined) return `no response (${completed.error})`
  return shortened(`${response.status} ${response.body}`.replace(/\s+/g, ' ').trim(), MAX_SHOWN)
}
