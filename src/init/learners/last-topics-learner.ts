/**
 * Gives a topic the role `result` if the real processes that read it write nothing, for example because they only
 * print. The topic would otherwise count as intermediate, and no trial would look for duplicates in it.
 */
import { sinkName } from '../../base/names/sink-name.ts'
import { emptyTables, errorsOfEveryRecord } from '../doctor/remarks.ts'
import type { Draft, Learner, Observed } from '../draft.ts'
import { hasCrashed, named } from '../progress.ts'
import { isForFailures } from '../records/outcome.ts'

export function lastTopicsLearner(): Learner {
  const tried = new Set<string>()
  return {
    propose(draft, observed) {
      const { lastTopics = [], verdict } = observed.process ?? {}
      const added = lastTopics
        .map(topic => sinkName('topic', topic))
        .filter(sink => !tried.has(sink) && !isForFailures(sink))
      if (added.length === 0 || (verdict !== 'valid' && mayLackResults(draft, observed))) return undefined
      for (const sink of added) tried.add(sink)
      const sinks = { ...draft.sinks, ...Object.fromEntries(added.map(sink => [sink, 'result'] as const)) }
      return { draft: { ...draft, sinks }, because: `with results in ${named(added)}` }
    },
    tell: ({ sinks = {} }) => ({
      assumes: [...tried]
        .filter(sink => sink in sinks)
        .map(sink => `expects   results in ${sink}, since its readers wrote nothing. Their work is not checked`),
    }),
  }
}

/**
 * Whether the readers may have written nothing only because they failed or never reached their write. Treating their
 * topic as the result would then make a broken service seem to work.
 */
function mayLackResults(
  { writes, programs = [], postgres, database, stores = {} }: Draft,
  observed: Observed,
): boolean {
  // A single program may use the topic for its retries, and a database suggests that results belong there.
  const databases = [postgres, database, ...Object.values(stores), ...programs.map(one => one.database)]
  if (programs.length === 0 || databases.some(one => one !== undefined)) return true
  const unwritten = writes.filter(topic => !observed.topics.writes.has(topic) && !isForFailures(topic))
  const signs = [
    unwritten,
    errorsOfEveryRecord(observed),
    observed.process?.refused ?? [],
    ...Object.values(emptyTables(observed)),
  ]
  return hasCrashed(observed) || signs.some(({ length }) => length > 0)
}
