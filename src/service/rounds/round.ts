/** Rounds, as reports and tokens name them. A round feeds a few records, and injects faults at moments of one. */

/** `cut`: the connection of the message. `crash`: the broker that it goes to or comes from. */
export const ROUND_FAULTS = ['kill', 'pause', 'deploy', 'cut', 'crash'] as const
export type RoundFault = (typeof ROUND_FAULTS)[number]

export interface AimedFault {
  readonly fault: RoundFault
  /** Such as `after Fetch orders`, `before OffsetCommit`, `after Produce shipments` or `before postgres COMMIT`. */
  readonly moment: string
}

/** None: a round without faults. Of two, the second waits until the first has been injected. */
export type Round = readonly AimedFault[]

/** Such as `kill before OffsetCommit`. */
export const roundText = (round: Round): string =>
  round.length === 0 ? 'no fault' : round.map(({ fault, moment }) => `${fault} ${moment}`).join(', then ')

export interface TriedRound {
  /** As `roundText` gives it. */
  readonly round: string
  readonly faults: number
  /** False: one of its moments never came. */
  readonly isInjected: boolean
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  readonly seconds: number
}

/** What the rounds of one service have covered. */
export interface Pass {
  /** Those of a record without faults, in their order. */
  readonly moments: readonly string[]
  /** Number of rounds of a full pass. */
  readonly planned: number
  /** Without the rounds that only repeat a failure. */
  readonly tried: readonly TriedRound[]
  /** Every planned round has been tried. */
  readonly isComplete: boolean
}

/** How a failure of real processes was confirmed. */
export interface Repetition {
  /** The guilty round, as `roundText` gives it. */
  readonly round: string
  readonly faults: number
  /** It failed again in `failed` of `runs` runs. */
  readonly failed: number
  readonly runs: number
}

/** What a run without faults shows of a service with a `command`. */
export interface CommandSurvey {
  readonly verdict: 'valid' | 'invalid' | 'unknown'
  /** Why it is not valid. */
  readonly reason: string | undefined
  /** Topics that it reads and does not write itself. They are known even if the definition has no feeds. */
  readonly reads: readonly string[]
  /** Topics that it writes, without those that it reads itself and without changelogs. */
  readonly writes: readonly string[]
  /** Where records have side effects: `topic shipments`, `table bills`, `POST http://example.com/mails`. */
  readonly places: readonly string[]
  readonly moments: readonly string[]
  /** How many instances run side by side: 1 if a second one cannot start, or gets the same records. */
  readonly instances: number
  /** The last lines of its output. */
  readonly output: readonly string[]
}
