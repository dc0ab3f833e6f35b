/** Reporter that writes how often the lines of simulated services have run, as a tracefile of LCOV. */
import { type CoveredFile, coveredFiles } from '../../base/runtime/code-counts.ts'
import { groupBy } from '../../base/group-by.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { type ReporterDefinition, textReporter } from './reporter.ts'

const NO_COVERAGE =
  'warning: the lcov report is empty, because no trial has counted lines; only a service with `entry` has coverage'

const filesOf = ({ workloads }: CampaignOutcome) => Object.values(workloads).flatMap(({ code }) => coveredFiles(code))

const TRACEFILE = textReporter<CampaignOutcome>('lcov', outcome =>
  [...groupBy(filesOf(outcome), ({ path }) => path).values()].map(recordOf).sort().join(''),
)

export const LCOV: ReporterDefinition<CampaignOutcome> = {
  ...TRACEFILE,
  create: destination => ({
    onEnd(outcome) {
      if (filesOf(outcome).length === 0) destination.output.warn(NO_COVERAGE)
      TRACEFILE.create(destination).onEnd!(outcome)
    },
  }),
}

/** @param uses one file, for each service that has loaded it */
function recordOf(uses: readonly CoveredFile[]): string {
  const sums = new Map<number, number>()
  for (const { lines, counts } of uses) {
    // As in Istanbul, a line has the highest count of the statements that begin on it.
    const highest = new Map<number, number>()
    for (const [at, line] of lines.entries()) highest.set(line, Math.max(highest.get(line) ?? 0, counts[at] ?? 0))
    for (const [line, count] of highest) sums.set(line, (sums.get(line) ?? 0) + count)
  }
  if (sums.size === 0) return ''
  return [
    'TN:',
    `SF:${uses[0]!.path.replace(/\p{Cc}/gu, '?')}`,
    ...[...sums].sort(([a], [b]) => a - b).map(([line, count]) => `DA:${line},${count}`),
    `LF:${sums.size}`,
    `LH:${[...sums.values()].filter(count => count > 0).length}`,
    'end_of_record\n',
  ].join('\n')
}
