/**
 * The committed offsets of groups as linearizable registers, one for each group and partition: `commit [key offset]`,
 * and `fetch [key null]`, which completes with `[key offset]`. The client must not retry a commit by itself: a late
 * copy of a completed request would be a second write that the history does not show.
 *
 * The groups have no members, so an offset may expire offsets.retention.minutes after its commit was invoked.
 */
import type { Micros } from '../../src/base/time.ts'
import type { History, Json, Operation, Process } from '../../src/history/operation.ts'
import { mergeVerdicts } from '../compose.ts'
import type { Checker, Finding } from '../contract.ts'
import { evidenceFor } from '../evidence/evidence.ts'
import { lifetimeUs } from '../expiry/may-expire.ts'
import { linearizabilityChecker } from './linearizability-checker.ts'
import { committedOffset } from './models/committed-offset.ts'
import { expiringOffset, LAPSE } from './models/expiring-offset.ts'
import { registerHistories, TRANSACTION_FUNCTIONS } from './transactional-commits.ts'

const FUNCTIONS: readonly string[] = ['commit', 'fetch', ...TRANSACTION_FUNCTIONS]

const registers = linearizabilityChecker(committedOffset, { independent: true })
const expiringRegisters = linearizabilityChecker(expiringOffset, { independent: true })

export const committedOffsetsChecker: Checker = {
  name: 'committed-offsets',
  describes: 'committed offsets of groups: each offset is a linearizable register',
  concerns: ({ f, value }) => FUNCTIONS.includes(f) && Array.isArray(value),
  check: (history, context) => {
    const lifetime = lifetimeUs(context, 'offsetsMs')
    const results = registerHistories(history).map(plain =>
      Number.isFinite(lifetime)
        ? expiringRegisters.check(withLapses(plain, lifetime), context)
        : registers.check(plain, context),
    )
    const verdict = mergeVerdicts(results.map(one => one.verdict))
    const result = results.find(one => one.verdict === verdict)!
    return { ...result, findings: result.findings.map(inWordsOfKafka), checker: 'committed-offsets' }
  },
}

/** Turns each fetch that found no offset into a `lapse` of the offsets that may have expired by its end. */
function withLapses(history: History, lifetime: Micros): History {
  const changed = [...history]
  const commits: Operation[] = []
  const open = new Map<Process, number>()
  const pairOf = ({ value }: Operation): readonly Json[] => (Array.isArray(value) ? (value as readonly Json[]) : [])
  for (const [at, operation] of history.entries()) {
    const { f, type, process, time } = operation
    const [key = null, offset] = pairOf(operation)
    if (type === 'invoke' && f === 'commit') commits.push(operation)
    else if (type === 'invoke') open.set(process, at)
    else if (type === 'ok' && f === 'fetch' && offset === null) {
      const old = commits.filter(commit => pairOf(commit)[0] === key && time - commit.time >= lifetime)
      if (old.length === 0) continue
      const value = [key, old.map(commit => pairOf(commit)[1] ?? null)]
      for (const place of [open.get(process)!, at]) changed[place] = { ...history[place]!, f: LAPSE, value }
    }
  }
  return changed
}

/**
 * Adds group and partition to the evidence. Names them and the offsets in the title if a fetch is wrong, and one offset
 * must have been committed.
 */
function inWordsOfKafka(finding: Finding): Finding {
  const evidence = evidenceFor('nonlinearizable', finding)!
  const { key, impossible, states } = evidence
  const place = /^(.*)\/([^/]+)$/.exec(String(key))
  if (place === null) return finding
  const group = place[1]!
  const partition = place[2]!
  const named = { ...finding, evidence: { ...evidence, group, partition } }
  if (impossible.f === 'commit' || states.length !== 1) return named
  const got =
    impossible.f === LAPSE || impossible.output === null
      ? 'no committed offset'
      : `offset ${JSON.stringify(impossible.output)}`
  const committed = states[0] === 'null' ? 'none was committed' : `${states[0]} was committed`
  return { ...named, title: `Group ${group} got ${got} for ${partition}, although ${committed}.` }
}
