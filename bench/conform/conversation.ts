/** Draws conversations: requests of three clients, one after another. A seed decides all of it. */
import { apiDescription } from '../../src/protocol/api-keys.ts'
import { Dice } from './dice.ts'
import { CLIENTS } from './memory.ts'
import type { Move, Theme } from './move.ts'

export interface Step {
  readonly move: Move
  readonly client: number
  readonly version: number
  /** Decides the fields of the request. */
  readonly seed: string
  /** The last bytes of the request are cut off. */
  readonly isMalformed: boolean
}

export interface Conversation {
  readonly seed: string
  readonly theme: string
  readonly steps: readonly Step[]
  /** Steps after a restart of the coordinator; undefined: there is none. */
  readonly afterRestart: readonly Step[] | undefined
}

const STEPS = [6, 18] as const
const MALFORMED = 0.01
const RESTARTS = 0.01

export function drawConversation(seed: string, theme: Theme, themes: readonly Theme[]): Conversation {
  const dice = new Dice(seed)
  const moves = theme.moves.flatMap(move => Array<Move>(move.weight).fill(move))
  let count = 0
  const stepOf = (move: Move, client: number, isMalformed: boolean): Step => {
    const { min, max } = apiDescription(move.apiKey)
    const [least, most] = move.versions ?? [min, max]
    const version = dice.pick(most, dice.int(least, most), dice.int(least, most))
    return { move, client, version, seed: `${seed}/${count++}`, isMalformed }
  }
  const drawSteps = (): Step[] =>
    Array.from({ length: dice.int(...STEPS) }, () =>
      stepOf(dice.pick(...moves), dice.pick(0, 0, ...CLIENTS), dice.chance(MALFORMED)),
    )
  const steps = [...theme.opening.map(move => stepOf(move, 0, false)), ...drawSteps()]
  const share = themes.filter(({ survivesRestart }) => survivesRestart).length / themes.length
  const restarts = theme.survivesRestart && dice.chance(RESTARTS / share)
  return { seed, theme: theme.name, steps, afterRestart: restarts ? drawSteps() : undefined }
}
