/**
 * A pass: all rounds for one service, in as few sessions as can be. Only the end of a session is checked, so a session
 * ends early when the wire suggests a failure.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { count } from '../../base/words.ts'
import { besideClusterBugs } from '../../trial/attribution/cluster-bugs.ts'
import { whyUnknown } from '../../trial/trial-result.ts'
import type { Connections } from '../runtime/process/contract.ts'
import { chooseNetwork, type IsolationOptions, type NetworkChoice } from '../runtime/process/network/choose-network.ts'
import { networkReport, networkWarnings } from '../runtime/process/network/network-report.ts'
import { projectSecrets } from '../runtime/process/secrets/project-secrets.ts'
import type { FedTopicDefinition } from '../definition/definition.ts'
import { commandOf } from '../workload/command-workload.ts'
import type { PlayedRound } from './conductor.ts'
import { type Candidate, confirm, type Confirmed, failureOf, roundOf, RUNS } from './confirm.ts'
import type { Habits, KnownMoment } from './habits.ts'
import { guessedFeeds, inputTopics, learnedFeeds } from './learned-feeds.ts'
import { PinnedRounds } from './pinned-rounds.ts'
import { drawPair, singleRounds } from './plan-rounds.ts'
import { type Pass, type Round, type RoundFault, roundText, type TriedRound } from './round.ts'
import { INTERRUPTED } from './live-run.ts'
import { ProcessReferences } from './process-references.ts'
import { runSession, type Session, type SessionOptions } from './run-session.ts'
import { withCurrentNames } from './stored-names.ts'
import { generateBatches, sendsOf } from './batches.ts'
import { hasStoredInput } from '../../config/input.ts'

export interface PassOptions extends IsolationOptions {
  readonly seed: string
  readonly faults: readonly RoundFault[]
  /** Absent: each single fault at each of its moments, and a few pairs. */
  readonly rounds?: number | undefined
  /** No round begins after this time. 0: no limit. */
  readonly timeMs?: number
  /** For `trial init`, which only asks what the service does without faults. */
  readonly isSurvey?: boolean
  readonly shrinks?: boolean
  /** Limit of candidates for shrinking generated input. */
  readonly shrinkBudget?: number
  /** Runs only this, once. A fault that does not reach its injection point is moved to the other points. */
  readonly only?: Candidate | undefined
  readonly signal?: AbortSignal | undefined
  readonly note?: (sentence: string) => void
  /** Gets what the user must see also in a quiet run, before any process starts. */
  readonly warn?: (sentence: string) => void
  readonly onRound?: (text: string) => void
}

export interface PassResult {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why it is unknown. */
  readonly reason: string | undefined
  readonly pass: Pass
  /** About refused connections and unused databases. */
  readonly warnings: readonly string[]
  /** Without those that confirm a failure. */
  readonly sessions: readonly Session[]
  readonly feeds: readonly string[]
  readonly instances: number
  readonly failure: Confirmed | undefined
}

const PAIRS = 3
/** Generated records differ, so a fault that one of them survives may harm another. */
const INPUTS_PER_FAULT = 3
/** Rounds of each session. The first ones are short, since most failures show early. */
const SESSION_ROUNDS = [6, 16, 40]
/** After so many sessions that a suspicion has ended in vain, it ends no further one. */
const MAX_VAIN = { lacking: 3, repeated: 1 }
/** A pass gives up after so many sessions without a verdict. */
const MAX_UNKNOWN = 2

/** @throws TrialError('config') also if the processes could reach real servers, and are not allowed to */
export async function runPass(workload: Workload, options: PassOptions): Promise<PassResult> {
  const network = await chooseNetwork(commandOf(workload)!, options, sentence => options.warn?.(sentence))
  return new RunningPass(workload, options, network).run()
}

class RunningPass {
  private readonly workload: Workload
  private readonly options: PassOptions
  private readonly network: NetworkChoice
  private readonly connections: Connections[] = []
  private readonly began = Date.now()
  private readonly sessions: Session[] = []
  private readonly tried: TriedRound[] = []
  private readonly vain = { lacking: 0, repeated: 0 }
  private readonly doubts: string[] = []
  private feeds: readonly FedTopicDefinition[]
  private instances: number
  private references: ProcessReferences
  private habits: Habits | undefined = undefined
  private planned: readonly Round[] | undefined = undefined
  private readonly waiting: Round[] = []
  private failure: Confirmed | undefined = undefined
  private pinned: PinnedRounds | undefined = undefined

  constructor(workload: Workload, options: PassOptions, network: NetworkChoice) {
    const { definition, programs } = commandOf(workload)!
    this.workload = workload
    this.options = options
    this.network = network
    this.references = new ProcessReferences(workload)
    this.feeds = definition.feeds
    this.instances = options.only?.instances ?? Math.max(...programs.map(({ hosts }) => hosts.length))
  }

  async run(): Promise<PassResult> {
    try {
      if (this.feeds.length === 0) await this.learnFeeds()
      if (this.feeds.length > 0) while (await this.search());
    } catch (error) {
      if (error !== INTERRUPTED) throw error
      const earlier = this.doubts.length === 0 ? '' : `; before that, ${this.doubts[0]}`
      this.doubts.unshift(`interrupted before all experiments were checked${earlier}`)
    }
    const { failure, tried, planned, sessions, instances } = this
    this.doubts.push(...(this.pinned?.unfired(tried) ?? []))
    const hasAims = this.habits?.moments.some(({ kind }) => kind === 'write') === true
    const wantsFaults = this.options.faults.length > 0 && this.options.rounds !== 0
    if (
      hasAims &&
      (wantsFaults || planned?.some(round => round.length > 0) === true) &&
      !tried.some(({ isInjected }) => isInjected)
    )
      this.doubts.push('no fault was injected, since no injection point of the chosen faults was reached in time')
    if (!hasAims && this.options.faults.length + (this.options.only?.rounds.length ?? 0) > 0)
      this.doubts.push('no write for a record was seen on the wire, so no fault could be aimed')
    // The few records of a pin need not reach every point to which its fault is moved.
    if (this.pinned === undefined) this.doubts.push(...whyTooFew(tried, this.habits?.moments))
    if (this.waiting.length > 0 && !this.isTimeOver)
      this.doubts.push(`${count(this.waiting.length, 'experiment')} could not run, since the service did no work`)
    const reason = failure === undefined ? this.doubts[0] : undefined
    const moments = (this.habits?.moments ?? []).map(({ name }) => name)
    const isComplete = planned !== undefined && this.waiting.length === 0 && tried.length >= planned.length
    const { definition } = commandOf(this.workload)!
    const network = networkReport(this.network.kind, this.connections, definition)
    return {
      verdict: failure !== undefined ? 'invalid' : reason === undefined ? 'valid' : 'unknown',
      reason,
      pass: { moments, planned: planned?.length ?? 0, tried, isComplete, network },
      warnings: networkWarnings(network, definition),
      sessions,
      feeds: this.feeds.map(({ name }) => name),
      instances,
      failure,
    }
  }

  private async session(own: Pick<SessionOptions, 'maxRounds' | 'next'> & Partial<SessionOptions>): Promise<Session> {
    const { seed, signal, note, isSurvey } = this.options
    const { feeds, instances, habits, network, references } = this
    const common = { seed, signal, note, isSurvey, feeds, instances, habits, network, references }
    const session = await runSession(this.workload, { ...common, ...own })
    this.connections.push(session.connections)
    return session
  }

  private async learnFeeds(): Promise<void> {
    const session = await this.session({ instances: 1, maxRounds: 0, next: () => undefined })
    const { topics } = session
    const { definition } = commandOf(this.workload)!
    const names = this.options.isSurvey === true ? guessedFeeds(topics) : learnedFeeds(topics, definition)
    const unfed = inputTopics(topics).filter(name => !names.includes(name))
    if (unfed.length > 0)
      this.options.note?.(`no records are fed to ${unfed.join(', ')}; \`feeds\` or --feed changes that`)
    this.feeds = names.map(name => ({ name }))
    if (names.length > 0) return this.options.note?.(`the service reads ${names.join(', ')}`)
    this.sessions.push(session)
    this.doubts.push(`no topic was seen that the service reads; name it with --feed: ${whyUnknown(session.result)}`)
  }

  /** Runs one session. @returns whether another is to follow */
  private async search(): Promise<boolean> {
    const { only } = this.options
    const isFirstOfPin = only !== undefined && this.sessions.length === 0
    const maxRounds = isFirstOfPin
      ? only.rounds.length
      : SESSION_ROUNDS[Math.min(this.sessions.length, SESSION_ROUNDS.length - 1)]!
    const session = await this.session({
      maxRounds,
      input: only?.input,
      inputSeed: this.sessions.length,
      next: (habits, played) => this.next(habits, played),
    })
    if (session.whyAlone !== undefined && this.instances > 1) {
      this.options.note?.(`${session.whyAlone}, so only one runs`)
      this.instances = 1
      if (this.tried.length === 0) this.forget()
      return true
    }
    if (this.dropsFeeds(session)) return true
    this.sessions.push(session)
    if (session.habits !== undefined) this.plan(session.habits)
    const finding = failureOf(session)
    const { result, played } = session
    const { verdict, reason = whyUnknown(result) ?? '' } = besideClusterBugs(result) ?? { verdict: result.verdict }
    const guilty = finding && (roundOf(session, finding) ?? played.length - 1)
    for (const [at, one] of played.entries())
      this.tried.push(triedOf(one, guilty === undefined ? verdict : at === guilty ? 'invalid' : 'unknown'))
    if (finding !== undefined) await this.confirm(session, finding)
    else if (verdict === 'unknown') this.doubts.push(reason)
    else this.learnFrom(played)
    // The rest of a sequence with stored input would get the wrong records in a new session.
    const needed = only?.input === undefined ? 1 : only.rounds.length
    const canGoOn = this.failure === undefined && played.length >= needed && this.doubts.length < MAX_UNKNOWN
    // The baseline is shared, so a service that does not work there gets no verdict in any later run.
    const isHopeless = result.results.some(one => one.isHopeless === true)
    return canGoOn && !isHopeless && this.waiting.length > 0 && !this.isTimeOver
  }

  /** A topic that was only learned is no feed if the service fills it itself. */
  private dropsFeeds({ topics }: Session): boolean {
    const feeds = this.feeds.filter(({ name }) => !topics.writes.has(name))
    const isLearned = commandOf(this.workload)!.definition.feeds.length === 0
    if (!isLearned || this.tried.length > 0 || feeds.length === 0 || feeds.length === this.feeds.length) return false
    this.feeds = feeds
    this.forget()
    return true
  }

  private forget(): void {
    this.habits = this.planned = this.pinned = undefined
    this.waiting.length = 0
    this.references = new ProcessReferences(this.workload)
  }

  private get hasGeneratedInput(): boolean {
    return hasStoredInput(sendsOf(generateBatches(commandOf(this.workload)!, this.options.seed, 0)))
  }

  private get isTimeOver(): boolean {
    const { timeMs = 0 } = this.options
    return timeMs > 0 && Date.now() - this.began >= timeMs
  }

  private plan(habits: Habits): void {
    if (this.planned !== undefined) return
    const { faults, seed, only, rounds } = this.options
    this.habits = habits
    const once = singleRounds(habits.moments, faults)
    const singles = Array.from({ length: this.hasGeneratedInput ? INPUTS_PER_FAULT : 1 }, () => once).flat()
    const length = singles.length === 0 ? 0 : (rounds ?? singles.length + PAIRS)
    this.pinned =
      only && new PinnedRounds({ ...only, rounds: this.resolved(only.rounds) }, habits.moments, this.options.warn)
    this.planned = this.pinned?.first() ?? Array.from({ length }, (_, at) => singles[at] ?? drawPair(singles, seed, at))
    this.waiting.push(...this.planned)
    if (only === undefined && length > 0)
      this.options.note?.(
        `${count(length, 'experiment')} at these injection points: ` +
          habits.moments.map(({ name }) => name).join(', '),
      )
  }

  private resolved(stored: readonly Round[]): readonly Round[] {
    const { definition, folder } = commandOf(this.workload)!
    const known = this.habits?.moments.map(({ name }) => name) ?? []
    return withCurrentNames(stored, known, projectSecrets(definition, folder), this.habits?.rules?.endpoints)
  }

  private next(habits: Habits, played: readonly PlayedRound[]): Round | undefined {
    this.plan(habits)
    const mayEndEarly = this.pinned?.isMoved !== false && this.options.only?.input === undefined
    const suspicion = mayEndEarly ? played.at(-1)?.suspicion : undefined
    if (this.isTimeOver || (suspicion !== undefined && this.vain[suspicion] < MAX_VAIN[suspicion])) return undefined
    const round = this.waiting.shift()
    const number = this.tried.length + played.length + 1
    if (round !== undefined)
      this.options.onRound?.(`experiment ${number} of ${this.planned!.length}: ${roundText(round)}`)
    return round
  }

  /** From a session that was valid. */
  private learnFrom(played: readonly PlayedRound[]): void {
    const suspicion = played.at(-1)?.suspicion
    if (suspicion !== undefined) this.vain[suspicion]++
    const moved = this.pinned?.after(played) ?? []
    this.waiting.push(...moved)
    this.planned &&= [...this.planned, ...moved]
    if (this.options.only !== undefined || this.options.rounds !== undefined) return
    // Batches and threads differ from run to run, so a moment that did not come gets a second try.
    for (const { round, isInjected } of played)
      if (!isInjected && round.length === 1 && this.tried.filter(one => one.round === roundText(round)).length === 1)
        this.waiting.push(round)
  }

  private async confirm(session: Session, finding: Finding): Promise<void> {
    const { only, shrinks = true, note, onRound } = this.options
    if (only !== undefined && this.pinned?.isMoved !== true)
      return void (this.failure = {
        ...only,
        rounds: this.resolved(only.rounds),
        session,
        finding,
        failed: 1,
        sessions: 0,
      })
    note?.(`${finding.anomaly} was seen; its experiment runs again to confirm it`)
    const confirmed = await confirm(session, finding, {
      instances: this.instances,
      isDefaultCheck: commandOf(this.workload)!.definition.check === undefined,
      shrinks,
      input: this.workload.input,
      shrinkBudget: this.options.shrinkBudget,
      run: ({ rounds, instances, input }) => {
        const others = rounds.length > 1 ? `, and ${count(rounds.length - 1, 'more experiment')}` : ''
        onRound?.(`again: ${roundText(rounds[0] ?? [])}${others}`)
        return this.session({
          instances,
          maxRounds: rounds.length,
          input,
          isBlind: true,
          next: (_, { length }) => rounds[length],
        })
      },
    })
    if (takesOtherPath(confirmed))
      this.doubts.push(
        `without any fault, a generated record reaches fewer sinks than all records of the baseline, ` +
          `which needs a \`check\` of your own if it is intended: ${confirmed.finding.title}`,
      )
    else if (confirmed.failed > 0) this.failure = confirmed
    else this.doubts.push(`${finding.anomaly} was seen once, but failed again in 0 of ${RUNS} runs: ${finding.title}`)
  }
}

/** The few records of the baseline cannot show every path that generated records take through the service. */
const takesOtherPath = ({ input, rounds, finding }: Confirmed): boolean =>
  input !== undefined &&
  rounds.flat().length === 0 &&
  finding.anomaly === 'never-handled' &&
  'missed' in Object(finding.evidence)

/** A pass says little if most of its moments never came. Pairs do not count: the first fault often ends the work. */
export function whyTooFew(tried: readonly TriedRound[], points: readonly KnownMoment[] = []): readonly string[] {
  // A write that only the first records cause is no reason for doubt, as long as the service has other writes.
  const hasCertainWrites = points.some(({ kind, isUncertain }) => kind === 'write' && isUncertain !== true)
  const optional = points.filter(({ isUncertain }) => hasCertainWrites && isUncertain === true)
  const singles = tried.filter(
    ({ faults, round }) => faults === 1 && !optional.some(({ name }) => round.endsWith(name)),
  )
  const all = [...new Set(singles.map(({ round }) => round))]
  const missed = all.filter(text => !singles.some(({ round, isInjected }) => round === text && isInjected))
  if (2 * missed.length <= all.length) return []
  return [
    `${missed.length} of ${count(all.length, 'fault')} never reached their injection point, such as '${missed[0]}'`,
  ]
}

const triedOf = ({ round, isInjected, seconds }: PlayedRound, verdict: TriedRound['verdict']): TriedRound => ({
  round: roundText(round),
  faults: round.length,
  isInjected,
  verdict,
  seconds,
})
