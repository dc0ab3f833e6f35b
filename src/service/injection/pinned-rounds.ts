/**
 * The experiments of a token, on code that may have changed. A fault that does not reach its injection point tests
 * nothing, so it is moved to each point that the service has now.
 */
import type { Candidate } from './confirm.ts'
import type { KnownMoment } from './habits.ts'
import { singleRounds } from './plan-rounds.ts'
import { type AimedFault, type Round, roundText, type TriedRound } from './round.ts'

export class PinnedRounds {
  private readonly rounds: readonly Round[]
  private readonly hasInput: boolean
  private readonly points: readonly KnownMoment[]
  private readonly warn: ((sentence: string) => void) | undefined
  /** For each pinned experiment that was moved, the experiments that replace it. */
  private readonly moved = new Map<Round, readonly Round[]>()

  /** @param points the injection points of the baseline */
  constructor(
    { rounds, input }: Pick<Candidate, 'rounds' | 'input'>,
    points: readonly KnownMoment[],
    warn?: (sentence: string) => void,
  ) {
    this.rounds = rounds
    this.hasInput = input !== undefined
    this.points = points
    this.warn = warn
  }

  get isMoved(): boolean {
    return this.moved.size > 0
  }

  /** The experiments to begin with. */
  first(): readonly Round[] {
    // A stored record may reach a point that no record of the baseline does.
    if (this.hasInput) return this.rounds
    return this.rounds.flatMap(round => {
      const gone = this.goneIn(round)
      return gone.length === 0 ? [round] : this.move(round, gone)
    })
  }

  /** Further experiments, in place of pinned ones that did not reach their points. */
  after(played: readonly { readonly round: Round; readonly isInjected: boolean }[]): readonly Round[] {
    const missed = played.flatMap(({ round, isInjected }) =>
      !isInjected && round.length > 0 && this.rounds.includes(round) && !this.moved.has(round) ? [round] : [],
    )
    return missed.flatMap(round => {
      const gone = this.goneIn(round)
      // In a pair, the first fault often ends the work that the second waits for.
      const others = this.move(round, gone.length > 0 ? gone : round.slice(-1))
      // Stored records belong to experiments by position, so each replacement repeats the whole sequence.
      return this.hasInput ? others.flatMap(other => this.rounds.map(one => (one === round ? other : one))) : others
    })
  }

  /** A sentence for each pinned experiment that was injected nowhere. */
  unfired(tried: readonly Pick<TriedRound, 'round' | 'isInjected'>[]): readonly string[] {
    const injected = new Set(tried.filter(({ isInjected }) => isInjected).map(({ round }) => round))
    const names = this.points.map(({ name }) => name).join(', ') || 'none'
    return this.rounds
      .filter(
        round => round.length > 0 && !(this.moved.get(round) ?? [round]).some(one => injected.has(roundText(one))),
      )
      .map(round => `'${roundText(round)}' was never reached; the injection points are now: ${names}`)
  }

  private goneIn(round: Round): readonly AimedFault[] {
    return round.filter(({ moment }) => !this.points.some(({ name }) => name === moment))
  }

  private move(round: Round, missed: readonly AimedFault[]): readonly Round[] {
    let others: readonly Round[] = [[]]
    for (const aimed of round) {
      const choices = missed.includes(aimed) ? singleRounds(this.points, [aimed.fault]).flat() : [aimed]
      others = others.flatMap(before => choices.map(choice => [...before, choice]))
    }
    this.moved.set(round, others)
    if (others.length > 0)
      this.warn?.(`'${roundText(round)}' is not reached, so these run instead: ${others.map(roundText).join('; ')}`)
    return others
  }
}
