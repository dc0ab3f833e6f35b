/** Detects a process whose calls keep being refused as unauthorized, and that never logs in again. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { hostOf } from '../../../src/base/names/sink-name.ts'
import { count, duration } from '../../../src/base/text/words.ts'
import { type Attempt, hasSucceeded } from '../../story/service/attempts.ts'
import { isSameProcess } from '../../story/observed-events.ts'
import { failsInNewProcess } from '../controls.ts'
import { claim } from '../proofs.ts'
import type { Detector } from '../detector.ts'

const UNAUTHORIZED = 'status 401'
const MIN_REFUSALS = 3

/**
 * Finds the call that has fetched the credential among those that belong to no record. Headers are masked in the trace,
 * so it must be the only such endpoint, or the only one that is not merely read.
 */
function loginIn(calls: readonly Attempt[]): Attempt | undefined {
  const likely = calls.some(({ isWrite }) => isWrite) ? calls.filter(({ isWrite }) => isWrite) : calls
  return new Set(likely.map(({ sink }) => sink)).size === 1 ? likely.at(-1) : undefined
}

export const expiredCredential: Detector = context => {
  const { finding, attempts, nameOf } = context
  const last = attempts.findLast(({ error }) => error === UNAUTHORIZED)
  if (finding.anomaly !== 'no-progress' || last === undefined) return []
  const calls = attempts.filter(one => one.kind === 'call' && isSameProcess(one, last))
  const since = calls.findLast(hasSucceeded)?.index ?? Infinity
  const refused = calls.filter(({ index }) => index > since)
  const login = loginIn(calls.filter(one => one.ids.length === 0 && one.sink !== last.sink && hasSucceeded(one)))
  const isAlike = ({ error, sink }: Attempt): boolean => error === UNAUTHORIZED && hostOf(sink) === hostOf(last.sink)
  if (login === undefined || refused.length < MIN_REFUSALS || !refused.every(isAlike)) return []
  // A credential that is wrong for this record would be refused in a new process too.
  const first = refused[0]!
  const id = refused[0]!.ids[0]
  const hasWorked = calls.some(one => one.sink === last.sink && hasSucceeded(one))
  if ((id === undefined ? undefined : failsInNewProcess(Number(id), context.control)) ?? !hasWorked) return []

  const who = nameOf(last.event.host)
  const age = duration(first.event.time - login.event.time)
  const text =
    `${who} called ${login.sink}, and ${age} later ${last.sink} began to return 401 ` +
    `(${count(refused.length, 'time')} in a row). It never repeats the first call, so it keeps a credential that is ` +
    'no longer valid.'
  const evidence = { call: last.sink, login: login.sink, times: refused.length }
  return [claim(causeOf('expired-credential', text, evidence, first.event), first, login)]
}
