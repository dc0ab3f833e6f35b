/** `trial why RUN`: the steps of the story from what broke back to the faults and inputs. */
import type { Command } from 'commander'
import { type HostLabels, labelled } from '../../../reports/host-labels.ts'
import { pageLabels } from '../../../reports/page/page-labels.ts'
import { whyLines } from '../../../reports/text/why-lines.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { formatTime } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { chainTo } from '../../../reports/trace/timeline/chain.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { findStoredRun, noteSimulated, openRun } from '../named-run.ts'
import { replayPlan } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { virtualTime } from '../suggest.ts'

interface WhyFlags extends CommonFlags {
  readonly out: string
  readonly event?: string
}

export function defineWhy(command: Command): void {
  takesRuns(command)
    .option('--event <TIME>', 'explain the step or event at a virtual time, such as 3.0449s, instead of what broke')
    .option('--out <DIR>', 'where `latest` is looked for', DEFAULT_OUT)
    .addHelpText(
      'after',
      '\nThe run is repeated unless its report has the answer. Exit code 0: there is a chain. 2: nothing broke.\n',
    )
    .action((name: string, flags: WhyFlags) => runAction(flags, output => why(name, flags, output)))
}

async function why(name: string, flags: WhyFlags, output: CliOutput): Promise<ExitCode> {
  const at = flags.event === undefined ? undefined : virtualTime('--event', flags.event)
  const stored = await findStoredRun(name, flags)
  const lines = (stored && whyLines(stored.model, at)) ?? (await linesOfReplay(name, at, flags, output))
  if (typeof lines === 'string') {
    output.line(lines)
    output.note('--event TIME explains an event; `trial replay RUN --step` shows them')
    return ExitCode.Unknown
  }
  for (const line of lines) output.row(line)
  return ExitCode.Valid
}

/** @returns the lines of the chain, or the reason why there is none */
async function linesOfReplay(name: string, at: number | undefined, flags: WhyFlags, output: CliOutput) {
  const { reproduction, file } = await openRun(name, flags, output)
  noteSimulated(reproduction, output)
  const home = homeOf(reproduction.workload, file)
  const { model, timeline, subject } = await replayPlan(reproduction, { home, explainsAllowed: true })
  const lines = whyLines(model, at)
  if (lines !== undefined) return lines
  // The story has only the events that matter to its finding. The causes of any other are found in the timeline.
  if (at !== undefined) return chainLines(timeline, eventsNear(timeline, at), pageLabels(model.hostLabels))
  return subject === undefined ? 'nothing broke in this run' : 'no event of the run shows where it broke'
}

/** Of the events at this time, the most telling one. @throws TrialError('usage') when there are none */
function eventsNear({ events, end }: Timeline, time: number): number[] {
  let best = -1
  events.forEach((event, index) => {
    if (event.time === time && event.weight >= (events[best]?.weight ?? 0)) best = index
  })
  if (best >= 0) return [best]
  const next = events.find(event => event.time > time && event.weight > 0)
  throw new TrialError(
    'usage',
    `nothing happened at ${formatTime(time)}`,
    next === undefined ? `the run ended at ${formatTime(end)}` : `the next event is at ${formatTime(next.time)}`,
  )
}

/** One line for each link, with a number by which later links name it as their cause. */
export function chainLines(timeline: Timeline, ends: readonly number[], labels?: HostLabels): string[] {
  const chain = labelled(chainTo(timeline, ends), labels)
  const shown = (event: number): TimelineEvent => labelled(timeline.events[event]!, labels)
  const width = Math.max(...chain.map(({ event }) => shown(event).host.length))
  const numberOf = (event: number): number => chain.findIndex(link => link.event === event) + 1
  return chain.map(({ event, cause, also, missing }, place) => {
    const { time, host, kind, text, source } = shown(event)
    const reason = missing === '' ? '' : `, which kept back: ${missing}`
    const causes = [...(cause === null ? [] : [cause]), ...also].sort((a, b) => numberOf(a) - numberOf(b))
    const numbers = causes.map(one => `${numberOf(one)}${one === cause ? reason : ''}`)
    const because = causes.length === 0 ? '' : ` [because of ${numbers.join(missing === '' ? ', ' : '; ')}]`
    const what = `${kind === 'fault' ? 'fault: ' : ''}${text}${source === null ? '' : ` (${source})`}`
    return `${String(place + 1).padStart(2)}  ${formatTime(time)}  ${host.padEnd(width)}  ${what}${because}`
  })
}
