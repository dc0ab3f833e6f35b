/**
 * The experiments of a token, on code that may have changed. A fault that does not reach its injection point tests
 * nothing, so it is moved to each point that the service has now.
 */
import type { KnownMoment } from './habits.ts'
import { singleRounds } from './plan-rounds.ts'
import { type AimedFault, type Round, roundText, type TriedRound } from './round.ts'

export class PinnedRounds {
  private readonly rounds: readonly Round[]
  private readonly points: readonly KnownMoment[]
  private readonly warn: ((sentence: string) => void) | undefined
  /** For each pinned experiment that was moved, the experiments that replace it. */
  private readonly moved = new Map<Round, readonly Round[]>()

  /** @param points the injection points of the baseline */
  constructor(rounds: readonly Round[], points: readonly KnownMoment[], warn?: (sentence: string) => void) {
    this.rounds = rounds
    this.points = points
    this.warn = warn
  }

  get isMoved(): boolean {
    return this.moved.size > 0
  }

  /** The experiments to begin with. */
  first(): readonly Round[] {
    return this.rounds.flatMap(round => {
      const gone = round.filter(({ moment }) => !this.points.some(({ name }) => name === moment))
      return gone.length === 0 ? [round] : this.move(round, gone)
    })
  }

  /** Further experiments, in place of pinned ones whose points exist but were not reached. */
  after(played: readonly { readonly round: Round; readonly isInjected: boolean }[]): readonly Round[] {
    // In a pair, the first fault often ends the work that the second waits for.
    return played.flatMap(({ round, isInjected }) =>
      !isInjected && round.length > 0 && this.rounds.includes(round) ? this.move(round, round.slice(-1)) : [],
    )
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
