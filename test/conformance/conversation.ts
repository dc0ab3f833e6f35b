/** Draws conversations: requests of three clients, one after another. A seed decides all of it. */
import type { MetadataMode } from '../../src/config/cluster.ts'
import { apiDescription } from '../../src/kafka/protocol/api-keys.ts'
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
  readonly metadata: MetadataMode
  readonly prepare?: Theme['prepare']
  /** It is held with a lone controller, not with the three brokers. */
  readonly isForController?: boolean
  readonly steps: readonly Step[]
  /** Steps after a restart of the coordinator, or of the lone controller; undefined: there is none. */
  readonly afterRestart: readonly Step[] | undefined
}

const STEPS = [6, 18] as const
const MALFORMED = 0.01
const RESTARTS = 0.01
const ENDINGS = 0.5

export function drawVersion(dice: Dice, move: Move): number {
  const { min, max } = apiDescription(move.apiKey)
  const [least, most] = move.versions ?? [min, max]
  return dice.pick(most, dice.int(least, most), dice.int(least, most))
}

export function drawConversation(seed: string, theme: Theme, themes: readonly Theme[]): Conversation {
  const dice = new Dice(seed)
  const moves = theme.moves.flatMap(move => Array<Move>(move.weight).fill(move))
  let count = 0
  const stepOf = (move: Move, client: number, isMalformed: boolean): Step => {
    const version = drawVersion(dice, move)
    return { move, client, version, seed: `${seed}/${count++}`, isMalformed }
  }
  const drawSteps = (): Step[] =>
    Array.from({ length: dice.int(...STEPS) }, () =>
      stepOf(dice.pick(...moves), dice.pick(0, 0, ...CLIENTS), dice.withProbability(MALFORMED)),
    )
  const steps = [...theme.opening.map(move => stepOf(move, 0, false)), ...drawSteps()]
  const alike = themes.filter(({ isForController }) => isForController === theme.isForController)
  const share = alike.filter(({ survivesRestart }) => survivesRestart).length / alike.length
  const restarts = theme.survivesRestart && dice.withProbability(RESTARTS / share)
  const isForController = theme.isForController === true
  const afterRestart = restarts ? drawSteps() : undefined
  const last = afterRestart ?? steps
  if (dice.withProbability(ENDINGS)) for (const move of theme.ending ?? []) last.push(stepOf(move, 0, false))
  const { name, metadata = 'kraft', prepare } = theme
  return { seed, theme: name, metadata, prepare, isForController, steps, afterRestart }
}
