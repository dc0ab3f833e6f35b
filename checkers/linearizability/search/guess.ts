/**
 * Guesses the order of writes from the results that show their arguments. If a read returns [a, b] or "ab", then a was
 * probably written before b; if a left a queue before b, it probably went in first.
 *
 * A guess only narrows a search, and the model still checks every step. So an order that this search finds is a proof,
 * and its failure proves nothing. It needs no hint from the model.
 */
import type { Json } from '../../../src/history/operation.ts'
import { type Identity, identityOf } from '../../identity.ts'
import { NEVER } from '../operation-table.ts'
import { BestFirstSearch, type Guess } from './best-first-search.ts'
import { type Problem, problemOf } from './problem.ts'
import { ILLEGAL } from './transitions.ts'

/** The first result that shows the argument of a write. */
interface Sight {
  /** The row of the operation with that result, or -1 if it is only assumed. */
  readonly by: number
  readonly called: number
  readonly returned: number
  /** The index of the argument in that result. */
  readonly index: number
}

/**
 * How an object shows its elements. A `queue`, a `stack` and a `bag` give them away: the oldest, the newest, or any.
 * A `store`, such as a register or a list, shows them when they have been written.
 */
type Discipline = 'queue' | 'stack' | 'bag' | 'store'

const SEVERAL = -1

/** Undefined if most arguments repeat, or few are shown. */
export function guessingSearch(problem: Problem): BestFirstSearch | undefined {
  const { transitions, rows, classes, isWrite } = problem
  /** By argument: the only write that has it, or SEVERAL. */
  const writers = new Map<Identity, number>()
  let writes = 0
  for (let x = 0; x < rows.length; x++) {
    const { value } = transitions.calls[classes[x]!]!
    if (isWrite[x] === 0 || value === null) continue
    const argument = identityOf(value)
    writers.set(argument, writers.has(argument) ? SEVERAL : x)
    writes++
  }
  transitions.work.spent += 4 * rows.length
  if (2 * writers.size <= writes) return undefined
  const sights = sightsOf(problem, writers)
  if (4 * sights.size <= writes) return undefined
  const unique = new Set([...writers.values()].filter(x => x !== SEVERAL).map(x => rows[x]!))
  const narrowed = withKnownOutcomes(problem, sights, unique)
  return narrowed && new BestFirstSearch(narrowed, guessOf(narrowed, sights, unique))
}

/** By the row of the write. */
function sightsOf(problem: Problem, writers: ReadonlyMap<Identity, number>): Map<number, Sight> {
  const { transitions, rows, classes, isWrite, from, count, returns } = problem
  const { calls, outputs, table, work } = transitions
  const sights = new Map<number, Sight>()
  const note = (x: number | undefined, by: number, index: number): void => {
    if (x === undefined || x === SEVERAL || x === by || from[x]! > by || sights.has(rows[x]!)) return
    sights.set(rows[x]!, { by: rows[by]!, called: table.calls[rows[by]!]!, returned: returns[by]!, index })
  }
  /** A write with an argument usually returns only an acknowledgement. */
  const textOf = (x: number): string | undefined => {
    const output = outputs[classes[x]!]
    return typeof output === 'string' && (isWrite[x] === 0 || calls[classes[x]!]!.value === null) ? output : undefined
  }
  /** Some result is a text that is no argument, and so may be joined from several. */
  let hasJoinedTexts = false
  for (let by = 0; by < count; by++) {
    const output = outputs[classes[by]!] ?? null
    const writer = writers.get(identityOf(output))
    if (writer !== undefined) note(writer, by, 0)
    else if (Array.isArray(output)) {
      work.spent += output.length
      output.forEach((element: Json, index) => note(writers.get(identityOf(element)), by, index))
    } else hasJoinedTexts ||= Boolean(textOf(by))
  }
  if (!hasJoinedTexts) return sights
  for (const x of writers.values()) {
    const part = x === SEVERAL ? null : calls[classes[x]!]!.value
    if (typeof part !== 'string') continue
    // A text that was read wholly after the write, and lacks its part, shows that the part has been overwritten.
    for (let by = from[x]!; by < count && work.allows(Infinity); by++) {
      const text = textOf(by)
      work.spent++
      if (text === undefined) continue
      work.spent += text.length >> 6
      const index = text.indexOf(part)
      if (index >= 0) {
        sights.delete(rows[x]!)
        note(x, by, index)
      }
      if (index >= 0 || from[by]! > x) break
    }
  }
  return sights
}

/** Assumes that an optional write with a unique argument has happened by the time it was seen, or else never. */
function withKnownOutcomes(
  problem: Problem,
  sights: ReadonlyMap<number, Sight>,
  unique: ReadonlySet<number>,
): Problem | undefined {
  const { rows, count, returns, transitions } = problem
  if (rows.length === count) return problem
  const optional = Array.from(rows.subarray(count)).sort((a, b) => a - b)
  const required = Array.from(returns, (returned, x) => ({ row: rows[x]!, returned }))
  for (const row of optional) if (sights.has(row)) required.push({ row, returned: sights.get(row)!.returned })
  required.sort((a, b) => a.returned - b.returned)
  return problemOf(transitions, {
    required: required.map(({ row }) => row),
    returns: Int32Array.from(required, ({ returned }) => returned),
    optional: optional.filter(row => !unique.has(row)),
  })
}

/** Asks the model in which order two elements can be taken after both have been written. */
function disciplineOf({ transitions }: Problem, sights: ReadonlyMap<number, Sight>): Discipline {
  const [first, second] = sights
  if (first === undefined || second === undefined) return 'store'
  const [a, { by: takeA }] = first
  const [b, { by: takeB }] = second
  if (!transitions.isWrite[transitions.classOf(takeA)]) return 'store'
  const isLegal = (...rows: number[]): boolean =>
    rows.reduce((state, row) => (state < 0 ? state : transitions.next(state, transitions.classOf(row))), 0) !== ILLEGAL
  const oldestFirst = [isLegal(a, b, takeA, takeB), isLegal(b, a, takeB, takeA)].filter(Boolean).length
  const newestFirst = [isLegal(a, b, takeB, takeA), isLegal(b, a, takeA, takeB)].filter(Boolean).length
  if (oldestFirst === newestFirst) return oldestFirst === 0 ? 'store' : 'bag'
  return oldestFirst > newestFirst ? 'queue' : 'stack'
}

function guessOf(problem: Problem, sights: ReadonlyMap<number, Sight>, unique: ReadonlySet<number>): Guess {
  const { transitions, rows, classes, count, returns } = problem
  const discipline = disciplineOf(problem, sights)
  // An element that no result shows was taken by the next operation of unknown outcome, or never.
  const takers = Array.from(rows.subarray(count), row => transitions.table.calls[row]!).sort((a, b) => b - a)
  const seen = Array.from(rows.subarray(0, count), (row): Sight | undefined =>
    discipline !== 'store' && unique.has(row) && !sights.has(row)
      ? { by: -1, called: takers.pop() ?? NEVER, returned: NEVER, index: 0 }
      : sights.get(row),
  )
  return {
    precedes(y, x) {
      const ofY = seen[y]
      const ofX = seen[x]
      if (ofY === undefined) return false
      if (ofX === undefined) return ofY.by === rows[x]
      if (ofY.by === ofX.by && ofY.by >= 0) return ofY.index < ofX.index
      if (discipline === 'bag') return false
      // x is taken first although y is inside by then, so y lies below it.
      if (discipline === 'stack') return returns[y]! < ofX.called && ofX.returned < ofY.called
      return ofY.returned < (discipline === 'queue' ? ofX.called : ofX.returned)
    },
    // Taking an element out as soon as possible never blocks another operation.
    isUrgent: x => discipline !== 'store' && problem.isWrite[x] === 1 && transitions.calls[classes[x]!]!.value === null,
    isLazy: discipline === 'queue',
  }
}
