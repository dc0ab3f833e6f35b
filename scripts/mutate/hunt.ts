/**
 * Runs the trials of the baseline again with mutants, many at once, and keeps for each mutant what became of each
 * trial. Only a trial that fails with one mutant alone, and passes without it, notices that mutant. A survivor is
 * credited only with the trials in which it acted and which passed.
 */
import type { Baseline } from './baseline.ts'
import { type Failed, type Outcome, type RunTrial, spread } from './trials.ts'

/**
 * `together`: it acted beside others, and the trial passed. `masked`: beside others it did not act. `idle`: it did not
 * act alone either. `same`, `changed`: it acted alone, the trial passed, and its events are or are not the baseline's.
 */
export type Result = 'together' | 'masked' | 'idle' | 'same' | 'changed'

export interface Notice extends Failed {
  readonly index: number
  readonly name: string
}

export interface Fate {
  /** By index of the trial. */
  readonly results: Record<number, Result>
  noticed?: Notice
}

/** A failure that needs all these mutants. It notices none of them. */
interface Combination extends Notice {
  readonly mutants: readonly number[]
}

/** Plain data, so that it can be saved and continued. */
export interface Hunted {
  /** By mutant. */
  readonly fates: Record<number, Fate>
  readonly combinations: Combination[]
  runs: number
}

/** Others may also mask the harm of a survivor, so it runs alone in this many trials. */
const MIN_ALONE = 10
/** A survivor that has acted in fewer trials gets this many alone, of those in which it was masked. */
const MAX_ALONE = 30
/** Mutants that fail together this often are no longer switched on together. */
const MAX_EQUAL_COMBINATIONS = 3

export const emptyHunt = (): Hunted => ({ fates: {}, combinations: [], runs: 0 })

export const countOf = ({ results }: Fate, ...kinds: Result[]): number =>
  Object.values(results).filter(result => kinds.includes(result)).length

export const actedIn = (fate: Fate): number => countOf(fate, 'together', 'same', 'changed')

export class Hunt {
  readonly state: Hunted
  private readonly baseline: Baseline
  /** By mutant, in the order of the draw: the trials that pass without mutants, and in which it would act. */
  private readonly trials = new Map<number, number[]>()

  constructor(baseline: Baseline, count: number, state: Hunted) {
    this.baseline = baseline
    this.state = state
    const pairs = baseline.trials
      .slice(0, count)
      .flatMap((trial, index) =>
        trial === null || trial.failed !== undefined ? [] : trial.wouldAct.map(id => [id, index] as const),
      )
    for (const [id, index] of pairs.sort(([a], [b]) => a - b)) {
      if (!this.trials.has(id)) this.trials.set(id, [])
      this.trials.get(id)!.push(index)
    }
  }

  trialsOf(id: number): readonly number[] {
    return this.trials.get(id) ?? []
  }

  fateOf(id: number): Fate {
    return (this.state.fates[id] ??= { results: {} })
  }

  /** The first mutants of the draw that act, or may still turn out to. */
  sample(wanted: number): number[] {
    const acts = (id: number): boolean => this.fateOf(id).noticed !== undefined || actedIn(this.fateOf(id)) > 0
    return [...this.trials.keys()].filter(id => acts(id) || !this.isDone(id)).slice(0, wanted)
  }

  isDone(id: number): boolean {
    const { noticed, results } = this.fateOf(id)
    if (noticed !== undefined) return true
    return this.trialsOf(id).every(index => index in results) && this.nextAlone(id) === undefined
  }

  async run(wanted: number, runners: readonly RunTrial[], onRun: () => void): Promise<void> {
    const counted = runners.map((run): RunTrial => async (...order) => {
      onRun()
      this.state.runs++
      return run(...order)
    })
    while (!this.sample(wanted).every(id => this.isDone(id))) {
      // A few more, so that one which turns out not to act costs no second campaign.
      const pool = this.sample(Math.ceil(wanted * 1.1))
      await spread(this.baseline.trials.keys(), counted, (index, run) => this.runTrial(index, pool, run))
      await spread(this.sample(wanted), counted, async (id, run) => {
        if (!pool.includes(id)) return
        for (let index; (index = this.nextAlone(id)) !== undefined;) await this.runAlone(index, id, run)
      })
    }
  }

  private async runTrial(index: number, pool: readonly number[], run: RunTrial): Promise<void> {
    const isOpen = (id: number): boolean => {
      const { noticed, results } = this.fateOf(id)
      return noticed === undefined && !(index in results) && this.trialsOf(id).includes(index)
    }
    for (let group; (group = this.compatible(pool.filter(isOpen))).length > 0;) {
      if (group.length === 1) await this.runAlone(index, group[0]!, run)
      else await this.runTogether(index, group, run)
    }
  }

  /** After a failure only those that ran alone have had the trial. It stays open for the others. */
  private async runTogether(index: number, group: readonly number[], run: RunTrial): Promise<void> {
    const outcome = await run(index, group)
    const acted = group.filter(id => outcome.acted.includes(id))
    if (outcome.failed === undefined) {
      for (const id of group) this.fateOf(id).results[index] = acted.includes(id) ? 'together' : 'masked'
      return
    }
    const isLive = (id: number): boolean => this.fateOf(id).noticed === undefined
    // An operand that was left out can fail before it is known to have acted.
    const suspects = acted.length > 0 ? acted : group
    // Those that have passed the fewest trials are the most likely cause.
    for (const id of suspects.toSorted((a, b) => actedIn(this.fateOf(a)) - actedIn(this.fateOf(b)))) {
      if (isLive(id)) await this.runAlone(index, id, run)
      if (!isLive(id)) return
    }
    const rest = group.filter(id => !suspects.includes(id))
    const mutants = await fewest([...suspects, ...rest], async on => (await run(index, on)).failed !== undefined)
    if (mutants.length > 1) this.state.combinations.push({ ...outcome.failed, index, name: outcome.name, mutants })
  }

  private async runAlone(index: number, id: number, run: RunTrial): Promise<void> {
    const { failed, name, acted, digest } = await run(index, [id])
    const fate = this.fateOf(id)
    if (failed === undefined) {
      fate.results[index] = !acted.includes(id) ? 'idle' : this.isPlain(index, { digest }) ? 'same' : 'changed'
      return
    }
    if (!this.isPlain(index, await run(index, [])))
      throw new Error(`${name} has changed without mutants: an earlier trial left state in its thread`)
    const followed = failed.by === 'monitor' ? (await run(index, [id], true)).failed : undefined
    fate.noticed ??= { ...failed, ...(followed?.isFollowed && { isFollowed: true }), index, name }
  }

  private isPlain(index: number, { digest }: Pick<Outcome, 'digest'>): boolean {
    return digest === this.baseline.trials[index]!.digest
  }

  private nextAlone(id: number): number | undefined {
    const fate = this.fateOf(id)
    const alone = countOf(fate, 'idle', 'same', 'changed')
    const first = (result: Result) => this.trialsOf(id).find(index => fate.results[index] === result)
    if (fate.noticed !== undefined) return undefined
    if (alone < MIN_ALONE) return first('masked') ?? first('together')
    return alone < MAX_ALONE && actedIn(fate) < MAX_ALONE ? first('masked') : undefined
  }

  /** Leaves out the last mutant of each frequent combination. */
  private compatible(open: readonly number[]): number[] {
    const sets = this.state.combinations.map(({ mutants }) => mutants)
    const frequent = sets.filter(set => sets.filter(other => `${other}` === `${set}`).length >= MAX_EQUAL_COMBINATIONS)
    const group: number[] = []
    for (const id of open)
      if (!frequent.some(set => set.every(one => one === id || group.includes(one)))) group.push(id)
    return group
  }
}

/** Removes ever smaller chunks as long as the rest fails. */
async function fewest(all: readonly number[], fails: (on: number[]) => Promise<boolean>): Promise<number[]> {
  let kept = [...all]
  for (let size = kept.length; size > 1;) {
    size = Math.ceil(Math.min(size, kept.length) / 2)
    for (let start = 0; start < kept.length;) {
      const rest = kept.toSpliced(start, size)
      if (rest.length > 0 && (await fails(rest))) kept = rest
      else start += size
    }
  }
  return kept.sort((a, b) => a - b)
}
