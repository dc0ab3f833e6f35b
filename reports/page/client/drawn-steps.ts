/** Where the diagram draws each step of the story, and with which words. */
import { hasName } from '../../trace/timeline/causes.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import type { StoryStep } from '../../story/story.ts'
import type { PageData } from '../page-data.ts'

export interface DrawnStep {
  /** The step's number, counted from 1 as in the list of steps. */
  readonly number: number
  readonly time: number
  readonly isTimed: boolean
  /** The index in the timeline's hosts, or -1 if the step is not about a single host. */
  readonly host: number
  readonly label: string
  readonly text: string
  readonly isDecisive: boolean
}

/** These labels take precedence over that of the step's event, because they are more informative. */
const LABELS: Readonly<Partial<Record<StoryStep['code'], string>>> = {
  acknowledged: 'acknowledged',
  'final-read': 'final read',
  'not-written': 'nothing written',
  'output-begun': 'begins its output',
  'output-written': 'output is written',
  read: 'reads',
  sent: 'sends',
}

/** A step without a time of its own takes that of the previous step. */
export function stepTimesOf(story: readonly StoryStep[], end: number): number[] {
  let last = story.find(({ time }) => time !== null)?.time ?? end
  return story.map(({ time }) => (last = time ?? last))
}

export function drawnSteps({ story, operations }: PageData, { hosts, events, end }: Timeline): DrawnStep[] {
  const times = stepTimesOf(story, end)
  return story.map((step, index) => {
    const { time, text, code } = step
    const event = events[step.event ?? -1]
    const operation = operations.find(one => one.index === step.operation)
    const named = hosts.filter(({ name }) => hasName(text, name))
    named.sort((a, b) => text.indexOf(a.name) - text.indexOf(b.name))
    const host = event?.host || step.host || named[0]?.name
    const ofOperation = operation?.f === 'send' ? 'sends' : operation?.f
    return {
      number: index + 1,
      time: times[index]!,
      isTimed: time !== null,
      host: hosts.findIndex(({ name }) => name === host),
      label: LABELS[code] ?? event?.label ?? ofOperation ?? (code === 'record-lost' ? 'record is lost' : ''),
      text,
      isDecisive: step.isDecisive === true,
    }
  })
}
