/**
 * Compares the Redis keys and files that the definition does not list. Each may be a result, or a cache, lock or log,
 * so it neither shows that a step was handled nor fails the trial. If one differs, its role decides the verdict.
 *
 * For example, a redelivery adds the points of order 7 to `points:7` again, and sets `cache:7` to the same value.
 * The trial is unknown until `key points:*` has a role, and the cache needs none.
 */
import { count, listed } from '../../../base/text/words.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { byEntry, KEEP_READABLE } from '../../record/file-digests.ts'
import type { ReferenceRuns } from '../baseline/reference-runs.ts'
import type { StateResult } from '../comparison.ts'
import type { RunObservation } from '../observation/observation.ts'
import { TrialReferences } from '../trial-references.ts'
import { differingSinks } from './compare-state.ts'
import { compareFiles } from './file-differences.ts'

const MAX_NAMED = 8

/** Adds them to the result of a state comparison that has found nothing. */
export async function withUnlistedSinks(
  state: StateResult,
  references: TrialReferences,
  sinks: Sinks,
  definition: ResolvedService,
): Promise<StateResult> {
  if (state.isPartial || state.differences.length > 0 || state.unknown !== undefined) return state
  const { undecided, coverage } = await compareUnlisted(references, sinks, definition)
  const { differing, onlyAfterFaults } = await compareFiles(references, sinks)
  const files = [...byEntry(differing.filter(({ sink }) => !undecided.includes(sink)))]
  const withLines = files.flatMap(([entry, all]) => (all.every(({ hasLines }) => hasLines) ? entry : []))
  const unreadable = files.flatMap(([entry]) => (withLines.includes(entry) ? [] : entry))
  const withIds = byEntry(undecided.map(sink => ({ sink }))).keys()
  const text = [choiceText([...new Set([...withIds, ...withLines])], sinks), unreadableText(unreadable, sinks)]
    .flat()
    .join('. ')
  const known = [...state.coverage, ...coverage]
  const uncompared = onlyAfterFaults
    .filter(sink => !known.some(one => one.sink === sink))
    .map(sink => ({ sink, role: 'result', compared: [], uncompared: [] }) as const)
  return {
    ...state,
    coverage: [...known, ...uncompared],
    unknown: text === '' ? undefined : { code: 'sink-role-needed', text },
  }
}

async function compareUnlisted(references: TrialReferences, sinks: Sinks, definition: ResolvedService) {
  const { trial, runs, selection } = references
  const baseline = await runs.baseline()
  if ([trial, baseline].every(({ unlisted }) => !unlisted?.state.length && !unlisted?.writes.length))
    return { undecided: [], coverage: [] }
  const own = new TrialReferences(unlistedIn(trial), unlistedRuns(references), selection, unlistedIn(baseline))
  const { differing, coverage } = await differingSinks(own, sinks, definition)
  const uncompared = coverage.flatMap(({ sink, role, reason, method }) =>
    role === 'result' && method === undefined && reason !== 'idle' ? sink : [],
  )
  // What the service also writes without input, such as a heartbeat, may vary.
  const idle = uncompared.length === 0 ? [] : ((await references.idle(baseline)).unlisted?.writes ?? [])
  const isIdle = (sink: string): boolean => uncompared.includes(sink) && idle.some(write => write.sink === sink)
  return {
    undecided: [...new Set([...differing, ...uncompared.filter(sink => !isIdle(sink))])],
    coverage: coverage.map(one => (isIdle(one.sink) ? { ...one, reason: 'idle' as const } : one)),
  }
}

function differenceText(differing: readonly string[]): string {
  const more = differing.length > MAX_NAMED ? [count(differing.length - MAX_NAMED, 'more sink')] : []
  const named = listed([...differing.slice(0, MAX_NAMED), ...more])
  return `${named} ${differing.length === 1 ? 'differs' : 'differ'} from a run without faults`
}

function choiceText(undecided: readonly string[], sinks: Sinks): string | readonly [] {
  if (undecided.length === 0) return []
  const choices = undecided
    .slice(0, MAX_NAMED)
    .map(sink => `${sinks.line(sink, {})} or ${sinks.line(sink, { role: 'bookkeeping' })}`)
  return (
    `${differenceText(undecided)}, and may be a result or only a cache, lock or log. ` +
    `Say which in \`sinks\`: ${choices.join('; ')}`
  )
}

function unreadableText(files: readonly string[], sinks: Sinks): string | readonly [] {
  if (files.length === 0) return []
  const lines = files.slice(0, MAX_NAMED).map(sink => sinks.line(sink, { role: 'bookkeeping' }))
  return (
    `${differenceText(files)} or could not be read, and the trial cannot look into a binary or very large file. ` +
    `${KEEP_READABLE}. To leave a cache or a copy of other results unchecked, add to \`sinks\`: ${lines.join(', ')}`
  )
}

/** The comparison tells runs apart by their identity. */
const views = new WeakMap<RunObservation, RunObservation>()

/** Returns the run as if these keys and files were its whole state. */
function unlistedIn(run: RunObservation): RunObservation {
  const { state = [], writes = [] } = run.unlisted ?? {}
  if (!views.has(run))
    views.set(run, {
      ...run,
      state,
      undeclared: [],
      writes: [...run.writes, ...writes].sort((a, b) => a.time - b.time),
    })
  return views.get(run)!
}

/** Reuses the runs that the comparison of the results has made. */
function unlistedRuns(references: TrialReferences): ReferenceRuns {
  const { runs } = references
  return {
    plannedIds: runs.plannedIds,
    baseline: () => runs.baseline().then(unlistedIn),
    repeatedBaseline: () => runs.repeatedBaseline().then(unlistedIn),
    serial: (steps, pace, move) =>
      (move ? runs.serial(steps, pace, move) : references.serial(pace, steps)).then(unlistedIn),
    control: (whole, ...rest) => runs.control(whole, ...rest).then(unlistedIn),
    ...(runs.idle && { idle: us => runs.idle!(us).then(unlistedIn) }),
    ...(runs.longer && { longer: async () => unlistedIn((await references.longer())!) }),
  }
}
