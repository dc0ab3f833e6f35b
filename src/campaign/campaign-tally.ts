/** Adds up the trials of one or more campaigns: totals, failures that are equal counted together, and the exit code. */
import { completeSeedOf } from '../stored/seeds/portable-seed.ts'
import { findWorkload } from '../../workloads/index.ts'
import { ACCEPTED_DAMAGE, REJECTED_DAMAGE } from '../../workloads/user/damage/test-check.ts'
import { NO_WRITE } from '../trial/coverage/acknowledged-writes.ts'
import { addToTotals, addWithoutMarks, type CampaignTotals, emptyTotals, provesNothing } from './subjects/totals.ts'
import { ExitCode, strongest } from '../base/exit-code.ts'
import type { CampaignOutcome, DistinctFailure, KnownIssueFinding, UnknownTrial } from './campaign-outcome.ts'
import { addMarks, addTotals, addTotalsWithoutMarks, emptySums, type Sums } from './folded-trials.ts'
import type { FoundFailure, TrialRecord } from './trial-record.ts'
import { SweepTally } from './subjects/simulation/sweep-trials.ts'
import { includesReason } from '../trial/same-failure.ts'
import { groupBy } from '../base/group-by.ts'
import { joinShards } from '../plan/sweep/join-shards.ts'
import { count } from '../base/text/words.ts'
import { coded, type UnknownReason } from '../../checkers/verdict.ts'
import { portableSeedOf } from '../stored/seeds/portable-seed.ts'
import { expiredLines, whyEntriesHideAll } from './summary/expected-lines.ts'

type Tallied = Pick<
  CampaignOutcome,
  | 'totals'
  | 'workloads'
  | 'failures'
  | 'clusterBugs'
  | 'unknownTrials'
  | 'known'
  | 'unlistedKnown'
  | 'mistake'
  | 'passes'
  | 'withEmptySweep'
>

type OfTrial = Pick<TrialRecord, 'command' | 'isUntraced'>

export class CampaignTally {
  /** The totals without marks, which are added only by workload. */
  readonly counts = emptyTotals()
  private readonly workloads = new Map<string, CampaignTotals>()
  /** The first error in the user's own workload. */
  mistake: (NonNullable<TrialRecord['mistake']> & { readonly seed: string }) | undefined
  /** True if trials with the verdict `unknown` make the campaign fail (`--unknown fail`). */
  private readonly isUnknownFailing: boolean
  private readonly mayBeEmpty: boolean
  private readonly isShard: boolean
  private readonly found: FoundFailure[] = []
  private readonly clusterBugs: FoundFailure[] = []
  private readonly passes: NonNullable<Tallied['passes']>[number][] = []
  /** By workload. */
  private readonly sweeps = new Map<string, SweepTally>()
  /** By workload: the trials at a bound that have not failed. They say nothing about the chosen faults. */
  private readonly atBounds = new Map<string, number>()
  private readonly withEmptySweep = new Set<string>()
  private readonly unknownTrials: UnknownTrial[] = []
  private readonly known: KnownIssueFinding[] = []
  /** The trial of each failure and cluster bug. */
  private readonly trials = new Map<FoundFailure, OfTrial & { readonly position: number }>()
  /** The failures that are duplicates. They are listed last. */
  private readonly duplicates = new Set<FoundFailure>()
  private readonly notRun = new Set<string>()
  private folded = emptySums()
  /** Exit code for errors of the harness; `Valid`: there was none. */
  private harnessError: ExitCode = ExitCode.Valid

  /** `mayBeEmpty`: it is no problem if no trial runs. `isShard`: other shards may have the faults that fire. */
  constructor(isUnknownFailing: boolean, mayBeEmpty = false, isShard = false) {
    this.isShard = isShard
    this.mayBeEmpty = mayBeEmpty
    this.isUnknownFailing = isUnknownFailing
  }

  add(trial: TrialRecord): void {
    const { seed, workload, verdict, failure, reason = 'unknown', reasonCode, crash, command } = trial
    const replayed = command === undefined ? {} : { command }
    const untraced = trial.isUntraced && { isUntraced: trial.isUntraced }
    addWithoutMarks(this.counts, trial)
    addToTotals(this.totalsOf(workload), trial)
    const found = failure ?? trial.clusterBug
    for (const one of found === undefined ? [] : [found, ...(trial.furtherFailures ?? [])])
      this.trials.set(one, { position: trial.kind === undefined ? trial.index : -1, ...replayed, ...untraced })
    if (failure !== undefined) this.found.push(failure, ...(trial.furtherFailures ?? []))
    if (trial.clusterBug !== undefined) this.clusterBugs.push(trial.clusterBug)
    for (const known of trial.known) this.known.push({ seed, workload, ...known, ...replayed })
    if (verdict === 'unknown') {
      const isFailing = this.isUnknownFailing || crash !== undefined
      const repeated = {
        origin: trial.origin,
        token: trial.token,
        digest: trial.digest,
        events: trial.events,
        ...replayed,
      }
      this.unknownTrials.push({ seed, workload, reason, reasonCode, isFailing, ...repeated })
    }
    if (failure !== undefined && trial.countsFrom !== undefined) this.duplicates.add(failure)
    if (!this.sweeps.has(workload)) this.sweeps.set(workload, new SweepTally())
    this.sweeps.get(workload)!.add(trial)
    if (trial.choice?.scenario !== undefined && failure === undefined)
      this.atBounds.set(workload, (this.atBounds.get(workload) ?? 0) + 1)
    if (trial.hasEmptySweep) this.withEmptySweep.add(workload)
    if (trial.pass !== undefined) this.passes.push({ workload, ...trial.pass })
    this.mistake ??= trial.mistake && { ...trial.mistake, seed: completeSeedOf(trial) }
    this.harnessError = strongest(
      this.harnessError,
      crash === undefined ? ExitCode.Valid : ExitCode.Internal,
      // A report that could not be made changes nothing about a violation.
      trial.clusterBug?.error ?? ExitCode.Valid,
    )
  }

  /** @param sentences one for each subject that a limit has kept from running */
  addNotRun(sentences: readonly string[]): void {
    for (const sentence of sentences) this.notRun.add(sentence)
  }

  /** Call at most once. */
  addFolded(sums: Sums): void {
    this.folded = sums
    for (const [workload, totals] of Object.entries(sums.totals)) {
      addTotalsWithoutMarks(this.counts, totals)
      addTotals(this.totalsOf(workload), totals)
    }
  }

  get totals(): CampaignTotals {
    const totals = { ...this.counts, marks: {} }
    for (const ofWorkload of this.workloads.values()) addMarks(totals, ofWorkload)
    return totals
  }

  /** Puts the failures into the order of their trials, in which one thread finds them. Replays and sweeps stay first. */
  sortFailures(): void {
    for (const list of [this.found, this.clusterBugs])
      list.sort((a, b) => this.trials.get(a)!.position - this.trials.get(b)!.position)
  }

  private totalsOf(workload: string): CampaignTotals {
    if (!this.workloads.has(workload)) this.workloads.set(workload, emptyTotals())
    return this.workloads.get(workload)!
  }

  get result(): Tallied {
    const { totals, unknownTrials, known } = this
    const trialOf = (found: FoundFailure): OfTrial => this.trials.get(found)!
    const parts = [...groupBy(this.passes, one => (one.requiredOfShards === undefined ? one : one.workload)).values()]
    const joined = parts.map(own => (own.length === 1 ? own[0]! : { workload: own[0]!.workload, ...joinShards(own) }))
    const passes = [
      ...joined,
      ...[...this.sweeps].flatMap(([workload, { result }]) => (result ? { workload, ...result } : [])),
    ]
    const found = this.found.toSorted((a, b) => Number(this.duplicates.has(a)) - Number(this.duplicates.has(b)))
    return {
      totals,
      workloads: Object.fromEntries(this.workloads),
      unknownTrials,
      known,
      ...(passes.length > 0 && { passes }),
      ...(this.withEmptySweep.size > 0 && { withEmptySweep: [...this.withEmptySweep] }),
      ...(Object.keys(this.folded.known).length === 0 ? {} : { unlistedKnown: this.folded.known }),
      failures: distinct(found, this.folded, trialOf),
      clusterBugs: distinct(this.clusterBugs, this.folded, trialOf),
      mistake: this.mistake?.message ?? null,
    }
  }

  /** Problems other than failures and unknown verdicts, a sentence each. */
  get problems(): string[] {
    const { trials, nondeterminism } = this.counts
    return [
      ...(trials === 0 && !this.mayBeEmpty ? ['no trial ran'] : []),
      ...this.expired,
      ...this.unknownReasons.map(({ reason }) => reason),
      ...(nondeterminism === 0 ? [] : [`${count(nondeterminism, 'trial')} gave other digests in a second run`]),
    ]
  }

  private get expired(): readonly string[] {
    return expiredLines({ workloads: Object.fromEntries(this.workloads) })
  }

  get unknownReasons(): UnknownReason[] {
    return [...[...this.notRun].map(reason => coded('ended-early', reason)), ...this.whyUntested]
  }

  /** Why the campaign as a whole is unknown, whatever `--unknown` accepts. */
  private get whyUntested(): UnknownReason[] {
    const reasons = [
      ...this.idleServices.map(name =>
        coded('no-side-effects', `no record had a side effect in any trial of ${name}, so nothing was checked`),
      ),
      ...this.unharmedServices.map(name =>
        coded('fault-not-fired', `no fault fired in any trial of ${name}, so nothing was tested`),
      ),
      ...this.checksThatCannotFail,
      ...whyEntriesHideAll({ workloads: Object.fromEntries(this.workloads), passes: this.passes }),
      ...(this.wroteNothing
        ? [coded('nothing-checked', 'no write was acknowledged in any trial, so nothing was checked')]
        : []),
    ]
    // Otherwise the unknown trials fail the campaign, and each has a reason that says more.
    if (reasons.length > 0 || this.isUnknownFailing) return reasons
    return this.onlyUnknown.map(name =>
      coded('nothing-checked', `no trial of ${name} was valid, so nothing was checked`),
    )
  }

  /** A workload that has failed needs no further reason, and its campaign may have ended before the other tests. */
  private get checksThatCannotFail(): UnknownReason[] {
    return [...this.workloads].flatMap(([name, { marks, invalid }]) => {
      const accepted = marks[ACCEPTED_DAMAGE]
      if (accepted === undefined || REJECTED_DAMAGE in marks || invalid > 0) return []
      const copies = count(accepted, 'copy', 'copies')
      return coded(
        'check-accepts-damage',
        `the \`check\` of ${name} found nothing wrong in ${copies} of its trials with results removed, repeated or ` +
          'changed. Correct it, or if it is narrow on purpose, add `narrowCheck: true`',
      )
    })
  }

  /** Workloads without any verdict. A sweep of real processes counts as one trial, but has one for each experiment. */
  private get onlyUnknown(): string[] {
    const hasValidExperiment = (name: string): boolean =>
      this.passes.some(
        ({ workload, tried }) => workload === name && tried.some(one => one.isInjected && one.verdict === 'valid'),
      )
    return [...this.workloads].flatMap(([name, { trials, unknown }]) =>
      unknown === trials && !hasValidExperiment(name) ? [name] : [],
    )
  }

  /** True if built-in workloads ran, and none of their trials had an acknowledged write or found a violation. */
  private get wroteNothing(): boolean {
    const builtIn = [...this.workloads].flatMap(([name, totals]) => (findWorkload(name) === undefined ? [] : totals))
    return (
      builtIn.length > 0 && builtIn.every(({ trials, invalid, marks }) => invalid === 0 && marks[NO_WRITE] === trials)
    )
  }

  /** Services that have had only experiments, none of which has fired or failed. */
  private get unharmedServices(): string[] {
    if (this.isShard) return []
    const trialsOf = (name: string): number => this.totalsOf(name).trials - (this.atBounds.get(name) ?? 0)
    return [...this.sweeps].flatMap(([name, { missed }]) => (missed > 0 && missed === trialsOf(name) ? [name] : []))
  }

  /** Services whose trials prove nothing, whatever `allowed` and `--unknown` accept. */
  private get idleServices(): string[] {
    return [...this.workloads].flatMap(([name, totals]) => (provesNothing(totals) ? [name] : []))
  }

  /**
   * Combines everything that went wrong into one exit code. `isIncomplete`: required marks (counts of rare events) were
   * not reached, or merged reports lack trials.
   */
  exitCode(isIncomplete: boolean): ExitCode {
    const { trials, invalid, unknown, nondeterminism } = this.counts
    if (this.mistake !== undefined && this.harnessError === ExitCode.Valid && invalid === 0)
      return this.mistake.code === 'output' ? ExitCode.Unwritten : ExitCode.Usage
    // A failure that did not occur again in a second run counts as nondeterminism, not as a violation.
    const unsteady = this.found.filter(({ error }) => error === ExitCode.Determinism).length
    return strongest(
      this.harnessError,
      invalid > unsteady || this.expired.length > 0 ? ExitCode.Invalid : ExitCode.Valid,
      nondeterminism > 0 ? ExitCode.Determinism : ExitCode.Valid,
      (unknown > 0 && this.isUnknownFailing) || this.whyUntested.length > 0 ? ExitCode.Unknown : ExitCode.Valid,
      (trials === 0 && !this.mayBeEmpty) || isIncomplete || this.notRun.size > 0 ? ExitCode.NothingRun : ExitCode.Valid,
    )
  }
}

/**
 * Each failure once, in the order in which they were found. Of equal failures, a campaign shrinks and reports one, and
 * marks the others as `isRepeated`. A failure with a report is shown, if there is one.
 */
function distinct(
  found: readonly FoundFailure[],
  folded: Sums,
  trialOf: (found: FoundFailure) => OfTrial,
): DistinctFailure[] {
  const reported = [...new Set(found.flatMap(({ isRepeated, reason }) => (isRepeated ? [] : reason)))]
  const groupOf = (reason: string): string =>
    reported.includes(reason) ? reason : (reported.find(one => includesReason(one, reason)) ?? reason)
  const groups = groupBy(found, ({ reason }) => groupOf(reason))
  return [...groups.values()].map(group => {
    const shown =
      group.find(({ isRepeated, report }) => !isRepeated && report !== null) ??
      group.find(({ isRepeated }) => !isRepeated) ??
      group[0]!
    const { reason, isRepeated: _isRepeated, error: _error, ...failure } = shown
    const others = group
      .filter(other => other !== shown)
      .map(other => ({
        seed: other.seed,
        portableSeed: other.origin && portableSeedOf(other.origin),
        token: other.token,
        command: trialOf(other).command,
        ...(trialOf(other).isUntraced && { isUntraced: true as const }),
      }))
    const unlisted = Object.entries(folded.failures).reduce(
      (sum, [other, trials]) => sum + (groupOf(other) === groupOf(reason) ? trials : 0),
      0,
    )
    return { ...failure, seedCommand: trialOf(shown).command, others, ...(unlisted > 0 && { unlisted }) }
  })
}
