/** What the processes of a service wrote to their console during a run, for replays. */
import { observedEvents } from '../../reports/story/observed-events.ts'
import { plainText } from '../base/text/plain-text.ts'
import { formatTime, type Micros, US_PER_SECOND } from '../base/time.ts'
import type { TracedRun } from './failure-report.ts'
import { KAFKA_CLIENT_LOG } from '../../reports/story/service/service-failures.ts'

const MAX_LINES = 10
/** A test runner prints the whole error, and the failure must remain easy to find. */
const MAX_LINES_IN_ERROR = 100

/** Each line with its virtual time and instance. The trace masks secrets. */
export function serviceOutput({ timeline, trace, model }: TracedRun, until: Micros = Infinity): string[] {
  return observedEvents('service-wrote', 'note', timeline, trace)
    .filter(({ event }) => event.time <= until)
    .flatMap(({ event: { time, host }, data }) => {
      const instance = model.hostLabels?.hosts[host]?.label ?? host
      return data.line.split(/\r?\n/).map(line => plainText(`${formatTime(time).padStart(11)}  ${instance}  ${line}`))
    })
}

/** Returns the last lines up to `until`, or else up to the end of the story, since later ones rarely explain it. */
export function shortServiceOutput(run: TracedRun, until?: Micros): string[] {
  const all = serviceOutput(run, until)
  if (all.length <= MAX_LINES) return all
  const times = run.story.flatMap(({ time }) => time ?? [])
  const end = until ?? (times.length === 0 ? Infinity : Math.max(...times) + US_PER_SECOND)
  const earlier = all.slice(0, Math.max(MAX_LINES, serviceOutput(run, end).length))
  // The client logs each of its retries, which must not displace the service's own lines.
  const isOwn = (at: number): number => Number(!KAFKA_CLIENT_LOG.test(earlier[at]!))
  const kept = [...earlier.keys()].sort((a, b) => isOwn(a) - isOwn(b)).slice(-MAX_LINES)
  const shown = earlier.filter((_, at) => kept.includes(at))
  return [`${MAX_LINES} of ${all.length} lines of the service's log (--verbose prints all):`, ...shown]
}

/** The end of the error of a failing replay in a test; empty if the service wrote nothing. */
export function serviceOutputInError(run: TracedRun): string {
  const lines = serviceOutput(run)
  if (lines.length === 0) return ''
  const omitted = lines.length - MAX_LINES_IN_ERROR
  if (omitted > 1)
    lines.splice(MAX_LINES_IN_ERROR / 2, omitted, `  … ${omitted} more lines: \`trial replay --verbose\` prints all`)
  return `\n\nconsole output of the service:\n${lines.join('\n')}`
}
