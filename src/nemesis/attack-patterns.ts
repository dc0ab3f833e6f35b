/**
 * Attack patterns: short sequences of faults by which replicated logs have diverged before, whatever the defect was.
 * Each pattern aims at one guarantee of the protocol, at the moment when it is easiest to break. A run (draw-runs.ts)
 * skips some steps, and draws the fault and the moment of each step from those that the step lists. `FaultChoices` in
 * situation.ts explains the durations `long`, `brief` and `any`.
 */
import { type Choice, choice, type FaultChoices, type SituationStep, weighted } from './situation.ts'

export interface AttackPattern {
  readonly name: string
  readonly weight: number
  readonly steps: readonly SituationStep[]
}

/** Ends the leadership. The crash is listed twice, so it is drawn twice as often as each other fault. */
const stopLeader = (faults: FaultChoices): readonly Choice[] => [
  faults.crash(['leader'], faults.long),
  faults.crash(['leader'], faults.long),
  faults.pause(['leader'], faults.long),
  faults.restart(['leader'], faults.brief),
  faults.cut('one', ['leader'], ['both'], faults.long),
]

/**
 * Followers get nothing more from the leader. Unlike `stopLeader`, this includes no controlled restart, in which
 * leadership moves in an orderly way.
 */
const silenceLeader = (faults: FaultChoices): readonly Choice[] => [
  faults.crash(['leader'], faults.long),
  faults.pause(['leader'], faults.long),
  faults.cut('one', ['leader'], ['both', 'out'], faults.long),
]

/** The replica that joins the ISR copies nothing more: its fetch requests or their responses are held up. */
const starveNewcomer: SituationStep = {
  isAtOnce: true,
  moments: ['expanding'],
  choices: faults => [
    faults.clog(['leader'], ['newcomer'], faults.long),
    faults.clog(['newcomer'], ['leader'], faults.long),
  ],
}

export const PARTITION_PATTERNS: readonly AttackPattern[] = [
  /**
   * The guarantee: a replica that joins the ISR has all committed records. If it lacks some, this shows only if it
   * cannot copy them later. So the faults stop its copying as it joins, and then make it the leader.
   */
  {
    name: 'newcomer-leads',
    weight: 3,
    steps: [
      {
        moments: ['written', 'replicated', 'committed'],
        choices: faults => [
          faults.clog(['isr-follower'], ['leader'], faults.any),
          faults.clog(['leader'], ['isr-follower'], faults.any),
          faults.pause(['isr-follower'], faults.any),
        ],
      },
      { moments: ['written', 'replicated', 'committed', 'shrinking', 'isr-committed'], choices: stopLeader },
      starveNewcomer,
      { isAtOnce: true, moments: ['isr-committed'], choices: silenceLeader },
    ],
  },
  /**
   * The guarantee: a replica joins the ISR only with the log that its leader has seen (KIP-903). Here the replica
   * restarts with less data after the leader has proposed it and before the controller decides.
   */
  {
    name: 'newcomer-loses-data',
    weight: 2,
    steps: [
      {
        moments: ['written', 'leading'],
        choices: faults => [
          faults.pause(['isr-follower'], faults.any),
          faults.clog(['isr-follower'], ['leader'], faults.any),
          faults.restart(['isr-follower'], faults.brief),
        ],
      },
      {
        isAtOnce: true,
        moments: ['expanding'],
        choices: faults => [faults.clog(['leader'], ['active-controller'], faults.any)],
      },
      {
        isAtOnce: true,
        moments: ['injected'],
        choices: faults => [
          choice('replace-disk', { target: faults.target(['newcomer']), durationUs: faults.brief }),
          faults.crash(['newcomer'], faults.brief),
        ],
      },
      { ...starveNewcomer, moments: ['injected'] },
      { isAtOnce: true, moments: ['isr-committed'], choices: silenceLeader },
    ],
  },
  /**
   * The guarantee: in the end all replicas agree whether a record exists that only one follower has copied. That
   * follower is away while other replicas lead.
   */
  {
    name: 'absent-follower',
    weight: 3,
    steps: [
      {
        moments: ['written', 'committed', 'leading'],
        choices: faults => [
          faults.clog(['leader'], ['isr-follower'], faults.any),
          faults.clog(['isr-follower'], ['leader'], faults.any),
        ],
      },
      {
        isAtOnce: true,
        moments: ['replicated'],
        choices: faults => [
          faults.cut('one', ['subject'], ['both', 'in'], faults.long),
          faults.pause(['subject'], faults.long),
        ],
      },
      {
        isAtOnce: true,
        moments: ['injected'],
        choices: faults => [
          faults.restart(['leader'], faults.brief),
          faults.crash(['leader'], faults.any),
          faults.pause(['leader'], faults.long),
        ],
      },
      {
        moments: weighted({ truncated: 2, 'isr-committed': 1, written: 1, leading: 1 }),
        choices: stopLeader,
      },
    ],
  },
  /** The guarantee: logs become equal again even if the leader changes twice before they are. */
  {
    name: 'two-leader-changes',
    weight: 2,
    steps: [
      { isAtOnce: true, moments: ['written', 'replicated', 'committed'], choices: stopLeader },
      {
        isAtOnce: true,
        moments: weighted({ truncated: 2, leading: 1, replicated: 1, 'isr-committed': 1 }),
        choices: silenceLeader,
      },
      { isAtOnce: true, moments: ['truncated', 'leading', 'isr-committed'], choices: silenceLeader },
    ],
  },
]

export const QUORUM_PATTERNS: readonly AttackPattern[] = [
  /**
   * The guarantee: committed metadata outlast their leader. Three quorum leaders in a row are lost soon after election.
   */
  {
    name: 'three-quorum-leaders',
    weight: 1,
    steps: [
      {
        isAtOnce: true,
        moments: ['quorum-written'],
        choices: faults => [
          faults.cut('voters-only', ['active-controller'], ['both', 'out'], faults.any),
          faults.crash(['active-controller'], faults.brief),
        ],
      },
      {
        isAtOnce: true,
        moments: ['quorum-led'],
        choices: faults => [
          faults.cut('one', ['subject'], ['both', 'out'], faults.long),
          faults.cut('voters-only', ['subject'], ['both', 'out'], faults.any),
          faults.pause(['subject'], faults.any),
        ],
      },
      {
        isAtOnce: true,
        moments: ['quorum-committed'],
        choices: faults => [
          faults.crash(['subject'], faults.long),
          faults.cut('one', ['subject'], ['both'], faults.long),
          faults.pause(['subject'], faults.long),
        ],
      },
    ],
  },
]
