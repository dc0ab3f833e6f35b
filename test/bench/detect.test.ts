/** The bookkeeping of `npm run bench:detection`: saved results, the turns of builds, and the figures of the summary. */
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { comparisonLines } from '../../bench/detect/compare-searches.ts'
import { measureRates, rateLines, type RateOptions } from '../../bench/detect/rates.ts'
import { SavedResults } from '../../bench/detect/saved-results.ts'
import { summaryOf } from '../../bench/detect/search-summary.ts'
import { type Effort, isSettled, Searches, type SearchResult } from '../../bench/detect/searches.ts'
import type { Batch } from '../../bench/detect/trial-process.ts'
import { DEFECTS } from '../../src/catalogue/defects.ts'
import { WorkerPool } from '../../src/campaign/subjects/simulation/executors/worker-pool.ts'

const folder = mkdtempSync(join(tmpdir(), 'detect-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('saved results survive a line that was cut off, and are not taken for those of another build', () => {
  const path = join(folder, 'new', 'results.jsonl')
  new SavedResults(path, 'a').save(['first'], 1)
  appendFileSync(path, '{"build":"a","key":["sec')
  new SavedResults(path, 'a').save(['third'], 3)
  const read = (saved: SavedResults): unknown[] => [saved.get(['first']), saved.get(['third'])]
  expect(read(new SavedResults(path, 'a'))).toEqual([1, 3])
  expect(read(new SavedResults(path, 'b'))).toEqual([undefined, undefined])
  expect(read(new SavedResults(path, 'a', true))).toEqual([undefined, undefined])
  expect(() => new SavedResults(folder, 'a')).toThrow(/^cannot keep results in/)
})

const result = (trials: number | null, processorSeconds = 10): SearchResult => ({
  trials,
  tried: trials ?? 1_000,
  anomaly: null,
  workerMs: 60_000,
  busyMs: 0,
  processorSeconds,
})

test('a search that has missed runs again only with more effort', () => {
  const effort: Effort = { seeds: 5, timeMs: 30_000, trials: Infinity, jobs: 2, search: 'random', faultRate: 'normal' }
  expect(isSettled(result(null), effort)).toBe(true)
  expect(isSettled(result(null), { ...effort, timeMs: 40_000 })).toBe(false)
  expect(isSettled(result(null), { ...effort, timeMs: 0, trials: 1_000 })).toBe(true)
  expect(isSettled(result(null), { ...effort, timeMs: 0, trials: 1_001 })).toBe(false)
  expect([50, 49].map(trials => isSettled(result(50), { ...effort, trials }))).toEqual([true, false])
})

test('the summary has geometric means, marks lower bounds, and counts deep defects found in time', () => {
  const lines = summaryOf(
    [
      { defect: { id: 'A', depth: 3 }, results: [result(1), result(10), result(null)] },
      { defect: { id: 'B', depth: 3 }, results: [result(90), result(90), result(5)] },
      { defect: { id: 'C', depth: 3 }, results: [result(7)] },
      { defect: { id: 'D', depth: 4 }, results: [result(40), result(40), result(null)] },
      { defect: { id: 'E', depth: 5 }, results: [result(4), result(null), result(null)] },
      { defect: { id: 'F', depth: 5 }, results: [result(4), result(9_000, 721)] },
    ],
    3,
  )
  expect(lines.slice(0, 2)).toEqual([
    'depth 3: 2 of 3 defects measured, geometric mean of the medians 30.0 trials, largest 90 (B)',
    'all others: 2 of 3 defects measured, geometric mean of the medians at least 200.0 trials, ' +
      'largest at least 1000 (E); lower bounds: E',
  ])
  expect(lines[4]).toMatch(/^depth 4 and 5: 1 of 3 defects found by 2 of 3 base seeds/)
  expect(lines[5]).toMatch(/D +found by 2 of 3, processor seconds: 10, 10, missed in 10$/)
})

test('searches without a technique are compared with the usual searches of the same base seeds', () => {
  const defect = DEFECTS[0]!
  const saved = new SavedResults(join(folder, 'pairs.jsonl'), 'a')
  const save = (seed: number, without: string, found: SearchResult): SearchResult =>
    saved.save(['search', defect.id, 'black-box', `detect-${seed}`, 'learning', 'normal', without], found)
  save(1, '', result(10))
  save(1, 'pct', result(10))
  save(2, '', result(250))
  save(2, 'pct', result(null))
  save(3, '', result(5))
  save(4, 'pct', result(7))
  const usual: Effort = { seeds: 5, timeMs: 0, trials: 1_000, jobs: 1, search: 'learning', faultRate: 'normal' }
  const linesOf = (effort: Effort): string[] =>
    comparisonLines(new Searches(effort, saved, new WorkerPool()).pairsFor(defect, 'black-box'))
  expect(linesOf({ ...usual, without: 'pct' })).toEqual([
    'Relative to the learning search with all techniques, over 2 pairs of searches',
    '  trials: 2.00 times as many (0.50 to 8.00)',
    '  found within 1000 trials: 1 against 2',
  ])
  // A miss after 1 000 trials is no better than a detection after 4 000.
  const late = { usual: result(4_000), changed: result(null) }
  expect(comparisonLines([late, late])[1]).toBe('  trials: 1.00 times as many (1.00 to 1.00)')
  expect(linesOf(usual)).toEqual([])
  expect(linesOf({ ...usual, search: 'random' })).toEqual([])
})

test('builds take turns until each has its detections, and a later call goes on from the saved batches', async () => {
  const turns: string[] = []
  const builds = [2, 1].map(detections => {
    const run = async ({ baseSeed }: Batch) => {
      turns.push(`${detections}:${baseSeed}`)
      return { closeUp: { trials: 8, detections, seconds: 1 }, wide: { trials: 2, detections: 0, seconds: 1 } }
    }
    return { name: `finds ${detections}`, id: String(detections), warm: run, cold: run }
  })
  const options: RateOptions = { start: 'warm', defects: ['KIP-101', 'KIP-497'], trials: 10, jobs: 1 }
  const measure = (count: number) =>
    measureRates(builds, options, count, new SavedResults(join(folder, 'rates.jsonl'), 'a'))
  await measure(2)
  expect(turns.splice(0)).toEqual(['2:warm-0', '1:warm-0', '1:warm-1', '2:warm-1'])
  await measure(4)
  expect(turns.splice(0)).toEqual(['1:warm-2', '1:warm-3'])
  const lines = rateLines(options, await measure(0))
  expect(turns).toEqual([])
  expect(lines[3]).toMatch(/finds 2 +close-up +16 +4 +2\.0 +2\.000$/)
  expect(lines.at(-1)).toBe('  finds 2 against finds 1: 2.00 ± 1.41 times as many')
})
