/** Faults in words: every kind, every sort of target and trigger, as planned and as they came true. */
import { describe, expect, it } from 'vitest'
import {
  describeAction,
  describeFault,
  describeInjected,
  FAULT_DESCRIPTIONS,
} from '../../src/nemesis/describe-fault.ts'
import {
  FAULT_KINDS,
  type Fault,
  type FaultAction,
  type Role,
  type Target,
  type Trigger,
} from '../../src/nemesis/fault.ts'

const OF_SERVERS = ' (only messages to and from the other servers are blocked)'
const LEADER: Target = { role: 'leader', topic: 'a', partition: 1, pick: 0 }
const HOST: Target = { host: 'broker-2' }
const durationUs = 250_000

const CASES: readonly (readonly [string, FaultAction])[] = [
  [
    `network partition around the leader of a-1 for 0.25 s${OF_SERVERS}`,
    { kind: 'partition', shape: 'one', direction: 'both', target: LEADER, durationUs },
  ],
  [
    `network partition around half of the servers for 0.25 s${OF_SERVERS}`,
    { kind: 'partition', shape: 'halves', direction: 'both', target: LEADER, durationUs },
  ],
  [
    'network partition around broker-2 for 0.25 s (only messages to the other servers are blocked)',
    { kind: 'partition', shape: 'one', direction: 'out', target: HOST, durationUs },
  ],
  [
    'network partition around broker-2 for 0.25 s (only messages to and from the controllers are blocked)',
    { kind: 'partition', shape: 'controller-only', direction: 'both', target: HOST, durationUs },
  ],
  [
    'network partition around every broker but broker-2 for 0.25 s' +
      ' (only messages from the remaining broker and the controllers are blocked)',
    { kind: 'partition', shape: 'survivor', direction: 'in', target: HOST, durationUs },
  ],
  [
    'messages from the leader of a-1 to broker-2 are delayed by 2.1 s',
    { kind: 'clog', from: LEADER, to: HOST, durationUs: 2_100_000 },
  ],
  [
    'messages to and from broker-2 take 40 ms longer for 0.25 s',
    { kind: 'slow', target: HOST, extraUs: 40_000, durationUs },
  ],
  [
    'messages from broker-2 to the other brokers are held up for 0.25 s',
    { kind: 'stall-replication', target: HOST, durationUs },
  ],
  ['that message of broker-2 is held up for 0.25 s', { kind: 'delay-message', target: HOST, durationUs }],
  ['that message of broker-2 is lost, and its connection is reset', { kind: 'drop-message', target: HOST }],
  ['connections of broker-2 are reset', { kind: 'break', target: HOST }],
  [
    'connections of broker-2 are reset, and messages on their way arrive 30 ms late',
    { kind: 'break', target: HOST, lateUs: 30_000 },
  ],
  ['connections of broker-2 stop delivering messages, and neither end notices', { kind: 'half-open', target: HOST }],
  [
    '3 servers are cut off and reconnected one after another, 20 ms apart',
    { kind: 'swizzle', hosts: 3, pick: 1, spacingUs: 20_000, durationUs, inTurn: true },
  ],
  [
    '3 servers are cut off one after another, 20 ms apart, and reconnected in one or two groups',
    { kind: 'swizzle', hosts: 3, pick: 1, spacingUs: 20_000, durationUs },
  ],
  ['broker-2 crashes and restarts after 0.25 s', { kind: 'crash', machine: false, target: HOST, durationUs }],
  [
    'a power failure stops broker-2 for 0.25 s, and unsynced writes are lost',
    { kind: 'crash', machine: true, target: HOST, durationUs },
  ],
  [
    'a crash stops all servers of a rack for 0.25 s',
    { kind: 'outage', scope: 'rack', pick: 0, machine: false, durationUs },
  ],
  [
    'a power failure stops every server for 0.25 s, and unsynced writes are lost',
    { kind: 'outage', scope: 'all', pick: 0, machine: true, durationUs },
  ],
  ['broker-2 is paused for 0.25 s', { kind: 'pause', target: HOST, durationUs }],
  ['broker-2 shuts down in a controlled way and restarts after 0.25 s', { kind: 'restart', target: HOST, durationUs }],
  [
    'broker-2 crashes, gets an empty disk and restarts after 0.25 s',
    { kind: 'replace-disk', target: HOST, durationUs },
  ],
  ['the disk of broker-2 is full for 0.25 s', { kind: 'disk-full', target: HOST, durationUs }],
  ['fsync fails on broker-2 for 0.25 s', { kind: 'fsync-error', target: HOST, durationUs }],
  [
    'a thread of broker-2 stalls for 0.25 s before it reads for a fetch',
    { kind: 'stall', target: HOST, point: 'fetch', durationUs },
  ],
  [
    'for 0.25 s, every thread of broker-2 stalls for 40 ms before it reads for a fetch',
    { kind: 'stall', target: HOST, point: 'fetch', eachUs: 40_000, durationUs },
  ],
  ['fsync on broker-2 takes 40 ms longer for 0.25 s', { kind: 'disk-slow', target: HOST, extraUs: 40_000, durationUs }],
  [
    'a bit flips on the disk of broker-2 under a CRC; the disk is replaced after 0.25 s',
    { kind: 'bit-flip', target: HOST, covered: true, pick: 0, durationUs },
  ],
  [
    'a bit flips on the disk of broker-2 outside any CRC; the disk is replaced after 0.25 s',
    { kind: 'bit-flip', target: HOST, covered: false, pick: 0, durationUs },
  ],
  [
    'a bit flips on the disk of broker-2 in the length of a batch; the disk is replaced after 0.25 s',
    { kind: 'bit-flip', target: HOST, covered: false, inLength: true, pick: 0, durationUs },
  ],
  [
    'a batch on the disk of broker-2 is overwritten by another one; the disk is replaced after 0.25 s',
    { kind: 'misdirected-write', target: HOST, pick: 0, durationUs },
  ],
  [
    'a log file on the disk of broker-2 becomes unreadable; the disk is replaced after 0.25 s',
    { kind: 'bad-sector', target: HOST, pick: 0, durationUs },
  ],
  ['a log directory of broker-2 fails for 0.25 s', { kind: 'log-dir-error', target: HOST, pick: 0, durationUs }],
  [
    'for 0.25 s, broker-2 is set to fail one write to an offset index; if it does, it is then killed and restarts',
    { kind: 'index-write-error', target: HOST, index: 'offset', endsWithKill: true, durationUs },
  ],
  ['a log directory of broker-2 is full for 0.25 s', { kind: 'log-dir-full', target: HOST, pick: 0, durationUs }],
  [
    'a log directory of broker-2 is replaced by an empty one, and the broker is down for 0.25 s',
    { kind: 'replace-log-dir', target: HOST, pick: 0, durationUs },
  ],
  [
    'wall clock of broker-2 steps 0.3 s back for 0.25 s',
    { kind: 'clock-step', target: HOST, stepMs: -300, durationUs },
  ],
  [
    'wall clock of broker-2 steps 0.3 s forward and returns, every 20 ms for 0.25 s',
    { kind: 'clock-strobe', target: HOST, stepMs: 300, periodUs: 20_000, durationUs },
  ],
  [
    'clocks of broker-2 run 500 ppm too fast for 0.25 s',
    { kind: 'clock-drift', target: HOST, driftPpm: 500, durationUs },
  ],
  [
    'broker-2 is removed from the voters of the metadata quorum for 0.25 s',
    { kind: 'remove-voter', target: HOST, durationUs },
  ],
  [
    'broker-2 gets an empty disk, is removed from the voters and added again, and restarts after 0.25 s',
    { kind: 'replace-voter', target: HOST, durationUs },
  ],
  [
    'a rolling restart begins at broker-2 and goes through all servers with producerIdBlockSize 5,' +
      ' then metadata.version is raised to 30',
    { kind: 'rolling-restart', target: HOST, server: { producerIdBlockSize: 5 }, metadataVersion: 30, durationUs },
  ],
  [
    'min.insync.replicas of a is set to 1 for 0.25 s',
    { kind: 'alter-config', topic: 'a', name: 'min.insync.replicas', value: '1', former: '2', durationUs },
  ],
  [
    'producer_byte_rate of client-1 is set to 90 for 0.25 s',
    { kind: 'alter-client-quota', clientId: 'client-1', name: 'producer_byte_rate', value: 90, durationUs },
  ],
  [
    'request_percentage of every client is set to 1 for 0.25 s',
    { kind: 'alter-client-quota', clientId: null, name: 'request_percentage', value: 1, durationUs },
  ],
  [
    'an administrator moves a replica on the leader of a-1 to another log directory',
    { kind: 'move-replica', target: LEADER, pick: 0 },
  ],
  [
    'an administrator has the previous leader of a-1 elected as leader',
    { kind: 'move-leader', target: { ...LEADER, role: 'former-leader' }, scope: 'partition' },
  ],
  [
    'a stray client sends bad requests for Produce and Fetch for 0.25 s',
    { kind: 'bad-requests', target: HOST, topic: 'a', apiKeys: [0, 1], durationUs },
  ],
  [
    'broker-2 gets SIGTERM in a deploy, and its successor starts 0.25 s after its end',
    { kind: 'deploy', target: HOST, gapUs: durationUs },
  ],
  [
    'broker-2 fails one SQL write with 40P01 (deadlock detected)',
    { kind: 'sql-error', target: HOST, operation: 'write', error: 'deadlock', once: true, durationUs },
  ],
  [
    'broker-2 gets the response 0.25 s late for one HTTP call',
    { kind: 'http-error', target: HOST, operation: 'call', error: 'late', once: true, delayUs: durationUs, durationUs },
  ],
  [
    'broker-2 gets 503 Service Unavailable for each HTTP call to http://pay.test, for 0.25 s',
    {
      kind: 'http-error',
      target: HOST,
      operation: 'call',
      error: '503',
      once: false,
      scope: 'http://me:secret@pay.test',
      durationUs,
    },
  ],
  [
    'broker-2 gets MESSAGE_TOO_LARGE for each Produce request to one topic, for 0.25 s',
    { kind: 'broker-error', target: HOST, operation: 'produce', error: 'MESSAGE_TOO_LARGE', once: false, durationUs },
  ],
  [
    'broker-2 fails one write with a closed connection after the effect',
    { kind: 'store-error', target: HOST, operation: 'store-write', error: 'response-lost', once: true, durationUs },
  ],
  ['all instances crash, and restart after 2 days', { kind: 'downtime', skippedMs: 172_800_000, durationUs: 0 }],
  ['broker-2 starts as one more instance', { kind: 'scale-up', target: HOST }],
  ['broker-2 gets SIGTERM, and leaves its work to the other instances', { kind: 'scale-down', target: HOST }],
  [
    'the next JoinGroup or SyncGroup response to a client from broker-2 is held up for 0.25 s',
    {
      kind: 'hold-message',
      target: HOST,
      isSender: true,
      peers: 'clients',
      apiKeys: [11, 14],
      isResponse: true,
      durationUs,
    },
  ],
]

describe('an action', () => {
  it.each(CASES)('%s', (text, action) => {
    expect(describeAction(action)).toBe(text)
  })

  it('of every kind is among them, and every kind is described in lists', () => {
    expect(new Set(CASES.map(([, { kind }]) => kind))).toEqual(new Set(FAULT_KINDS))
    for (const kind of FAULT_KINDS) expect(FAULT_DESCRIPTIONS[kind].length).toBeGreaterThan(20)
  })

  it('names the host that was hit, and says when it never comes back', () => {
    expect(describeAction({ kind: 'pause', target: LEADER, durationUs }, { affected: 'broker-3' })).toBe(
      'broker-3 is paused for 0.25 s',
    )
    expect(describeAction({ kind: 'crash', machine: false, target: HOST, durationUs: 0 }, { isPermanent: true })).toBe(
      'broker-2 crashes and never restarts',
    )
    expect(
      describeAction({ kind: 'clog', from: LEADER, to: HOST, durationUs }, { affected: 'broker-3 to broker-2' }),
    ).toBe('messages from broker-3 to broker-2 are delayed by 0.25 s')
  })
})

const breaks = (when: Trigger, target: Target = HOST): Fault => ({ id: 0, when, action: { kind: 'break', target } })

describe('a planned fault', () => {
  it.each<readonly [string, Trigger]>([
    ['1.5 s into the fault phase', { at: 1_500_000 }],
    [
      'at the second leader election of a-1',
      { on: { kind: 'leader-elected', topic: 'a', partition: 1 }, nth: 2, after: 0 },
    ],
    [
      '0.19 s after the second ISR change of accounts-1',
      { on: { kind: 'isr-committed', topic: 'accounts', partition: 1 }, nth: 2, after: 191_000 },
    ],
    [
      'at the first proposal to expand the ISR of a',
      { on: { kind: 'isr-proposed', topic: 'a', change: 'expand' }, nth: 1, after: 0 },
    ],
    [
      '20 ms after the 23rd AlterPartition request',
      { on: { kind: 'request-sent', apiKey: 56 }, nth: 23, after: 20_000 },
    ],
    [
      'at the first new active controller after the earlier fault (or after 1.46 s without it)',
      { on: { kind: 'controller-active' }, nth: 1, after: 0, since: 0, within: 1_458_000 },
    ],
    ['60 ms after the start of the earlier fault', { on: { kind: 'fault' }, nth: 1, after: 60_000, since: 0 }],
    [
      'at the second start or end of a fault after the earlier fault',
      { on: { kind: 'fault' }, nth: 2, after: 0, since: 0 },
    ],
    [
      'at the 111th event became-offline of a-1',
      { on: { kind: 'became-offline' as 'log-append', topic: 'a', partition: 1 }, nth: 111, after: 0 },
    ],
  ])('fires %s', (text, when) => {
    expect(describeFault(breaks(when))).toBe(`${text}, connections of broker-2 are reset`)
  })

  it('may end with an event', () => {
    const until = { on: { kind: 'broker-unfenced' }, nth: 1, after: 7_000 } as const
    expect(describeFault({ ...breaks({ at: 0 }), until })).toBe(
      '0 s into the fault phase, connections of broker-2 are reset,' +
        ' or until 7 ms after the first unfencing of a broker',
    )
  })

  it('is described as long as it lasts', () => {
    const pause: Fault = { id: 0, when: { at: 0 }, action: { kind: 'pause', target: HOST, durationUs }, isHalved: true }
    expect(describeFault(pause)).toContain('broker-2 is paused for 0.13 s')
    expect(
      describeFault({
        ...pause,
        action: { kind: 'crash', machine: false, target: HOST, durationUs: 0 },
        permanent: true,
      }),
    ).toContain('never restarts')
  })

  it('names its target by the role', () => {
    const aimedAt = (role: Role, when: Trigger = { at: 0 }, topic: { topic?: string } = { topic: 'a' }): string =>
      describeFault(breaks(when, { role, ...topic, pick: 0 })).replace(/^.*connections of (.*) are reset$/, '$1')
    const roles = [
      'subject',
      'other-end',
      'leader',
      'isr-follower',
      'out-of-isr',
      'newest-isr-member',
      'newcomer',
      'exposed',
      'struck',
      'active-controller',
      'standby-controller',
      'any-broker',
      'any-server',
      'any-client',
    ] as const
    expect(roles.map(role => aimedAt(role))).toEqual([
      'the node where that happened',
      'the receiver of that request',
      'the leader of a-0',
      'an in-sync follower of a-0',
      'a replica outside the ISR of a-0',
      'the newest ISR member of a-0',
      'the replica that joins the ISR of a-0',
      'the replica that must not be elected',
      'the host hit by the earlier fault',
      'the active controller',
      'a standby controller',
      'a broker',
      'a server',
      'a client',
    ])
    expect(aimedAt('leader', { at: 0 }, {})).toBe('the leader')
    expect(aimedAt('subject', { on: { kind: 'request-sent', apiKey: 0 }, nth: 1, after: 0 })).toBe(
      'the sender of that request',
    )
    expect(aimedAt('other-end', { on: { kind: 'broker-registered' }, nth: 1, after: 0 })).toBe('that broker')
  })
})

describe('a fault that has fired', () => {
  const name = 'broker-1'
  const on = { kind: 'isr-committed', topic: 'accounts', partition: 1 } as const
  const injected = (when: Trigger, target: Target, node: string | undefined): string =>
    describeInjected(
      { id: 0, when, action: { kind: 'partition', shape: 'one', direction: 'both', target, durationUs } },
      node === undefined ? undefined : { node, other: undefined },
      { name, isPermanent: false },
    )

  it('says what set it off', () => {
    expect(injected({ on, nth: 2, after: 191_000, since: 0, within: 1 }, LEADER, name)).toBe(
      `0.19 s after the second ISR change of accounts-1, network partition around broker-1 for 0.25 s${OF_SERVERS}`,
    )
    expect(injected({ at: 5 }, LEADER, undefined)).toBe(`network partition around broker-1 for 0.25 s${OF_SERVERS}`)
  })

  it('says what the host had just done, if it was hit for that', () => {
    const subject: Target = { role: 'subject', pick: 0 }
    expect(injected({ on, nth: 2, after: 0 }, subject, name)).toBe(
      `network partition around broker-1, which had just changed the ISR of accounts-1, for 0.25 s${OF_SERVERS}`,
    )
    expect(injected({ on, nth: 2, after: 0 }, subject, '')).toBe(
      `at the second ISR change of accounts-1, network partition around broker-1 for 0.25 s${OF_SERVERS}`,
    )
    expect(injected({ on, nth: 2, after: 5_000 }, subject, name)).toBe(
      `5 ms after the second ISR change of accounts-1, network partition around broker-1 for 0.25 s${OF_SERVERS}`,
    )
  })

  it('says that the event did not happen in time', () => {
    expect(injected({ on, nth: 2, after: 0, within: 1_458_000 }, LEADER, undefined)).toBe(
      `after waiting 1.46 s in vain for an ISR change of accounts-1, network partition around broker-1 for 0.25 s${OF_SERVERS}`,
    )
  })

  it('reads well for every kind that may aim at such a host', () => {
    for (const [, action] of CASES) {
      // A moved replica has a name of its own.
      if (!('target' in action) || action.kind === 'move-replica') continue
      const text = describeAction(action, { affected: 'broker-1, which had just failed,' })
      expect(text).not.toMatch(/,[,;.]|,$/)
    }
  })
})
