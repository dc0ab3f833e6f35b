/**
 * Tests that a story shows causes before their effects. It also tests the steps that explain lost partitions and a
 * send() with an unknown outcome.
 */
import { describe, expect, it } from 'vitest'
import { withSendOutcomes } from '../../../reports/story/send-outcomes.ts'
import { lostMembershipStorySteps } from '../../../reports/story/lost-membership.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { BatchCell, Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { tracedPlan } from '../trace/traced-plan.ts'
import { variants } from '../../long.ts'

describe('the story of a stored plan', () => {
  variants.each([
    [
      'a metadata quorum that loses an ISR change',
      'kafka-12619-raft-early-commit',
      [
        'The controller removes broker-2 from the ISR of orders-0.',
        'the removal of broker-2 from the ISR is lost.',
        'broker-2 becomes the leader of orders-0 in epoch 1, and its log lacks offset 0.',
      ],
    ],
    [
      'a truncation for a new leader',
      'kip-101-truncation-to-high-watermark',
      [
        'broker-3 becomes the leader of orders-0 in epoch 1.',
        'broker-1 truncates orders-0',
        'broker-1 becomes the leader',
      ],
    ],
    [
      'a coordinator that lacks a commit',
      'known-coordinator-reads-stale-watermark',
      ['commit 781738', 'broker-2 responds from __consumer_offsets-0 only up to its high watermark', 'fetch -> null'],
    ],
    [
      'a record that was accepted and delivered again',
      'known-given-up-yet-accepted',
      ['broker-3 gives up offset 0', 'The broker confirms this.', 'broker-1 becomes the leader', 'It gets offset 0'],
    ],
  ])('shows the cause before its effect for %s', async (_, plan, parts) => {
    const texts = (await tracedPlan(plan)).story.map(({ text }) => text)
    const positions = parts.map(part => texts.findIndex(text => text.includes(part)))
    expect(positions).not.toContain(-1)
    expect(positions).toEqual([...positions].sort((a, b) => a - b))
    // The last step is the failure itself.
    expect(texts.at(-1)).toMatch(/^The final read|^Process|^It gets/)
  })
})

const STEP = { code: 'event', text: '', time: 0, event: null, operation: null, source: null, isAdded: true } as const

it('a story shows the coordinator removing a client that lost its partitions, unless the client left by itself', () => {
  const trace = new ColumnarTrace()
  const left = {
    kind: 'member-left',
    groupId: 'billing',
    memberId: 'client-1-J2cgvHAWSnqJb2oFEYhmLw',
    protocol: 'classic',
    isReplaced: false,
  }
  const lost = { kind: 'call-ended', id: 1, call: 'commit', error: 'COMMIT_FAILED', definite: true, result: '' }
  trace.observation(5, 'broker-1', 0, left as Observation)
  trace.observation(9, 'client-1', 0, lost as Observation)
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const loss = { ...STEP, time: 9, event: timeline.events.findIndex(({ host }) => host === 'client-1') }
  const clientSteps: StoryStep[] = [{ ...loss, code: 'partitions-lost', client: 'client-1', group: 'billing' }]
  const recordStepsUntil = (end: number) => [{ step: { ...STEP, time: end }, priority: 1 }]
  expect(lostMembershipStorySteps(clientSteps, recordStepsUntil(9), timeline).map(({ step }) => step.text)).toEqual([
    'broker-1 removes client-1 from group billing, because it has not heard from client-1 in time.',
  ])
  expect(lostMembershipStorySteps(clientSteps, recordStepsUntil(8), timeline)).toEqual([])
  const leaves: StoryStep = { ...STEP, code: 'left-group', client: 'client-1' }
  expect(lostMembershipStorySteps([leaves, ...clientSteps], recordStepsUntil(9), timeline)).toEqual([])
})

/**
 * Returns the steps for a send() that timed out while a broker appended `record`. `gone` says when and how the record
 * left the log.
 */
function sendOutcome(sendArguments: string, record: string, gone: BatchCell['gone'] = null): string[] {
  const trace = new ColumnarTrace()
  const call = { id: 1, call: 'send', source: null }
  trace.observation(10, 'client-1', 0, { kind: 'call-begun', ...call, given: sendArguments } as Observation)
  const ended = { kind: 'call-ended', ...call, error: 'TIMEOUT', definite: false, result: '' }
  trace.observation(90, 'client-1', 0, ended as Observation)
  const built = buildTimeline(trace, { servers: [], faults: [] })
  const event = built.events.findIndex(({ kind }) => kind === 'failed')
  const step = { ...STEP, text: `client-1 ${built.events[event]!.text}.`, time: 90, event }
  const batch = { firstOffset: 4, lastOffset: 4, crc: 7, writtenCrc: null, isFirstCopy: true, from: 20, gone }
  const log = { role: [], highWatermark: [], lastStableOffset: [], logStart: [], batches: [batch as BatchCell] }
  const mails = { registration: [], replicas: { 'broker-2': log }, records: {}, contents: { 7: [record] } }
  const timeline: Timeline = { ...built, partitions: { 'mails-0': mails } }
  return withSendOutcomes([step], timeline, trace).map(({ text }) => text)
}

const STORED = ['client-1 send() fails with TIMEOUT, although its record is stored at offset 4 of mails-0.']

it('a story says whether the record of a send() that timed out was kept or lost', () => {
  expect(sendOutcome("mails, '3'", '3')).toEqual(STORED)
  expect(sendOutcome("mails, '3'", '3', { time: 95, how: 'truncated' })).toEqual([
    'client-1 send() fails with TIMEOUT.',
    'broker-2 loses offset 4 of mails-0: the record of this send() was at offset 4, and is lost.',
  ])
})

it.each([
  ["mails-0, 'k1': 'v7'", 'k1: v7'],
  [`mails, '{"amount": 5}'`, '{"amount": 5}'],
  ["mails, 'k1': null", 'k1: null'],
])('a story finds the stored record of send(%s)', (sendArguments, record) => {
  expect(sendOutcome(sendArguments, record)).toEqual(STORED)
})

it.each([
  ["mails, '13'", '3'],
  [`mails, '{"to": 1, "amount": 5}'`, '{"amount": 5}'],
  ["mails, 'k2': 'v7'", 'k1: v7'],
  ["mails-old, '3'", '3'],
  ["mails-1, '3'", '3'],
])('a story does not attribute another stored record to send(%s)', (sendArguments, record) => {
  expect(sendOutcome(sendArguments, record)).toEqual([
    'client-1 send() fails with TIMEOUT, and may still have taken effect.',
  ])
})
