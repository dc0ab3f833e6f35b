/**
 * Replicas compact their logs at different times, so the same batch has different checksums, and logs have gaps. None
 * of that is a difference between logs, or a lost record. In this plan all three replicas compact `table-0`, and
 * broker-1 copies the compacted log after it was down.
 */
// @module-tag long
import { beforeAll, expect, it } from 'vitest'
import { logBounds, logTable } from '../../../reports/page/client/replica-logs.ts'
import { partitionSections } from '../../../reports/partition-sections.ts'
import { describePartition } from '../../../reports/trace/timeline/state/describe-partition.ts'
import type { TracedRun } from '../../../src/replay/failure-report.ts'
import type { BatchCell, PartitionTimeline } from '../../../reports/trace/timeline/timeline.ts'
import { tracedPlan } from '../trace/traced-plan.ts'

let run: TracedRun
let table: PartitionTimeline
let batches: readonly BatchCell[]
beforeAll(async () => {
  run = await tracedPlan('known-deleted-value-lives-on')
  table = run.timeline.partitions['table-0']!
  batches = Object.values(table.replicas).flatMap(replica => replica.batches)
})

const timesOfChange = (): number[] => [
  ...new Set(batches.flatMap(({ from, gone }) => (gone === null ? [from] : [from, gone.time]))),
]

it('reports no problem of the logs at any time', () => {
  expect(batches.filter(({ gone }) => gone?.how === 'compacted').length).toBeGreaterThan(10)
  const problems = timesOfChange().flatMap(time => {
    const { start, end } = logBounds(table, time)
    return logTable(table, time, start, end).problems
  })
  expect(problems).toEqual([])
})

it('reports no divergent replicas, and where their logs end', () => {
  const { divergent, replicas } = partitionSections(run.timeline, run.trace).find(({ key }) => key === 'table-0')!
  expect(divergent).toEqual([])
  const ends = Object.values(table.replicas).map(
    log => Math.max(...log.batches.map(({ lastOffset }) => lastOffset)) + 1,
  )
  expect(replicas.map(({ end }) => end)).toEqual(ends)
})

it('reports no difference in the terminal', () => {
  const lines = timesOfChange().flatMap(time => describePartition(run.timeline, 'table-0', time))
  expect(lines.filter(line => line.includes('differs'))).toEqual([])
})

it('shows the control characters of binary keys, and which records compaction has removed', () => {
  const texts = Object.values(table.contents).flat()
  expect(texts.some(text => text?.startsWith(String.raw`\u0000\u0000\u0000`) === true)).toBe(true)
  const rewritten = batches.filter(({ writtenCrc }) => writtenCrc !== null)
  const thinner = rewritten.filter(({ crc }) => table.contents[crc]!.includes(null))
  expect(thinner.length).toBeGreaterThan(0)
  for (const { writtenCrc } of thinner) expect(table.contents[writtenCrc!] ?? []).not.toContain(null)
})
