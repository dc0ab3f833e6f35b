/** Tests that the story of a failure shows what led to it, by replaying defects of Kafka whose cause is known. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { checkerStorySteps } from '../../../reports/story/checker-steps.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'
import { FINDING, textOf } from './story-parts.ts'

const SIZE = { operations: 0, faults: 0, servers: 0, partitions: 0, virtualUs: 0 }

async function storyOf(name: string, status: Finding['status'] = 'bad'): Promise<readonly StoryStep[]> {
  const { plan } = readPlanFile(fileURLToPath(new URL(`../../corpus/${name}.trial.json`, import.meta.url)))
  const sizes = { before: SIZE, after: SIZE, executions: 0, cutShort: false, remaining: [] }
  const run = await traceRun({ plan, token: undefined, ...sizes }, findWorkload(plan.workload)!)
  expect(run.finding?.status ?? 'known').toBe(status)
  return run.story
}

describe('the story of a Kafka defect', () => {
  it('names the replica that lost the record and its later election, in chronological order', async () => {
    const story = await storyOf('kip-903-reborn-replica-joins')
    expect(textOf(story)).toContain('broker-2 crashes, gets an empty disk')
    expect(textOf(story)).toContain('broker-2 loses offset 0 of orders-0.')
    expect(textOf(story)).toContain('broker-2 becomes the leader of orders-0 in epoch 1, and its log lacks offset 0.')
    const times = story.flatMap(({ time }) => (time === null ? [] : [time]))
    expect(times).toEqual([...times].sort((a, b) => a - b))
  })

  it("keeps the checker's steps, and marks the steps that come from the run's events as added", async () => {
    const story = await storyOf('kip-101-truncation-to-high-watermark')
    expect(story.filter(({ isAdded }) => !isAdded).length).toBeGreaterThan(2)
    const added = textOf(story.filter(({ isAdded }) => isAdded))
    expect(added).toContain('broker-1 truncates orders-0 from 2 to 1')
    expect(added).toContain('broker-1 becomes the leader')
    // The plan says 9 s, but the trial ends all faults before its last reads.
    expect(textOf(story)).toContain('Fault: broker-2 crashes and restarts after 3.6 s.')
  })

  it('names the broker that removed a tombstone, and the replica that missed it and led again', LONG, async () => {
    const story = textOf(await storyOf('known-deleted-value-lives-on', 'known'))
    expect(story).toContain(
      'broker-2 compacts away the tombstone at offset 9 of table-0, because delete.retention.ms (0.3 s) are over; so ' +
        'does broker-3.\n' +
        'broker-1 copies table-0 only after that, so it never gets offset 9, but keeps offset 5, an older record of ' +
        'the same key.\n' +
        'broker-1 becomes the leader of table-0 again, and clients read its log.',
    )
    expect(story).toContain('a power failure stops broker-1')
    expect(story).not.toContain('offset 11')
  })

  it('shows the abort marker when aborted records were read', LONG, async () => {
    expect(textOf(await storyOf('kafka-13727-abort-marker-removed'))).toMatch(/writes an abort marker .* at offset 9/)
  })

  it('shows the retry, the rejected sequence and the epoch bump before a duplicate', async () => {
    const text = textOf(await storyOf('kafka-5494-duplicate-window'))
    expect(text).toContain('after REQUEST_TIMED_OUT')
    expect(text).toContain('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(text).toContain('client-1 bumps its epoch from 0 to 1 and resets its sequences for orders-0')
  })

  it('shows the new leader of a share-partition', LONG, async () => {
    expect(textOf(await storyOf('kafka-19954-batch-from-its-beginning'))).toContain('leader of jobs-1 in epoch 1')
  })
})

it('checkerSteps links each step to the event of the kind that it names, or else to another event of its host', () => {
  const host = 'broker-1'
  const replica = { topic: 'orders', topicId: 'x', partition: 0 }
  const events: Observation[] = [
    { kind: 'log-truncate', ...replica, endOffset: 1, previousEnd: 2, highWatermark: 1, reason: 'full' },
    { kind: 'raft-high-watermark', offset: 7, epoch: 1, asLeader: true },
    { kind: 'raft-append', baseOffset: 7, lastOffset: 7, epoch: 1, crc: 0, asLeader: true },
  ]
  const trace = new ColumnarTrace()
  for (const event of events) trace.observation(5, host, 0, event)
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  // The text names neither the host nor the event, so only the step's `event` field can give the match.
  const steps = [...events.map(({ kind }) => kind), 'coordinator-state' as const].map(kind => ({
    text: 'It happens.',
    time: 5,
    event: { kind, host },
  }))
  const found = checkerStorySteps({ ...FINDING, steps }, { timeline, trace, history: [] })
  expect(found.map(({ event }) => event)).toEqual([0, 1, 2, 0])
})
