/**
 * How a schedule of faults is drawn: single faults, of any kind at any moment, mixed with runs, which are chains of
 * faults that belong together (draw-runs.ts). No part of the schedule is made for a particular defect.
 *
 * `size: 'max'` keeps fast-check from preferring short lists.
 */
import fc, { type Arbitrary } from 'fast-check'
import { type Micros, US_PER_MS } from '../base/time.ts'
import { ApiKey } from '../kafka/protocol/api-keys.ts'
import { type FaultDraft, drawAction, type FaultBounds, focusOf } from './draw-action.ts'
import { type Focus, micros } from './draw-fields.ts'
import { drawRun } from './draw-runs.ts'
import { definitionOf, type Fault } from './fault.ts'
import type { Trigger, TriggerEvent } from './trigger.ts'

export type { FaultBounds } from './draw-action.ts'

/** A whole schedule. */
export function faultSchedule(bounds: FaultBounds): Arbitrary<readonly Fault[]> {
  const { runs, minFaults, maxFaults } = bounds
  if (bounds.kinds.length === 0 || maxFaults === 0) return fc.constant([])
  const group = fc.oneof(
    { weight: 10 - runs.share, arbitrary: singleFault(bounds) },
    { weight: runs.share, arbitrary: drawRun(bounds) },
  )
  const minLength = Math.ceil(minFaults / 2)
  const groups = fc.array(group, { minLength, maxLength: Math.min(maxFaults, runs.mostGroups), size: 'max' })
  return fc
    .tuple(groups, stopsOfCodeUnderTest(bounds), departure(bounds))
    .map(([drawn, stops, last]) =>
      [...numbered(drawn).slice(0, maxFaults), ...stops, ...last].map((draft, id) => ({ id, ...draft })),
    )
}

function singleFault(bounds: FaultBounds): Arbitrary<FaultDraft[]> {
  const kinds = bounds.kinds.map(kind => ({ weight: definitionOf(kind).weight, arbitrary: fc.constant(kind) }))
  return fc
    .tuple(fc.oneof(...kinds), focusOf(bounds))
    .chain(([kind, focus]) => fc.record({ when: anyTrigger(bounds, focus), action: drawAction(kind, bounds) }))
    .map(draft => [draft])
}

function anyTrigger({ chaosUs }: FaultBounds, focus: Focus): Arbitrary<Trigger> {
  return fc.oneof(
    micros(0, chaosUs / US_PER_MS).map(at => ({ at })),
    anyEvent(focus).chain(on =>
      fc.record({ on: fc.constant(on), nth: anyNth(on), after: fc.oneof(fc.constant(0), micros(0, 200)) }),
    ),
  )
}

const { AlterPartition, BrokerHeartbeat, Fetch, Produce, Vote } = ApiKey

function anyEvent(focus: Focus): Arbitrary<TriggerEvent> {
  const oneOf = (weight: number, ...events: readonly TriggerEvent[]) => ({
    weight,
    arbitrary: fc.constantFrom(...events),
  })
  return fc.oneof(
    oneOf(
      4,
      { kind: 'leader-elected', ...focus },
      { kind: 'became-leader', ...focus },
      { kind: 'became-follower', ...focus },
    ),
    oneOf(4, { kind: 'isr-proposed', ...focus }, { kind: 'isr-committed', ...focus }),
    oneOf(
      1,
      { kind: 'log-truncate', ...focus },
      { kind: 'log-append', ...focus },
      { kind: 'high-watermark', ...focus },
    ),
    oneOf(
      2,
      { kind: 'broker-fenced' },
      { kind: 'broker-unfenced' },
      { kind: 'controller-active' },
      { kind: 'client-retry' },
    ),
    oneOf(
      2,
      ...[AlterPartition, BrokerHeartbeat, Vote, Fetch, Produce].map(
        apiKey => ({ kind: 'request-sent', apiKey }) as const,
      ),
    ),
  )
}

/**
 * Which occurrence of an event a fault waits for: up to the 60th where events are frequent, otherwise up to the 4th.
 */
function anyNth({ kind, apiKey }: TriggerEvent): Arbitrary<number> {
  const isFrequentRequest = kind === 'request-sent' && apiKey !== AlterPartition && apiKey !== Vote
  const isFrequent = kind === 'log-append' || kind === 'high-watermark' || isFrequentRequest
  return fc.integer({ min: 1, max: isFrequent ? 60 : 4 })
}

/** Crashes and pauses of users' code, at any moment, in addition to other faults: that code has to survive them. */
function stopsOfCodeUnderTest({ underTest, kinds: allowed, chaosUs }: FaultBounds): Arbitrary<FaultDraft[]> {
  const kinds = (['crash', 'pause'] as const).filter(kind => allowed.includes(kind))
  if (underTest.length === 0 || kinds.length === 0) return fc.constant([])
  const stop = fc
    .record({
      kind: fc.constantFrom(...kinds),
      host: fc.constantFrom(...underTest),
      at: micros(0, chaosUs / US_PER_MS),
      durationUs: micros(1, 500),
    })
    .map(({ kind, host, at, durationUs }): FaultDraft => {
      const target = { host }
      const action = kind === 'crash' ? { kind, machine: false, target, durationUs } : { kind, target, durationUs }
      return { when: { at }, action }
    })
  return fc.array(stop, { minLength: 1, maxLength: 4, size: 'max' })
}

/** One of the expendable hosts, without which the other servers suffice, stays down permanently. */
function departure({ expendable, chaosUs }: FaultBounds): Arbitrary<FaultDraft[]> {
  if (expendable.length === 0) return fc.constant([])
  return fc
    .record({ host: fc.constantFrom(...expendable), at: micros(0, chaosUs / US_PER_MS) })
    .map(({ host, at }): FaultDraft[] => [
      { when: { at }, action: { kind: 'crash', machine: false, target: { host }, durationUs: 0 }, permanent: true },
    ])
}

/** All faults in one list. Within a run `since` is an index of the run; here it becomes an index of the list. */
function numbered(groups: readonly (readonly FaultDraft[])[]): FaultDraft[] {
  const all: FaultDraft[] = []
  for (const group of groups) {
    const first = all.length
    for (const draft of group) {
      const { when } = draft
      const isFree = 'at' in when || when.since === undefined
      all.push(isFree ? draft : { ...draft, when: { ...when, since: first + when.since } })
    }
  }
  return all
}

/** The clocks of some hosts are minutes off for most of the trial. */
export function clockSkews(hosts: readonly string[], chaosUs: Micros): Arbitrary<readonly FaultDraft[]> {
  const skew = fc.record({
    host: fc.constantFrom(...hosts),
    at: fc.integer({ min: 0, max: Math.floor(chaosUs / 4) }),
    stepMs: fc.integer({ min: 60_000, max: 600_000 }),
    isBehind: fc.boolean(),
  })
  const skews = fc.uniqueArray(skew, { minLength: 1, maxLength: 4, selector: ({ host }) => host, size: 'max' })
  return skews.map(drawn =>
    drawn.map(({ host, at, stepMs, isBehind }): FaultDraft => ({
      when: { at },
      action: { kind: 'clock-step', target: { host }, stepMs: isBehind ? -stepMs : stepMs, durationUs: chaosUs },
    })),
  )
}
