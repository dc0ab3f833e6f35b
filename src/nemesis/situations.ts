/**
 * Situations around one partition and in the metadata quorum. As in post-mortems, a situation is a part of the protocol
 * that stops working, and several kinds of faults may be the cause. Roles, directions and faults that a list repeats
 * are drawn more often. `situation.ts` explains the three numbers of `weight`.
 */
import { type Situation, weighted } from './situation.ts'
import type { Role } from './target.ts'

const FOLLOWERS: readonly Role[] = ['isr-follower', 'isr-follower', 'out-of-isr']

export const PARTITION_SITUATIONS: readonly Situation[] = [
  /** A follower cannot fetch, or is paused, until it counts as out of sync. */
  {
    name: 'lagging-follower',
    weight: [6, 3, 4],
    moments: ['written', 'replicated', 'leading', 'isr-committed', 'following'],
    choices: faults => [
      faults.clog(['isr-follower'], ['leader'], faults.long),
      faults.clog(['isr-follower'], ['leader'], faults.long),
      faults.pause(['isr-follower'], faults.long),
    ],
  },
  /** Messages from the leader to a follower do not arrive. */
  {
    name: 'silent-leader',
    weight: [4, 3, 6],
    moments: weighted({ 'isr-proposed': 2, leading: 1, written: 1, replicated: 1, elected: 1 }),
    choices: faults => [
      faults.clog(['leader'], FOLLOWERS, faults.any),
      faults.clog(['leader'], FOLLOWERS, faults.any),
      faults.cut('one', ['leader'], ['out'], faults.any),
    ],
  },
  /** The leader cannot reach the controller, but still serves. */
  {
    name: 'zombie-leader',
    weight: [2, 1, 2],
    moments: ['isr-proposed', 'isr-requested', 'written', 'leading', 'committed'],
    choices: faults => [
      faults.clog(['leader'], ['active-controller'], faults.any),
      faults.cut('controller-only', ['leader'], ['both', 'out', 'in'], faults.any),
    ],
  },
  /** A follower gets no metadata from the controller. */
  {
    name: 'stale-metadata',
    weight: [1, 1, 2],
    moments: weighted({ elected: 2, 'isr-committed': 1, fenced: 1, replicated: 1 }),
    choices: faults => [
      faults.clog(['active-controller'], FOLLOWERS, faults.long),
      faults.cut('controller-only', FOLLOWERS, ['both', 'in'], faults.long),
    ],
  },
  {
    name: 'leader-stop',
    weight: [6, 16, 6],
    isStop: true,
    moments: weighted({ committed: 2, replicated: 1, written: 1, 'isr-committed': 2, 'isr-proposed': 1, leading: 1 }),
    momentsAfterStop: weighted({
      truncated: 3,
      leading: 2,
      'isr-committed': 2,
      'isr-proposed': 1,
      written: 1,
      replicated: 1,
      committed: 1,
    }),
    choices: faults => [
      faults.crash(['leader', 'leader', 'subject'], faults.any),
      faults.crash(['leader'], faults.any),
      faults.pause(['leader', 'leader', 'subject'], faults.long),
      faults.restart(['leader'], faults.brief),
    ],
  },
  /** A replica stops or loses its connections, and is back before most timeouts expire. */
  {
    name: 'quick-restart',
    weight: [2, 3, 4],
    isStop: true,
    moments: ['written', 'replicated', 'elected', 'truncated', 'isr-proposed', 'following'],
    choices: faults => [
      faults.crash([...FOLLOWERS, 'leader', 'subject'], faults.brief),
      faults.restart([...FOLLOWERS, 'leader'], faults.brief),
      faults.breakConnections([...FOLLOWERS, 'leader']),
    ],
  },
  {
    name: 'isolated-replica',
    weight: [2, 5, 2],
    moments: ['replicated', 'written', 'leading', 'elected', 'isr-committed'],
    choices: faults => [
      faults.cut('one', [...FOLLOWERS, 'subject', 'leader'], ['both', 'both', 'in'], faults.long),
      faults.pause([...FOLLOWERS, 'subject'], faults.long),
    ],
  },
  /** Messages to and from a replica arrive late. */
  {
    name: 'slow-replica',
    weight: [1, 1, 1],
    moments: ['written', 'isr-requested', 'elected', 'retried'],
    choices: faults => [
      faults.slow(['leader', ...FOLLOWERS], faults.any),
      faults.clog(['leader', ...FOLLOWERS], ['leader', ...FOLLOWERS, 'any-client'], faults.brief),
    ],
  },
  {
    name: 'any-fault',
    weight: [3, 3, 3],
    moments: [
      'elected',
      'leading',
      'isr-proposed',
      'isr-committed',
      'written',
      'known-committed',
      'truncated',
      'fenced',
      'unfenced',
      'retried',
      'isr-requested',
    ],
    choices: faults => faults.anyKind(['leader', 'leader', ...FOLLOWERS, 'subject']),
  },
]

const CONTROLLERS: readonly Role[] = ['active-controller', 'active-controller', 'subject']
const VOTERS: readonly Role[] = ['standby-controller', 'standby-controller', 'active-controller', 'subject']

export const QUORUM_SITUATIONS: readonly Situation[] = [
  /** The active controller loses the other voters; with `one` it loses the brokers, too. */
  {
    name: 'isolated-controller',
    weight: [6, 4, 5],
    isStop: true,
    moments: weighted({ 'quorum-led': 2, 'quorum-written': 1, 'quorum-committed': 1, 'controller-active': 1 }),
    choices: faults => [
      faults.cut('voters-only', CONTROLLERS, ['both', 'both', 'out', 'in'], faults.any),
      faults.cut('voters-only', CONTROLLERS, ['both', 'out'], faults.any),
      faults.cut('one', CONTROLLERS, ['both', 'out'], faults.any),
    ],
  },
  {
    name: 'controller-stop',
    weight: [3, 6, 3],
    isStop: true,
    moments: weighted({
      'quorum-committed': 2,
      'quorum-written': 1,
      'quorum-replicated': 1,
      'quorum-led': 1,
      'controller-active': 1,
    }),
    choices: faults => [faults.crash(CONTROLLERS, faults.any), faults.pause(CONTROLLERS, faults.long)],
  },
  /** A voter may lose what it has not flushed. */
  {
    name: 'voter-crash',
    weight: [1, 3, 2],
    moments: ['quorum-replicated', 'quorum-committed', 'quorum-written', 'quorum-led'],
    choices: faults => [faults.crash(VOTERS, faults.brief)],
  },
  /** Messages between the active controller and a standby are held up in one direction, or the standby is paused. */
  {
    name: 'lagging-voter',
    weight: [4, 3, 4],
    moments: ['quorum-led', 'quorum-written', 'quorum-committed', 'quorum-replicated'],
    choices: faults => [
      faults.clog(CONTROLLERS, ['standby-controller'], faults.any),
      faults.clog(['standby-controller'], ['active-controller', 'standby-controller'], faults.any),
      faults.pause(['standby-controller'], faults.any),
    ],
  },
  ...rarely(PARTITION_SITUATIONS, 'lagging-follower', 'leader-stop', 'quick-restart'),
]

/** The situations with these names, each with the lowest weight. */
export function rarely(situations: readonly Situation[], ...names: readonly string[]): readonly Situation[] {
  return situations.filter(({ name }) => names.includes(name)).map(each => ({ ...each, weight: [1, 1, 1] }))
}
