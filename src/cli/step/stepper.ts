/**
 * Moves through the events of a run by commands, and shows the state of the cluster on the way. `trial replay --step`
 * reads the commands from a terminal or from standard input.
 */
import { formatTime } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { describeState } from '../../../reports/trace/timeline/state/describe-state.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'
import { virtualTime } from '../suggest.ts'
import { eventLine, messageLine } from './event-lines.ts'

/** Events from this weight on are key events. */
const KEY = 2

const STEP_HELP = [
  'n, Enter        next event',
  'p               previous event',
  'a               step through all events, or again through key events only',
  's               the state of the cluster',
  'NAME            the state of a host, partition, group or transactional id',
  'g 2.5s          go to a time',
  '/TEXT           the next event with this text; / alone looks for it again',
  'h               this list',
  'q               quit',
]

export class Stepper {
  private readonly timeline: Timeline
  private time: number
  /** Index of the last event up to here; -1: before the first. */
  private at: number
  /** Events with a smaller weight are passed over. */
  private least = KEY
  /** The text of the last search. */
  private wanted = ''

  /** @param time where to begin; undefined: before the first event */
  constructor(timeline: Timeline, time: number | undefined) {
    this.timeline = timeline
    this.time = time ?? 0
    this.at = time === undefined ? -1 : this.lastUpTo(time)
  }

  /** Lines to print; undefined: the user quits. */
  answer(command: string): readonly string[] | undefined {
    const text = command.trim()
    if (text.startsWith('/')) return this.search(text.slice(1))
    const going = /^(?:g|go)\s+(\S+)$/.exec(text)
    if (going !== null) return this.go(going[1]!)
    switch (text) {
      case '':
      case 'n':
        return this.step(1)
      case 'p':
        return this.step(-1)
      case 'a':
        this.least = this.least === 0 ? KEY : 0
        return [this.least === 0 ? 'all events' : 'key events only']
      case 's':
        return [formatTime(this.time), ...describeState(this.timeline, this.time)!]
      case 'h':
      case '?':
        return STEP_HELP
      case 'q':
        return undefined
      default:
        return (
          describeState(this.timeline, this.time, text) ?? [`there is no '${text}' in this run; h lists the commands`]
        )
    }
  }

  private step(by: 1 | -1): readonly string[] {
    const { events, end } = this.timeline
    let next = this.at + by
    while (next >= 0 && next < events.length && events[next]!.weight < this.least) next += by
    if (next < 0) return ['there is no earlier event']
    if (next >= events.length) return [`there is no later event: the run ended at ${formatTime(end)}`]
    return this.moveTo(next)
  }

  private moveTo(index: number): readonly string[] {
    const event = this.timeline.events[index]!
    this.at = index
    this.time = event.time
    return [eventLine(event), ...messageLine(this.timeline, event)]
  }

  private go(text: string): readonly string[] {
    let time
    try {
      time = virtualTime('g', text)
    } catch (error) {
      if (error instanceof TrialError) return [error.message]
      throw error
    }
    const { end } = this.timeline
    this.time = Math.min(time, end)
    this.at = this.lastUpTo(this.time)
    return [
      time > end ? `the run ended at ${formatTime(end)}` : formatTime(time),
      ...describeState(this.timeline, this.time)!,
    ]
  }

  private search(text: string): readonly string[] {
    if (text !== '') this.wanted = text.toLowerCase()
    if (this.wanted === '') return ['give a text to look for: /truncates']
    const { events } = this.timeline
    const index = events.findIndex((event, place) => place > this.at && contains(event, this.wanted))
    return index < 0 ? [`no later event has '${this.wanted}'`] : this.moveTo(index)
  }

  private lastUpTo(time: number): number {
    return this.timeline.events.findLastIndex(event => event.time <= time)
  }
}

const contains = ({ text, host, about }: TimelineEvent, wanted: string): boolean =>
  [host, text, ...about].some(part => part.toLowerCase().includes(wanted))
