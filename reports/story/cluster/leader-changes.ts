/** Builds story steps for leader changes before a failure, because a new leader may have a stale log or stale state. */
import type { Finding } from '../../../checkers/contract.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { eventsAt } from '../events-at.ts'
import type { StoryStep } from '../story.ts'

const MAX_CHANGES = 2

/**
 * Returns steps for the last changes of leader between the first and the last of the existing steps, unless one of
 * those steps already shows the change.
 */
export function leaderChangeStorySteps(
  { key }: Finding,
  existingSteps: readonly StoryStep[],
  timeline: Timeline,
): StoryStep[] {
  // The registration is the controller's history of the partition: its leader, epoch and ISR over time.
  const registration = timeline.partitions[key ?? '']?.registration ?? []
  const times = existingSteps.flatMap(step => (step.time === null || isFinalRead(step) ? [] : [step.time]))
  const from = Math.min(...times)
  const to = Math.max(...times)
  let previousLeader: string | null = null
  const changes = registration.flatMap(([time, state]): StoryStep[] => {
    const leader = state?.leader ?? null
    if (leader === null || leader === previousLeader) return []
    const isFirst = previousLeader === null
    previousLeader = leader
    // A broker that is cut off or paused may never learn of its election.
    const roles = timeline.partitions[key!]!.replicas[leader]?.role ?? []
    const isUnaware = roles.length > 0 && roles.every(([, role]) => role.leader !== null || role.epoch < state!.epoch)
    const office = `the leader of ${key} in epoch ${state!.epoch}`
    const text = isUnaware ? `${leader} is elected ${office}, but never takes over` : `${leader} becomes ${office}`
    if (isFirst || time <= from || time >= to || existingSteps.some(step => showsElection(step, leader, time)))
      return []
    const event = eventsAt(timeline.events, time).find(index => {
      const { kind, about } = timeline.events[index]!
      return kind === 'elected' && about.includes(key!)
    })
    return [
      {
        code: 'elected',
        leader,
        text: `${text}.`,
        time,
        event: event ?? null,
        operation: null,
        source: null,
        isAdded: true,
      },
    ]
  })
  return changes.slice(-MAX_CHANGES)
}

/** The final read of all partitions happens long after the failure that it reveals. */
const isFinalRead = ({ code, host }: StoryStep): boolean => code === 'final-read' || host === 'client-drain'

/** The times may differ a little, because a broker takes over shortly after the controller has elected it. */
const showsElection = (step: StoryStep, leader: string, electedAt: number): boolean =>
  step.code === 'elected' &&
  step.leader === leader &&
  step.time !== null &&
  Math.abs(step.time - electedAt) < TAKEOVER_US

const TAKEOVER_US = 500_000
