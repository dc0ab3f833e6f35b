/**
 * Completes a draft with what a simulated service does only after a long wait, as the relay of an outbox may. A try is
 * too short to show that, but a trial waits for it, and would lack the topic or the port.
 */
import type { Draft, Observed, Run } from './draft.ts'
import type { Learned } from './learn.ts'
import { PATIENT_MS } from './learners/checks-learner.ts'
import { connectionsLearner } from './learners/connections-learner.ts'
import { named, unlistedTopics } from './progress.ts'
import { relayedTopics } from './relayed-topics.ts'

/** A relay that cannot send to one topic never gets to the next. */
const MAX_TRIES = 6

export async function withLateWork<T extends Learned>(learned: T, run: Run, tries?: (because: string) => void) {
  let { draft } = learned
  let late = await run(draft, { settleMs: PATIENT_MS })
  for (let count = 1; count < MAX_TRIES; count++) {
    const topics = unlistedTopics(late)
    const next =
      topics.length > 0
        ? { draft: { ...draft, writes: [...draft.writes, ...topics] }, because: `with topic ${named(topics)}` }
        : await connectionsLearner.propose(draft, late, run)
    if (next === undefined) break
    tries?.(next.because)
    draft = next.draft
    late = await run(draft, { settleMs: PATIENT_MS })
  }
  const before = learned.observed!
  const { records } = before
  const written = [...new Set([...before.written, ...late.written])]
  const hasNews =
    draft !== learned.draft ||
    late.written.some(sink => !before.written.includes(sink)) ||
    relayedTopics(late).length > relayedTopics(before).length
  if (late.refusal !== undefined || !hasNews) return learned
  const plain: Draft | undefined = learned.plain && { ...learned.plain, writes: draft.writes, ports: draft.ports }
  const observed: Observed = { ...late, records, written }
  return { ...learned, draft, plain, observed }
}
