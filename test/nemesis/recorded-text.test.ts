/**
 * What histories say of faults. Digests cover it, so that a token or a plan file of an earlier version replays only
 * if every letter stays as it is.
 */
import { expect, it } from 'vitest'
import type { FaultAction, Target } from '../../src/nemesis/fault.ts'
import { recordedText } from '../../src/nemesis/recorded-text.ts'

const target: Target = { host: 'broker-2' }
const durationUs = 250_000

const CASES: readonly (readonly [string, FaultAction])[] = [
  [
    'network partition (halves) around broker-2 for 250 ms',
    { kind: 'partition', shape: 'halves', direction: 'both', target, durationUs },
  ],
  [
    'network partition (one, one way (outgoing lost)) around broker-2 for 250 ms',
    { kind: 'partition', shape: 'one', direction: 'out', target, durationUs },
  ],
  [
    'network partition (one, one way (incoming lost)) around broker-2 for 250 ms',
    { kind: 'partition', shape: 'one', direction: 'in', target, durationUs },
  ],
  ['path broker-2 > broker-3 held for 250 ms', { kind: 'clog', from: target, to: { host: 'broker-3' }, durationUs }],
  [
    'broker-2, broker-3 cut off and back one by one, 20 ms apart',
    { kind: 'swizzle', hosts: 2, pick: 1, spacingUs: 20_000, durationUs },
  ],
  ['network of broker-2 slower by 40 ms for 250 ms', { kind: 'slow', target, extraUs: 40_000, durationUs }],
  ['connections of broker-2 reset', { kind: 'break', target }],
  ['connections of broker-2 reset, what is on its way arrives 30 ms late', { kind: 'break', target, lateUs: 30_000 }],
  ['connections of broker-2 lead nowhere, unnoticed', { kind: 'half-open', target }],
  ['process crash of broker-2 for 250 ms', { kind: 'crash', machine: false, target, durationUs }],
  ['machine crash (unsynced writes lost) of broker-2 for 250 ms', { kind: 'crash', machine: true, target, durationUs }],
  ['process of broker-2 paused for 250 ms', { kind: 'pause', target, durationUs }],
  ['controlled restart of broker-2, down for 250 ms', { kind: 'restart', target, durationUs }],
  [
    'crash of all processes of broker-2, broker-3 for 250 ms',
    { kind: 'outage', scope: 'rack', pick: 0, machine: false, durationUs },
  ],
  [
    'power failure (unsynced writes lost) of broker-2, broker-3 for 250 ms',
    { kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs },
  ],
  ['disk of broker-2 replaced by an empty one, down for 250 ms', { kind: 'replace-disk', target, durationUs }],
  ['disk of broker-2 full for 250 ms', { kind: 'disk-full', target, durationUs }],
  ['fsync on broker-2 fails for 250 ms', { kind: 'fsync-error', target, durationUs }],
  ['fsync on broker-2 slower by 40 ms for 250 ms', { kind: 'disk-slow', target, extraUs: 40_000, durationUs }],
  [
    'bit flipped on the disk of broker-2, replaced after 250 ms',
    { kind: 'bit-flip', target, covered: true, pick: 0, durationUs },
  ],
  [
    'bit flipped on the disk of broker-2, outside the CRC, replaced after 250 ms',
    { kind: 'bit-flip', target, covered: false, pick: 0, durationUs },
  ],
  [
    'batch written to the wrong place on the disk of broker-2, replaced after 250 ms',
    { kind: 'misdirected-write', target, pick: 0, durationUs },
  ],
  ['sector error on the disk of broker-2, replaced after 250 ms', { kind: 'bad-sector', target, pick: 0, durationUs }],
  ['broker-2 failing for 250 ms', { kind: 'log-dir-error', target, pick: 0, durationUs }],
  ['broker-2 full for 250 ms', { kind: 'log-dir-full', target, pick: 0, durationUs }],
  ['broker-2 replaced by an empty one, down for 250 ms', { kind: 'replace-log-dir', target, pick: 0, durationUs }],
  ['wall clock of broker-2 stepped by -300 ms for 250 ms', { kind: 'clock-step', target, stepMs: -300, durationUs }],
  ['clock of broker-2 drifting by 500 ppm for 250 ms', { kind: 'clock-drift', target, driftPpm: 500, durationUs }],
  [
    'wall clock of broker-2 stepping by 300 ms and back every 20 ms for 250 ms',
    { kind: 'clock-strobe', target, stepMs: 300, periodUs: 20_000, durationUs },
  ],
  ['broker-2 removed from the voters of the metadata quorum for 250 ms', { kind: 'remove-voter', target, durationUs }],
  [
    'disk of voter broker-2 replaced, down for 250 ms; its old self is removed from the voters, its new one added',
    { kind: 'replace-voter', target, durationUs },
  ],
  ['rolling restart from broker-2 on', { kind: 'rolling-restart', target, server: {}, metadataVersion: 0, durationUs }],
  [
    'rolling restart from broker-2 on, then metadata.version 30 (producerIdBlockSize 5)',
    { kind: 'rolling-restart', target, server: { producerIdBlockSize: 5 }, metadataVersion: 30, durationUs },
  ],
  [
    'min.insync.replicas=1 for a for 250 ms',
    { kind: 'alter-config', topic: 'a', name: 'min.insync.replicas', value: '1', former: '2', durationUs },
  ],
  [
    'producer_byte_rate=90 for client-1 for 250 ms',
    { kind: 'alter-client-quota', clientId: 'client-1', name: 'producer_byte_rate', value: 90, durationUs },
  ],
  [
    'request_percentage=1 for every client for 250 ms',
    { kind: 'alter-client-quota', clientId: null, name: 'request_percentage', value: 1, durationUs },
  ],
  ['replica moved: broker-2', { kind: 'move-replica', target, pick: 0 }],
]

const recorded = (action: FaultAction, isPermanent = false): string => {
  const hosts =
    action.kind === 'clog' || action.kind === 'swizzle' || action.kind === 'outage'
      ? ['broker-2', 'broker-3']
      : ['broker-2']
  return recordedText(action, { who: hosts.join(', '), hosts, isPermanent })
}

it.each(CASES)('%s', (text, action) => {
  expect(recorded(action)).toBe(text)
})

it('says when a server never comes back', () => {
  expect(recorded({ kind: 'crash', machine: false, target, durationUs }, true)).toBe(
    'process crash of broker-2 for good',
  )
  expect(recorded({ kind: 'restart', target, durationUs }, true)).toBe('controlled shutdown of broker-2 for good')
})

it('is fixed for the 29 kinds of the first version, and plain for new ones', () => {
  expect(new Set(CASES.map(([, { kind }]) => kind)).size).toBe(29)
  expect(recorded({ kind: 'meteorite', target } as unknown as FaultAction)).toBe('meteorite broker-2')
  for (const [, action] of CASES) expect(recorded(action)).not.toBe(`${action.kind} broker-2`)
})
