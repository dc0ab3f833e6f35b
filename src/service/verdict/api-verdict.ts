/**
 * Checks the calls of a service's API. Their history may violate the consistency model
 * that the definition promises. If the calls could not have shown a violation, the trial is unknown, and the `why…`
 * functions give the reason.
 */
import { type ApiCall, hasStatus, isOk, precedes } from '../../../checkers/consistency/calls.ts'
import {
  checkAllCalls,
  checkCalls,
  dataTypeOf,
  readsByKey,
  stalenessOf,
  whyFinalReadsFail,
} from '../../../checkers/consistency/check-calls.ts'
import { mayHaveWritten, openItemReads, writtenValue } from '../../../checkers/consistency/created-items.ts'
import type { ApiCounts } from '../../../checkers/sinks.ts'
import { describeCall } from '../../../checkers/linearizability/model.ts'
import { shortened } from '../../base/text/shortened.ts'
import { apiOf, isShrunk, type ServiceApi } from '../hosting/api/service-api.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { refusalsLine } from './baseline/refused-input.ts'
import type { Check } from './check.ts'
import { shownBody } from '../hosting/shown-body.ts'
import { coded, reasonIn, type UnknownReason } from '../../../checkers/verdict.ts'
import type { InputRecord } from '../record/service-record.ts'
import { expectsFailures } from '../../config/expected-failure.ts'

const MAX_SHOWN_LENGTH = 300

export const checkApi: Check = ({ definition, run, context, trial: { input }, references }) => {
  const api = apiOf(definition)
  // Shrinking may have removed all calls.
  if (api === undefined || run.calls === undefined) return {}
  const baseline = references.baselineCalls ?? []
  const calls = api.checkedCalls(run.calls, baseline)
  const skipped = coded('calls-untested', whyOperationIsSkipped([...calls, ...baseline], input))
  if (calls.length === 0) return { whyPartlyChecked: skipped }
  const unreadable = coded('calls-untested', whyNoReadSeesWrites(api, [calls, baseline], input))
  const check = expectsFailures(definition) ? checkAllCalls : checkCalls
  const { findings, ...checkerResult } = unreadable
    ? { findings: [], ...unreadable }
    : api.ofUser('the model', () => check(calls, api, context))
  const unknown =
    reasonIn(checkerResult) ??
    coded('requests-failed', whyOperationAlwaysFails(api, calls, baseline, input)) ??
    coded(
      'requests-failed',
      whyReadsOrWritesAllFail(api, isShrunk(definition, calls) ? [...calls, ...baseline] : calls),
    ) ??
    coded('requests-failed', whyCallFailsWithoutFaults(baseline)) ??
    coded('requests-failed', whyCallIsRefused(definition, baseline)) ??
    skipped ??
    coded('calls-untested', whyWritesAreEqual(api, [...calls, ...baseline])) ??
    coded('calls-untested', whyReadsAreDiscarded(api, calls)) ??
    coded('requests-failed', whyModelIsUntested(api, [calls, baseline], input)) ??
    whyFinalReadsAreMissing(api, calls, input)
  return { findings, whyPartlyChecked: unknown, counts: { api: countsOf(api, calls), hasOthers: true } }
}

function countsOf(api: ServiceApi, calls: readonly ApiCall[]): ApiCounts {
  const succeeded = api.functions.map(f => [f, calls.filter(call => call.f === f && isOk(call)).length] as const)
  // The summary must not say that no read was stale because `outcome` has discarded the stale ones.
  const discarded = new Set(discardedReads(api, calls))
  const asRead = (call: ApiCall): ApiCall => ({ ...call, result: null, completed: { ...call.completed, type: 'ok' } })
  const staleness = stalenessOf(
    calls.map(call => (discarded.has(call) ? asRead(call) : call)),
    api,
  )
  const { consistency } = api
  return { consistency, calls: calls.length, succeeded: Object.fromEntries(succeeded), ...(staleness && { staleness }) }
}

/** An operation that always fails puts no constraint on the order of calls, so it would pass unchecked. */
function whyOperationAlwaysFails(
  api: ServiceApi,
  calls: readonly ApiCall[],
  baseline: readonly ApiCall[],
  input: InputRecord,
) {
  for (const f of api.functions) {
    const ofOperation = calls.filter(call => call.f === f)
    if (ofOperation.length > 0 && ![...ofOperation, ...baseline].some(call => call.f === f && isOk(call)))
      return `no ${f} has succeeded; the last one got ${responseText(ofOperation, input)}`
  }
  return undefined
}

/** A checker accepts any outcome of `info`, so a mistake in one branch of a handler would pass. */
function whyCallFailsWithoutFaults(baseline: readonly ApiCall[]): string | undefined {
  const call = baseline.find(({ completed }) => completed.type === 'info')
  return (
    call &&
    `in the baseline run, a ${call.f} ended with ${call.completed.error}. ` +
      `If that refusal is intended, let the \`outcome\` of ${call.f} return 'fail'`
  )
}

/** A checker ignores a failed call, so a handler that wrongly refuses some arguments would pass. */
function whyCallIsRefused(definition: ResolvedService, baseline: readonly ApiCall[]): string | undefined {
  for (const { f, completed } of baseline) {
    const status = Number(/^status (4\d\d)$/.exec(String(completed.error))?.[1])
    const isNamed = definition.api!.operations[f]!.outcome !== undefined || definition.refusals?.[f]?.includes(status)
    if (completed.type === 'fail' && status > 0 && !isNamed)
      return `in the baseline run, a ${f} got ${status}. If that is intended, add \`${refusalsLine(definition, f, [status])}\``
  }
  return undefined
}

function whyOperationIsSkipped(calls: readonly ApiCall[], input: InputRecord): string | undefined {
  const f = [...input.skippedCalls].find(one => !calls.some(call => call.f === one && !call.final))
  return f && `no ${f} was sent, because its \`request\` has skipped every call`
}

/** If all writes have the same value, a service that ignores every write after the first would pass. */
function whyWritesAreEqual(api: ServiceApi, calls: readonly ApiCall[]): string | undefined {
  if (!api.isRegister && dataTypeOf(api) === undefined) return undefined
  const values = calls.filter(mayHaveWritten).map(writtenValue)
  return values.length > 1 && new Set(values).size === 1
    ? 'all writes have the same value, so no read could show that one was lost; let `argument` vary, as fc.nat() does'
    : undefined
}

/**
 * Returns the reads that got a 404 after an acknowledged write, and that the user's `outcome` counts as failed. The
 * checker ignores failed reads, although these may be stale.
 */
function discardedReads(api: ServiceApi, calls: readonly ApiCall[]): readonly ApiCall[] {
  if (!api.readsNull('read') || api.definition.operations['read']?.outcome === undefined) return []
  const isAfterWrite = (read: ApiCall): boolean =>
    calls.some(write => write.f !== 'read' && write.key === read.key && precedes(write, read))
  return calls.filter(call => call.f === 'read' && hasStatus(call, 404) && isAfterWrite(call))
}

function whyReadsAreDiscarded(api: ServiceApi, calls: readonly ApiCall[]): string | undefined {
  return discardedReads(api, calls).length > 0
    ? 'the `outcome` of read has discarded a 404 that came after an acknowledged write, and that may be a stale ' +
        'read; let it return undefined for a 404'
    : undefined
}

/** A consistency model is untested if all reads that would test it fail, as when the session's token is refused. */
function whyModelIsUntested(api: ServiceApi, runs: readonly (readonly ApiCall[])[], input: InputRecord) {
  const keys = runs.flatMap(calls => readsByKey(calls, api))
  const untested = api.consistency.find(
    one => one !== 'linearizable' && one !== 'convergent' && !keys.some(reads => reads.hasTested(one)),
  )
  const failed = runs[0]!.filter(call => call.f === 'read' && !isOk(call))
  return untested && `no read that would test ${untested} has succeeded${lastResponse(failed, input)}`
}

const lastResponse = (failed: readonly ApiCall[], input: InputRecord): string =>
  failed.length === 0 ? '' : `; the last one got ${responseText(failed, input)}`

/**
 * The final reads after the faults come in rounds. Only a round after the deadline for convergence, and the last round,
 * have to succeed.
 */
function whyFinalReadsAreMissing(
  api: ServiceApi,
  calls: readonly ApiCall[],
  input: InputRecord,
): UnknownReason | undefined {
  const finals = calls.flatMap(({ final }) => final ?? [])
  if (finals.length === 0 && api.consistency.includes('convergent'))
    return coded(
      'calls-untested',
      'no final read was made, so convergence is not known; `request` of read must work with an empty `session`',
    )
  for (const { round } of [...finals.filter(({ isOverdue }) => isOverdue), ...finals.slice(-1)]) {
    const failure = whyFinalReadsFail(calls, api, round)
    if (failure) return coded('not-recovered', `after the faults, ${failure.text}${lastResponse(failure.calls, input)}`)
    const open = openItemReads(calls, round, api.consistency.includes('convergent'))
    if (open.length > 0)
      return coded(
        'not-recovered',
        `after the faults, the final reads of an older item kept failing${lastResponse(open, input)}`,
      )
  }
  return undefined
}

const hasSeenWrite = (api: ServiceApi, calls: readonly ApiCall[]): boolean =>
  readsByKey(calls, api).some(key => key.reads.some(read => key.writesSeenBy(read).length > 0))

/**
 * Detects that no read ever returns a written value. A wrong path or `result` in the definition would otherwise look
 * like a service that loses every write.
 */
function whyNoReadSeesWrites(api: ServiceApi, runs: readonly (readonly ApiCall[])[], input: InputRecord) {
  const [calls = []] = runs
  const write = calls.findLast(one => one.f !== 'read' && isOk(one))
  const read = calls.findLast(one => one.f === 'read' && isOk(one))
  if (dataTypeOf(api) === undefined || !write || !read || runs.some(run => hasSeenWrite(api, run))) return undefined
  const readOfKey = calls.findLast(one => one.f === 'read' && isOk(one) && one.key === write.key) ?? read
  const [written, got] = [write, readOfKey].map(call =>
    describeCall(api.model, call, call.f === 'read' ? call.result : null),
  )
  return (
    `no read has returned a written value, not even without faults. After ${written} came ${got}, ` +
    `from the response ${responseText([readOfKey], input)}. Check \`request\` and \`result\` of both operations`
  )
}

/** Without both a successful write and a successful read, no history can violate a consistency model. */
function whyReadsOrWritesAllFail(api: ServiceApi, calls: readonly ApiCall[]): string | undefined {
  const hasSucceeded = (f: string): boolean => calls.some(call => call.f === f && isOk(call))
  const reads = api.functions.filter(f => api.isRead(f))
  const writes = api.functions.filter(f => !api.isRead(f))
  if (!writes.some(hasSucceeded) && !hasSeenWrite(api, calls)) return 'no write has succeeded'
  return reads.length > 0 && !reads.some(hasSucceeded) ? 'no read has succeeded' : undefined
}

/** Describes the response to the last of these calls that has reached an instance. */
function responseText(calls: readonly ApiCall[], input: InputRecord): string {
  const { id, completed } = calls.findLast(({ host }) => host !== null) ?? calls.at(-1)!
  const response = input.requests.find(request => request.id === id)?.response
  if (response === undefined) return `no response (${completed.error})`
  return shortened(`${response.status} ${shownBody(response)}`.replace(/\s+/g, ' ').trim(), MAX_SHOWN_LENGTH)
}
