/**
 * Runs the main loop of `trial init`, for simulated services and real processes alike. The loop tries a draft config in
 * a short run without faults, asks the learners in turn for an improvement, and tries the first proposal. It ends when
 * no learner proposes anything, or when the tries are used up.
 */
import type { Draft, DraftFeed, Learner, Observed, Proposal, Run } from './draft.ts'
import type { GivenInput, GivenRecords } from './given/given-input.ts'
import { CandidatesLearner, type RecordGuesses } from './learners/candidates-learner.ts'
import { ChecksLearner } from './learners/checks-learner.ts'
import { lastTopicsLearner } from './learners/last-topics-learner.ts'
import { ownGuessesLearner } from './learners/own-guesses-learner.ts'
import { PartialEntitiesLearner } from './learners/partial-entities-learner.ts'
import { RoutesLearner } from './learners/routes-learner.ts'
import { SeedsLearner } from './learners/seeds-learner.ts'
import { missingNames } from './learners/tables-learner.ts'
import { VarietyLearner } from './learners/variety-learner.ts'
import { failureOf, hasNoServer, hasSideEffects, isReading, progressOf, workingTopics } from './progress.ts'
import { type Hints, NO_HINTS } from './records/hints.ts'
import { GivenLearner } from './learners/given-learner.ts'
import { failedStage, stageNumber } from './stages.ts'
import { checked } from './try-draft.ts'
import { SamplesLearner, withIgnoredSamples } from './learners/samples-learner.ts'
import { isForFailures } from './records/outcome.ts'
import { lostInputs } from './lost-inputs.ts'

/** A `command` gets fewer tries, because a real process takes real time. */
const MAX_TRIES = { entry: 40, command: 14 }

/** What learning needs from its caller. */
export interface Learning {
  readonly run: Run
  readonly given: GivenInput
  /** Is called before each try, with the reason for the try. */
  tries?(because: string): void
  /** Is called with the reason why a try has failed, or why a guess is undone. */
  fails?(why: string): void
  /** Is called with the first draft before any try, and then with each better draft. The loop awaits it. */
  keeps?(draft: Draft): unknown
}

/** What differs between the runtimes: how a service is brought to read, and where guessed records come from. */
export interface RuntimeLearners {
  /** These learners get the service to start and read. They are asked before records are chosen. */
  readonly starting: readonly Learner[]
  readonly guesses?: RecordGuesses
  /** Hints for the values of the rows that are seeded for a real process. */
  readonly hints?: Hints
  /** These learners are asked when no candidate for the records is left. */
  readonly later?: readonly Learner[]
  /** Tells whether the records of a topic have no side effect in a try, or only ones that report failures. */
  isIdle?(topic: string, observed: Observed): boolean
  /** Returns the input topics whose records have side effects that do not carry the records' ids. */
  withoutIds?(draft: Draft, observed: Observed): readonly string[]
}

export interface Learned {
  readonly draft: Draft
  /** The result of the last try that was kept, or undefined if the draft was not tried. */
  readonly observed: Observed | undefined
  /** True if the requests, or the records of some topic, have side effects. */
  readonly hasSideEffects: boolean
  /** The topics whose last records have no side effects until further records arrive. */
  readonly bufferedTopics?: readonly string[]
  /** The topics that get no records, because the service has failed on those that were tried. */
  readonly failingTopics?: readonly string[]
  /** The topics and routes of which the service has lost some input without faults. */
  readonly lossyInputs?: readonly string[]
  /** The sinks that get records which the service does not understand, and those of the draft that get no further. */
  readonly refusalSinks?: readonly string[]
  /** The files of the user's samples that had no side effect. */
  readonly failedSamples: readonly string[]
  readonly assumes: readonly string[]
  /** What the user must write or correct. */
  readonly lacks: readonly string[]
  /** The draft before records were varied. */
  readonly plain?: Draft | undefined
}

/** Makes the topics that the user's samples name the first feeds of the draft. */
function withGivenTopics(draft: Draft, { records }: GivenInput, isTried: boolean): Draft {
  const topics = new Set(records.flatMap(({ topic }) => topic ?? []))
  const added = [...topics].filter(topic => !draft.feeds.some(feed => feed.topic === topic))
  const named = [...topics].map(topic => draft.feeds.find(feed => feed.topic === topic) ?? { topic, fields: {} })
  // If the source analysis missed a topic that the user named, its other topics are doubtful too, and are dropped. The
  // try will show which topics the service reads.
  const isDoubtful = isTried && added.length > 0 && records.every(({ topic }) => topic !== undefined)
  const feeds = [...named, ...(isDoubtful ? [] : draft.feeds.filter(({ topic }) => !topics.has(topic)))]
  return { ...draft, feeds, writes: draft.writes.filter(topic => !added.includes(topic)) }
}

const prepared = (draft: Draft, learners: readonly Learner[]): Draft =>
  learners.reduce((before, learner) => learner.prepare?.(before) ?? before, draft)

/** Derives `checked` of each feed from this try alone, so that no mark survives from an earlier draft. */
const withChecks = (draft: Draft, observed: Observed, own: RuntimeLearners): Draft => ({
  ...draft,
  feeds: draft.feeds
    .map(checked)
    .map(feed =>
      own.isIdle?.(feed.topic, observed) ? { ...feed, fields: { ...feed.fields, checked: 'false' } } : feed,
    ),
})

/** Completes a draft with the likeliest records and requests, without running the service. */
export function surmise(first: Draft, given: GivenInput, guesses?: RecordGuesses): Learned {
  const routes = new RoutesLearner(given.routes)
  const candidates = new CandidatesLearner(given.records, guesses)
  const draft = prepared(withGivenTopics(first, given, false), [routes, candidates, new GivenLearner(given)])
  const assumes = [
    ...routes.tell().assumes,
    ...candidates.tell(draft).assumes,
    ...new SamplesLearner().tell(draft).assumes,
  ]
  return { draft, observed: undefined, hasSideEffects: false, failedSamples: [], assumes, lacks: [] }
}

/** Improves the draft `first`. If it has several `programs`, the side effects of all programs count. */
export async function learn(first: Draft, own: RuntimeLearners, learning: Learning) {
  const { given, tries, fails, keeps } = learning
  const checks = new ChecksLearner(given.records)
  const variety = new VarietyLearner()
  const candidates = new CandidatesLearner(given.records, own.guesses)
  const givenLearner = new GivenLearner(given)
  const routes = new RoutesLearner(given.routes)
  const common = [routes, new PartialEntitiesLearner(), new SeedsLearner(own.hints ?? NO_HINTS), candidates]
  const closing = [new SamplesLearner(), ownGuessesLearner(), checks, lastTopicsLearner(), variety]
  const learners: readonly Learner[] = [...own.starting, ...common, ...(own.later ?? []), ...closing]
  let left = MAX_TRIES[first.command === undefined ? 'entry' : 'command']
  const run: Run = (draft, options) => {
    if (options?.because !== undefined) {
      left--
      tries?.(options.because)
    }
    return learning.run(draft, options)
  }
  let next: Proposal | undefined = { draft: withGivenTopics(first, given, true), because: 'starting it' }
  let latest!: { readonly draft: Draft; readonly observed: Observed }
  let plain: typeof latest | undefined
  while (next !== undefined) {
    const draft = prepared(next.draft, [...learners, givenLearner])
    if (latest === undefined) await keeps?.(draft)
    const observed = await run(draft, { because: next.because })
    const isKept = next.isKept ?? (next.isGuess === true ? isFurther : undefined)
    const why = whyFailed(observed)
    if (!isLaterStage(observed, latest?.observed) && isKept?.(observed, latest.observed) === false)
      fails?.(`undone: ${why ?? 'it did not help'}`)
    else {
      latest = { draft: withChecks(draft, observed, own), observed }
      if (why !== undefined) fails?.(why)
      if (observed.refusal === undefined) await keeps?.(latest.draft)
    }
    next = undefined
    const asked = hasNoServer(latest.draft, latest.observed) ? own.starting : learners
    for (const learner of left > 0 ? [givenLearner, ...asked] : []) {
      next ??= await learner.propose(latest.draft, latest.observed, run)
      if (next !== undefined && learner === variety) plain ??= latest
      if (next !== undefined) break
      // The learner may have found out what the side effects of the try mean.
      latest = { ...latest, draft: withChecks(latest.draft, latest.observed, own) }
    }
  }
  const { draft: tried, observed, lossyInputs } = withoutLosses(latest.draft, latest.observed, checks, own)
  const finished = (one: Draft, seen: Observed): Draft => withIgnoredSamples(checks.finished(one, seen), seen)
  const draft = finished(tried, observed)
  const told = [givenLearner, ...common, ...closing].map((one: Learner) => one.tell?.(draft, observed) ?? {})
  const others = workingTopics(observed).filter(source => !draft.feeds.some(({ topic }) => topic === source))
  const working = [...checks.working(tried, observed), ...(own.withoutIds?.(draft, observed) ?? [])]
  const files = routes.workingFiles(observed)
  const failed = [
    ...given.records.filter(one => !isUsed(one, draft, working)),
    ...given.routes.filter(one => !files.includes(one.plans[0]!.from)),
  ]
  return {
    draft,
    observed: checks.withLateWork(observed),
    lossyInputs,
    bufferedTopics: checks.bufferedTopics,
    failingTopics: checks.failingTopics,
    hasSideEffects: working.length + others.length > 0,
    failedSamples: [...new Set(failed.map(({ plans }) => plans[0]!.from))],
    assumes: told.flatMap(one => one.assumes ?? []),
    lacks: told.flatMap(one => one.lacks ?? []),
    plain: plain && plain.observed !== observed ? finished(plain.draft, plain.observed) : undefined,
  } satisfies Learned
}

/** Removes the input that the service has lost from the last try, since the rest shows that the draft is right. */
function withoutLosses(draft: Draft, observed: Observed, checks: ChecksLearner, own: RuntimeLearners) {
  const lost = lostInputs(draft, observed).filter(({ topic }) => !checks.working(draft, observed).includes(topic))
  const lossyInputs = [...new Set(lost.map(({ topic }) => topic))]
  if (lost.length === 0) return { draft, observed, lossyInputs }
  const rest = { ...observed, records: observed.records.filter(one => !lost.includes(one)) }
  // The probe of a sample may have met the loss too, and taken its results for reports of failures.
  const isSampled = ({ topic, records }: DraftFeed): boolean =>
    lossyInputs.includes(topic) &&
    records?.samples !== undefined &&
    rest.records.every(one => one.topic !== topic || one.sideEffects.every(({ sink }) => !isForFailures(sink)))
  const feeds = withChecks(draft, rest, own).feeds.map(feed => (isSampled(feed) ? checked(feed) : feed))
  return { draft: { ...draft, feeds }, observed: rest, lossyInputs }
}

/** Tells whether a try got further. A different error counts as progress, since it may come from later code. */
function isFurther(now: Observed, before: Observed): boolean {
  // Fixing a missing table always counts, although the score may fall when records stop going to retry topics.
  if (missingNames(before).length > 0 && isReading(now) && now.failedStatements.length === 0) return true
  const gain = progressOf(now) - progressOf(before)
  // A topic does not work while the service ignores some of its samples, but the others may have results now.
  const hasFirstResults = now.records.some(hasSideEffects) && !before.records.some(hasSideEffects)
  return gain > 0 || (gain === 0 && (hasFirstResults || failureOf(now) !== failureOf(before)))
}

function whyFailed(observed: Observed): string | undefined {
  const stage = failedStage(observed)
  const detail = observed.refusal?.message ?? observed.ends[0]?.split('\n')[0] ?? ''
  return stage === undefined ? undefined : `it failed at the stage "${stage}"${detail && `: ${detail}`}`
}

const isLaterStage = (observed: Observed, earlier: Observed | undefined): boolean =>
  earlier !== undefined && stageNumber(observed) > stageNumber(earlier)

/** Of several files for one topic, the first that works is taken. */
const isUsed = ({ topic }: GivenRecords, { feeds }: Draft, working: readonly string[]): boolean =>
  feeds.some(one => working.includes(one.topic) && (topic ?? one.topic) === one.topic && one.records?.samples)
