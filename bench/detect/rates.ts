/**
 * Measures detections per processor second of several builds. The builds take turns in small batches, so that a noisy
 * machine affects all alike. Saved batches do not run again.
 */
import type { DefectId } from '../../src/catalogue/defects.ts'
import type { MeasuredBuild } from './measured-build.ts'
import { sumOf } from './processor-time.ts'
import type { SavedResults } from './saved-results.ts'
import type { Tallies, Tally } from './trial-process.ts'

/** Defects that clients see within some dozens of trials, so that hundreds of detections are affordable. */
export const FREQUENT_DEFECTS: readonly DefectId[] = ['KAFKA-5494', 'KIP-497', 'KIP-101', 'KAFKA-15345', 'KAFKA-10706']
/** A build that needs more trials for each detection is given up. */
const MAX_TRIALS_PER_DETECTION = 100

type Start = 'warm' | 'cold'
type Contender = Pick<MeasuredBuild, 'name' | 'id' | Start>

export interface RateOptions {
  readonly start: Start
  readonly defects: readonly DefectId[]
  /** Trials of a batch; from a cold start, of one `trial run`. */
  readonly trials: number
  readonly jobs: number
}

export interface Rate extends Tallies {
  readonly build: string
  readonly all: Tally
}

const total = (tallies: readonly Tally[]): Tally => ({
  trials: sumOf(tallies.map(({ trials }) => trials)),
  detections: sumOf(tallies.map(({ detections }) => detections)),
  seconds: sumOf(tallies.map(({ seconds }) => seconds)),
})

function rateOf(build: string, batches: readonly Tallies[]): Rate {
  const closeUp = total(batches.map(one => one.closeUp))
  const wide = total(batches.map(one => one.wide))
  return { build, closeUp, wide, all: total([closeUp, wide]) }
}

/** Measures until each build has `detections`; with 0, only saved batches count. Defects have equally many batches. */
export async function measureRates(
  builds: readonly Contender[],
  { start, defects, trials, jobs }: RateOptions,
  detections: number,
  saved: SavedResults,
): Promise<Rate[]> {
  const keyOf = ({ id }: Contender, nth: number) => [start, id, process.version, defects.join(), trials, jobs, nth]
  const sides = builds.map(build => {
    const batches: Tallies[] = []
    for (let batch; (batch = saved.get<Tallies>(keyOf(build, batches.length))) !== undefined;) batches.push(batch)
    return { build, batches, sums: () => rateOf(build.name, batches).all }
  })
  const isOpen = ({ batches, sums }: (typeof sides)[number]): boolean =>
    (detections > 0 && batches.length % defects.length > 0) ||
    (sums().detections < detections && sums().trials < detections * MAX_TRIALS_PER_DETECTION)
  for (let open = sides.filter(isOpen); open.length > 0; open = sides.filter(isOpen)) {
    // The build that is behind goes next, so that all reach their end at about the same time.
    const { build, batches } = open.reduce((a, b) => (b.sums().detections < a.sums().detections ? b : a))
    const nth = batches.length
    const batch = { baseSeed: `${start}-${nth}`, defect: defects[nth % defects.length]!, trials, jobs }
    batches.push(saved.save(keyOf(build, nth), await build[start](batch)))
  }
  return sides.map(({ build, batches }) =>
    rateOf(build.name, batches.slice(0, batches.length - (batches.length % defects.length))),
  )
}

const SIZES = [
  ['all', 'all'],
  ['closeUp', 'close-up'],
  ['wide', 'wide'],
] as const

/** A table, and the ratio of the first build to the second with its standard error from the number of detections. */
export function rateLines({ start, defects, trials, jobs }: RateOptions, rates: readonly Rate[]): string[] {
  const measured = rates.filter(({ all }) => all.trials > 0)
  if (measured.length === 0) return []
  const perSecond = ({ detections, seconds }: Tally): number => (seconds > 0 ? detections / seconds : 0)
  const row = (build: string, size: string, ...cells: (string | number)[]): string =>
    `  ${build.padEnd(12)}${size.padEnd(9)}${cells.map(cell => String(cell).padStart(13)).join('')}`
  const title = start === 'warm' ? 'warm' : `from a cold \`trial run\` of ${trials} trials with --jobs ${jobs}`
  const lines = [
    `${title}: ${defects.join(', ')}`,
    row('build', 'plans', 'trials', 'detections', 'processor s', 'per second'),
    ...measured.flatMap(rate =>
      SIZES.map(([size, words]) => {
        const tally = rate[size]
        return row(
          rate.build,
          words,
          tally.trials,
          tally.detections,
          tally.seconds.toFixed(1),
          perSecond(tally).toFixed(3),
        )
      }),
    ),
  ]
  const [own, other] = measured
  if (own === undefined || other === undefined || own.all.detections * other.all.detections === 0) return lines
  const ratio = perSecond(own.all) / perSecond(other.all)
  const error = ratio * Math.sqrt(1 / own.all.detections + 1 / other.all.detections)
  return [...lines, `  ${own.build} against ${other.build}: ${ratio.toFixed(2)} ± ${error.toFixed(2)} times as many`]
}
