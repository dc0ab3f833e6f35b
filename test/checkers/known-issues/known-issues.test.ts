/**
 * Tests the attribution of findings. A known issue of Kafka explains a finding only if its mechanism was observed on
 * that partition. Where the mechanism concerns a producer, this producer must also have written the records of the
 * finding. No known issue explains a broker that rejected data although it held it.
 */
import { describe, expect, it } from 'vitest'
import { ANOMALIES } from '../../../checkers/anomalies.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { asKnown, suspectsFor, suspectedIssues } from '../../../checkers/known-issues/known-issues.ts'
import { KNOWN_ISSUES, type KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import {
  accepted,
  DUPLICATE,
  elrCleared,
  elrOutlived,
  forgotten,
  leftBehind,
  type Observed,
  PRODUCER,
  Recorded,
  shrunk,
  WHERE,
  written,
} from './recorded-mechanisms.ts'

describe('an attribution', () => {
  it('is not what an earlier fix has brought about: refused by a broker that KAFKA-14359 fixes, a client renumbers', () => {
    const { seen } = written().see(shrunk).renumbered()
    const after = (issue: KnownIssueId): readonly string[] =>
      suspectsFor(DUPLICATE, seen, { after: issue }).map(suspect => suspect.issue)
    expect(after('producer-state-behind-log-start')).toEqual(['KAFKA-5494-snapshot', 'KAFKA-14034'])
    expect(after('KAFKA-14359')).toEqual(['KAFKA-5494-snapshot'])
  })

  it.each([
    ['KAFKA-14359', accepted, 'accepts sequence 3 as the first of producer 7'],
    ['KAFKA-5494-snapshot', shrunk, 'knows only 1 batch of producer 7'],
    [
      'expired-producer-repeats',
      {
        kind: 'producer-expired',
        ...WHERE,
        producerId: PRODUCER,
        wallClock: 1,
        expirationMs: 1,
        isReload: false,
      } satisfies Observation,
      'forgets producer 7, which has not written',
    ],
    [
      'KAFKA-14034',
      {
        kind: 'client-renumbered',
        topic: 'orders',
        partition: 0,
        producerId: PRODUCER,
        fromEpoch: 0,
        toEpoch: 1,
        fromSequence: 4,
        toSequence: 0,
      } satisfies Observation,
      'epoch 0 sequence 4 becomes epoch 1 sequence 0',
    ],
  ] as const)('%s: its mechanism, on the partition and producer of the finding', (issue, event, text) => {
    const [suspect, ...others] = suspectsFor(DUPLICATE, written().see(event).seen)
    expect(others).toEqual([])
    expect(suspect).toMatchObject({
      issue,
      link: KNOWN_ISSUES.find(({ id }) => id === issue)!.link,
      mechanisms: [{ issue, key: 'orders-0', producerId: PRODUCER, node: 'broker-1', time: 3 }],
    })
    expect(suspect!.mechanisms[0]!.text).toContain(text)
  })

  it('several, in the order of the catalogue, with every mechanism of each', () => {
    const recorded = written().renumbered().see(shrunk).see(accepted).see(accepted)
    expect(recorded.issues()).toEqual(['KAFKA-14359', 'KAFKA-5494-snapshot', 'KAFKA-14034'])
    expect(suspectsFor(DUPLICATE, recorded.seen).map(({ mechanisms }) => mechanisms.length)).toEqual([2, 1, 1])
  })

  it('by the offsets of the evidence, or by that of the finding', () => {
    const recorded = new Recorded().wrote(4).see(accepted)
    expect(recorded.issues({ offset: 9 })).toEqual(['KAFKA-14359'])
    expect(recorded.issues({ evidence: null })).toEqual(['KAFKA-14359'])
    expect(recorded.issues({ evidence: ['4'], offset: 9 })).toEqual([])
    const { offset: _, ...withoutOffset } = DUPLICATE
    expect(suspectedIssues({ ...withoutOffset, evidence: null }, recorded.seen)).toEqual([])
  })

  it('by any batch that covers the offset, in whatever epoch it was written', () => {
    const recorded = new Recorded()
      .wrote(2, { lastOffset: 6, leaderEpoch: 1 })
      .wrote(2, { lastOffset: 6, leaderEpoch: 2, producerId: 8 })
      .see(accepted)
    expect(recorded.issues({ evidence: null, offset: 6 })).toEqual(['KAFKA-14359'])
    expect(recorded.issues({ evidence: null, offset: 7 })).toEqual([])
    expect(recorded.issues({ evidence: null, offset: 1 })).toEqual([])
  })
})

describe('no attribution', () => {
  const recorded = (): Recorded => written().see(accepted).renumbered().see(shrunk).see(forgotten)

  it.each<[string, Partial<Finding>]>([
    ['for another partition', { key: 'orders-1' }],
    ['for another topic', { key: 'order-0' }],
    ['for what the mechanisms do not bring about', { anomaly: 'invented-value' }],
    ["for loss by a producer's numbers", { anomaly: 'aborted-read' }],
    ['for what is allowed already', { status: 'allowed' }],
    ['for what is known already', { status: 'known' }],
    ["for the finding of a user's check, whatever its name", { isUsers: true }],
    ['for an anomaly that was complete before the mechanism', { steps: [{ text: 'It is read twice.', time: 2 }] }],
  ])('%s', (_, change) => {
    expect(recorded().issues().length).toBeGreaterThan(0)
    expect(recorded().issues(change)).toEqual([])
  })

  it('for a finding of no partition', () => {
    const { key: _, ...nowhere } = DUPLICATE
    expect(suspectedIssues(nowhere, recorded().seen)).toEqual([])
  })

  it('by the mechanism of another producer', () => {
    expect(new Recorded().wrote(4, { producerId: 8 }).see(accepted).issues()).toEqual([])
    expect(written().renumbered({ producerId: 8 }).issues()).toEqual([])
  })

  it('by the mechanism on another partition', () => {
    expect(written().renumbered({ partition: 1 }).issues()).toEqual([])
  })

  it('by a producer that only a follower was seen to append', () => {
    expect(new Recorded().wrote(4, {}, false).see(accepted).issues()).toEqual([])
  })

  it('without any mechanism', () => {
    expect(written().issues()).toEqual([])
  })
})

describe('a duplicate at offsets 4 and 5 after a mechanism that loses committed records', () => {
  const rewritten = (offset: number): Recorded => written().wrote(offset, { leaderEpoch: 2, producerId: 8 })

  it.each<[KnownIssueId, Observed]>([
    ['pending-isr-overwritten', forgotten],
    ['elr-cleared-without-leader', elrCleared],
    ['elr-outlives-replica', elrOutlived],
  ])('is attributed to %s only if leaders wrote the lower offset twice', (issue, event) => {
    expect(rewritten(4).see(event).issues()).toEqual([issue])
    expect(rewritten(5).see(event).issues()).toEqual([])
    expect(written().see(event).issues()).toEqual([])
  })

  it('is not attributed if two copies lie in one log', () => {
    const recorded = rewritten(4).see(forgotten)
    expect(recorded.issues({ evidence: { offsets: [4, 5], inOneLog: true } })).toEqual([])
    expect(recorded.issues({ evidence: { offsets: [4, 5, 6] } })).toEqual([])
  })

  it('is not attributed to a mechanism that loses nothing', () => {
    const recorded = rewritten(4).see(leftBehind(4))
    expect(recorded.issues()).toEqual([])
  })
})

describe('marked as known', () => {
  it('a finding keeps its story, followed by at most two mechanisms, and the link', () => {
    const [suspect] = suspectsFor(DUPLICATE, written().see(accepted).see(accepted).see(accepted).seen)
    const known = asKnown(DUPLICATE, suspect!)
    expect(known).toMatchObject({
      status: 'known',
      anomaly: 'duplicate',
      title: DUPLICATE.title,
      known: { source: 'kafka', fix: 'KAFKA-14359', link: 'https://issues.apache.org/jira/browse/KAFKA-14359' },
    })
    expect(known.steps).toHaveLength(3)
    expect(known.steps[0]).toEqual(DUPLICATE.steps[0])
    expect(known.steps[1]).toMatchObject({
      text: expect.stringContaining('accepts sequence 3'),
      event: { kind: accepted.kind, host: 'broker-1' },
    })
    expect(DUPLICATE.status).toBe('bad')
  })

  it('explains only anomalies of the catalogue', () => {
    const all = new Recorded().wrote(4).see(accepted).see(shrunk).renumbered().see(forgotten)
    const attributed = ANOMALIES.filter(({ id }) => all.issues({ anomaly: id }).length > 0).map(({ id }) => id)
    expect(attributed).toHaveLength(30)
    expect(attributed).not.toContain('invented-value')
    expect(attributed).not.toContain('aborted-read')
    expect(attributed).not.toContain('no-progress')
    expect(attributed).not.toContain('two-leaders-one-epoch')
  })
})
