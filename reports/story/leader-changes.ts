/** Builds story steps for leader changes before a failure, because a new leader may have a stale log or stale state. */
import type { Finding } from '../../checkers/contract.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import type { StoryStep } from './story.ts'

const MAX_CHANGES = 2

/** @param told the steps so far. Leaders that they name, and changes outside their time, are left out. */
export function leaderChangeSteps({ key }: Finding, told: readonly StoryStep[], timeline: Timeline): StoryStep[] {
  const registration = timeline.partitions[key ?? '']?.registration ?? []
  const times = told.flatMap(step => (step.time === null || isFinalRead(step) ? [] : [step.time]))
  const [from, to] = [Math.min(...times), Math.max(...times)]
  let last: string | null = null
  const changes = registration.flatMap(([time, now]): StoryStep[] => {
    const leader = now?.leader ?? null
    if (leader === null || leader === last) return []
    const isFirst = last === null
    last = leader
    const text = `${leader} becomes the leader of ${key} in epoch ${now!.epoch}`
    if (isFirst || time <= from || time >= to || told.some(step => isSaid(step, leader, time))) return []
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
const isSaid = (step: StoryStep, leader: string, at: number): boolean =>
  step.code === 'elected' && step.leader === leader && step.time !== null && Math.abs(step.time - at) < SOON_US

const SOON_US = 500_000
