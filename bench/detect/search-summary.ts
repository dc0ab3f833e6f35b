/** Words for the results of searches: a line for each defect, and the figures by which builds are compared. */
import type { Defect } from '../../src/catalogue/defects.ts'
import { sumOf } from './processor-time.ts'
import { median, type Row, type SearchResult } from './searches.ts'

export const HEADING =
  'defect       depth  oracle     trials to detect (median)  each base seed             processor s  seen as'

export function lineOf({ defect, depth, oracle, trials, median: middle, tried, anomalies, ...row }: Row): string {
  const isMiss = trials.every(count => count === null)
  const found = isMiss ? `MISS in ${tried} trials` : Number.isFinite(middle) ? String(middle) : 'more than half missed'
  return [
    defect.padEnd(12),
    String(depth).padEnd(6),
    oracle.padEnd(10),
    found.padEnd(26),
    trials
      .map(count => count ?? '-')
      .join(', ')
      .padEnd(26),
    String(row.processorSeconds).padEnd(12),
    anomalies.join(', '),
  ].join(' ')
}

export interface Searched {
  readonly defect: Pick<Defect, 'id' | 'depth'>
  /** Of the base seeds that have been measured. */
  readonly results: readonly SearchResult[]
}

/** Six minutes on two cores: a later detection of a deep defect does not count. */
const DEEP_SECONDS = 720

/** `all` includes the defects without results. `seeds`: the number of base seeds that a median needs. */
export function summaryOf(all: readonly Searched[], seeds: number): string[] {
  const ofDepth = (...depths: number[]): Searched[] => all.filter(({ defect }) => depths.includes(defect.depth))
  return [
    meanLine('depth 3', ofDepth(3), seeds),
    meanLine('all others', ofDepth(1, 2, 4, 5), seeds),
    meanLine('  depth 1 and 2', ofDepth(1, 2), seeds),
    meanLine('  depth 4 and 5', ofDepth(4, 5), seeds),
    ...deepLines(ofDepth(4, 5), seeds),
  ]
}

/** A search that has missed counts with its number of trials, which makes a lower bound of some figures. */
function meanLine(title: string, group: readonly Searched[], seeds: number): string {
  const medians = group
    .filter(({ results }) => results.length === seeds)
    .map(({ defect, results }) => {
      const least = median(results.map(({ trials, tried }) => trials ?? tried))
      return { id: defect.id, least, isExact: least === median(results.map(({ trials }) => trials)) }
    })
  const measured = `${title}: ${medians.length} of ${group.length} defects measured`
  if (medians.length === 0) return measured
  const bound = (isExact: boolean): string => (isExact ? '' : 'at least ')
  const mean = Math.exp(sumOf(medians.map(({ least }) => Math.log(least))) / medians.length)
  const largest = medians.reduce((a, b) => (b.least > a.least ? b : a))
  const open = medians.filter(({ isExact }) => !isExact).map(({ id }) => id)
  return (
    `${measured}, geometric mean of the medians ${bound(open.length === 0)}${mean.toFixed(1)} trials, ` +
    `largest ${bound(largest.isExact)}${largest.least} (${largest.id})` +
    (open.length === 0 ? '' : `; lower bounds: ${open.join(', ')}`)
  )
}

function deepLines(group: readonly Searched[], seeds: number): string[] {
  const most = Math.floor(seeds / 2) + 1
  const isInTime = (result: SearchResult): boolean => result.trials !== null && result.processorSeconds <= DEEP_SECONDS
  const found = group.filter(({ results }) => results.filter(isInTime).length >= most)
  const seconds = ({ trials, processorSeconds }: SearchResult): string =>
    trials === null ? `missed in ${processorSeconds.toFixed(0)}` : processorSeconds.toFixed(0)
  return [
    `depth 4 and 5: ${found.length} of ${group.length} defects found by ${most} of ${seeds} base seeds, ` +
      `within ${DEEP_SECONDS} processor seconds each`,
    ...group
      .filter(({ results }) => results.length > 0)
      .map(
        ({ defect, results }) =>
          `  ${defect.id.padEnd(18)} found by ${results.filter(isInTime).length} of ${results.length}, ` +
          `processor seconds: ${results.map(seconds).join(', ')}`,
      ),
  ]
}
