/** `trial trace TOKEN|FILE|RUN`: prints what happened in a run, one event on each line. */
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { Command } from 'commander'
import { trialCommand } from '../../replay/shell-command.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { formatTime } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { describedEvents } from '../../../reports/trace/words/described-events.ts'
import { EVENT_KINDS, type EventKind } from '../../../reports/trace/words/event-words.ts'
import { without } from '../../base/without.ts'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { EVENTS_FILE, storedEvents } from '../../replay/run-store/stored-events.ts'
import { findStoredRun } from '../named-run.ts'
import { takesRuns } from '../takes-runs.ts'
import { type CommonFlags, runAction } from '../command-context.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { CliOutput } from '../output.ts'
import { oneOf, virtualTime } from '../suggest.ts'
import { selectEvents, type Selection, type EventSelection } from '../trace/select-events.ts'
import { traceRuns } from '../traced-run.ts'
import { amongNames, ValueOption } from '../value-option.ts'
import { count } from '../../base/text/words.ts'
import { reporterOption } from '../reporters/reporter-option.ts'
import { protectFiles, reporterSpecs } from '../reporters/reporter-spec.ts'
import { writeWhole } from '../../base/files/write-file.ts'

interface TraceFlags extends CommonFlags {
  readonly host?: string
  readonly from?: string
  readonly to?: string
  readonly about?: string
  readonly kind?: readonly string[]
  readonly messages?: boolean
  readonly all?: boolean
  readonly reporter: readonly string[]
  readonly out: string
}

/** Lines that are written at once. */
const LINES = 500
const FORMATS = ['pretty', 'jsonl'] as const

export function defineTrace(command: Command): void {
  takesRuns(command)
    .option('--host <HOST>', 'events at this host, and faults that hit it')
    .option('--from <TIME>', 'begin at this virtual time, such as 2.1s')
    .option('--to <TIME>', 'end at this virtual time')
    .option('--about <NAME>', 'events about a partition, topic, group, transactional id or kind of fault')
    .addOption(
      new ValueOption('--kind <KIND...>', `kinds of events: ${EVENT_KINDS.join(', ')}`, amongNames(EVENT_KINDS)),
    )
    .option('--messages', 'requests and responses, too')
    .option('--all', 'routine events, too, such as copies of records and heartbeats')
    .addOption(reporterOption(FORMATS).default(['pretty']))
    .option('--out <DIR>', 'where `latest` is looked for', DEFAULT_OUT)
    .addHelpText(
      'after',
      `
A run that has no run folder is repeated. Without options, only the key events are printed: those that may explain a failure.

Examples:
  ${trialCommand('trace', 'latest')}
  ${trialCommand('trace', 'latest', '--about', 'orders-0', '--from', '2s', '--to', '2.5s', '--messages')}
  ${trialCommand('trace', 'latest', '--host', 'broker-1', '--kind', 'truncated', 'elected')}

Exit code 0: the events are printed, whatever the verdict of the run is.
`,
    )
    .action((input: string, flags: TraceFlags) => runAction(flags, output => printTrace(input, flags, output)))
}

async function printTrace(input: string, flags: TraceFlags, output: CliOutput): Promise<ExitCode> {
  const wanted = wantedBy(flags)
  const formats = reporterSpecs(flags.reporter, FORMATS)
  const { events, files } = await eventsOf(input, wanted, flags, output)
  protectFiles(formats, files)
  const selection = selectEvents(events, wanted)
  for (const { name, path } of formats) {
    const parts = inParts((name === 'jsonl' ? jsonLines : textLines)(selection))
    if (path !== undefined) {
      writeWhole(path, parts)
      continue
    }
    for (const part of parts) {
      if (name === 'jsonl') output.json(part.trimEnd())
      else output.text(part)
      // Lets an error of standard output arrive: its reader may have gone, as in `trial trace latest | head`.
      await setImmediate()
      if (process.stdout.destroyed) break
    }
  }
  if (flags.quiet !== true && !process.stdout.destroyed) tellWhatIsLeftOut(selection, wanted, output)
  return ExitCode.Valid
}

/** A run is repeated only if no folder has its events. `files` are those that the command needs. */
async function eventsOf(input: string, { messages }: EventSelection, flags: TraceFlags, output: CliOutput) {
  const { folder } = (await findStoredRun(input, flags)) ?? {}
  const stored = folder && storedEvents(folder)
  if (stored)
    return { events: stored, files: [input, flags.config, join(folder, EVENTS_FILE), join(folder, PLAN_FILE)] }
  const { trace, result, files } = (await traceRuns([input], flags, output))[0]!
  return { events: describedEvents(trace, result.faults, messages), files }
}

/** @throws TrialError('usage') */
function wantedBy({ host, from, to, about, kind, messages = false, all = false }: TraceFlags): EventSelection {
  const kinds = (kind ?? [])
    .flatMap(text => text.split(','))
    .map(text => text.trim())
    .filter(text => text !== '')
    .map((text): EventKind => oneOf('kind of event', text, EVENT_KINDS))
  const start = from === undefined ? 0 : virtualTime('--from', from)
  const end = to === undefined ? Infinity : virtualTime('--to', to)
  if (start > end) throw new TrialError('usage', `--from ${from} is later than --to ${to}`, 'swap the two times')
  const isFiltered = [host, from, to, about, kind].some(value => value !== undefined) || messages
  return { host, from: start, to: end, about, kinds, messages, leastWeight: all ? 0 : isFiltered ? 1 : 2 }
}

function* textLines({ events }: Selection): Generator<string> {
  const width = events.reduce((most, { host }) => Math.max(most, host.length), 0)
  for (const { time, host, text, source } of events)
    yield `${formatTime(time).padStart(10)}  ${host.padEnd(width)}  ${text}${source ? ` (${source})` : ''}`
}

function* jsonLines({ events }: Selection): Generator<string> {
  for (const event of events) yield JSON.stringify(without(event, ['hosts', 'isMessage']))
}

function* inParts(lines: Iterable<string>): Generator<string> {
  const part: string[] = []
  for (const line of lines) if (part.push(`${line}\n`) === LINES) yield part.splice(0).join('')
  if (part.length > 0) yield part.join('')
}

function tellWhatIsLeftOut(
  { events, total, end }: Selection,
  { leastWeight, messages, from }: EventSelection,
  output: CliOutput,
): void {
  if (leastWeight === 2)
    output.warn(
      `${count(events.length, 'key event')} of ${total}; --all prints all, --help shows how to choose among them`,
    )
  else if (events.length === 0 && from > end) output.warn(`the run ended at ${formatTime(end)}`)
  else if (events.length === 0)
    output.warn(
      `no event matches${leastWeight === 0 ? '' : '; --all adds routine events'}${messages ? '' : '; --messages adds messages'}`,
    )
}
