/** `trial replay --until` and `--step`: the state of the cluster at a time, and the way from event to event. */
import { createInterface } from 'node:readline'
import { formatTime } from '../../base/time.ts'
import { describeState, subjectsOf } from '../../../reports/trace/timeline/state/describe-state.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import type { CliOutput } from '../output.ts'
import { eventLine, lastEvents } from './event-lines.ts'
import { Stepper } from './stepper.ts'

const EVENTS_BEFORE = 10

export function showUntil(timeline: Timeline, until: number, output: CliOutput): void {
  const { end } = timeline
  const time = Math.min(until, end)
  for (const event of lastEvents(timeline, time, EVENTS_BEFORE)) output.row(eventLine(event))
  output.line()
  output.line(until > end ? `the run ended at ${formatTime(end)}; the state then:` : `${formatTime(time)}:`)
  for (const line of describeState(timeline, time)!) output.row(line)
}

/** Reads commands until `q` or the end of the input. */
export async function stepThrough(timeline: Timeline, from: number | undefined, output: CliOutput): Promise<void> {
  const stepper = new Stepper(timeline, from)
  const { stdin, stdout } = process
  const isTerminal = stdin.isTTY === true && stdout.isTTY === true
  if (isTerminal) output.note('n next, p previous, s state, h all commands, q quit')
  const names = subjectsOf(timeline)
  const lines = createInterface({
    input: stdin,
    ...(isTerminal ? { output: stdout } : {}),
    prompt: '> ',
    completer: (typed: string) => [names.filter(name => name.startsWith(typed)), typed],
  })
  if (isTerminal) lines.prompt()
  for await (const line of lines) {
    const answer = stepper.answer(line)
    if (answer === undefined) break
    for (const each of answer) output.row(each)
    if (isTerminal) lines.prompt()
  }
  lines.close()
}
