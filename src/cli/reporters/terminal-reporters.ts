/** Reporters for terminals: the whole text of each failure, a line for each failure, or a character for each trial. */
import { type ReportedFailure, wordFor } from '../../artifacts/report-failure.ts'
import { plainText } from '../../base/plain-text.ts'
import type { Output } from '../output.ts'
import {
  allFound,
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  failureText,
  othersOf,
} from '../../campaign/campaign-outcome.ts'
import { sideEffectLines, totalsOf } from '../run/campaign-summary.ts'
import { fileReporter, type ReporterDefinition } from './reporter.ts'

/** Prints a line for each failure when it is found, and the complete texts of all failures at the end. */
export const PRETTY: ReporterDefinition = {
  name: 'pretty',
  create: ({ output, path }) =>
    path !== undefined
      ? fileReporter(output, path, outcome =>
          fileText(
            outcome,
            allFound(outcome).flatMap(one => ['', failureText(one)]),
          ),
        )
      : {
          onFailure: ({ anomaly, workload, seed, token, command, report, isClusterBug }) => {
            const whose = isClusterBug === true ? ' (not your code)' : ''
            const where = report ?? (token === null ? 'no report was written' : command)
            output.line(`found ${anomaly}${whose} in ${workload}, seed ${seed}: ${where}`)
          },
          afterSummary: ({ failures, clusterBugs }) => {
            for (const bug of clusterBugs) output.line(`\n${failureText(bug)}`)
            for (const failure of failures) printFailure(failureText(failure), output)
          },
        },
}

export const LINE: ReporterDefinition = {
  name: 'line',
  create: ({ output, path }) => {
    if (path !== undefined) return fileReporter(output, path, outcome => fileText(outcome, linesOf(outcome)))
    const printed = new Set<string>()
    return {
      onFailure: failure => {
        printed.add(failure.seed)
        output.line(lineOf(failure))
      },
      afterSummary: outcome => {
        for (const failure of allFound(outcome)) {
          const others = othersOf(failure)
          // Failures of an earlier process or of another shard were not printed yet.
          if (!printed.has(failure.seed)) output.line(lineOf(failure))
          if (others !== undefined) output.line(`  ${failure.anomaly}: ${others}`)
        }
      },
    }
  },
}

export const DOT: ReporterDefinition = {
  name: 'dot',
  create: ({ output, path }) => {
    let dots = ''
    return {
      ...(path === undefined
        ? {
            onEnd: () => output.line(),
            afterSummary: outcome => {
              for (const line of linesOf(outcome)) output.line(line)
            },
          }
        : fileReporter(output, path, outcome => fileText(outcome, linesOf(outcome), dots))),
      onResult: ({ verdict, clusterBug }) => {
        const dot = { valid: clusterBug === undefined ? '.' : 'c', invalid: 'F', unknown: '?' }[verdict]
        if (path === undefined) output.text(dot)
        else dots += dot
      },
    }
  },
}

function printFailure(text: string, output: Output): void {
  const [headline, ...details] = text.split('\n')
  output.line(`\n${output.style('red', headline!)}\n${details.join('\n')}`)
}

const lineOf = (failure: ReportedFailure): string =>
  `${wordFor(failure)} ${failure.anomaly} ${failure.title.replace(/\s+/g, ' ')} ${failure.command}`

/** A line for each failure, and a second line if other trials had the same failure. */
function linesOf(outcome: CampaignOutcome): string[] {
  return allFound(outcome).flatMap(failure => {
    const others = othersOf(failure)
    return [lineOf(failure), ...(others === undefined ? [] : [`  ${others}`])]
  })
}

/** What the terminal shows at the end, without colours. */
function fileText(outcome: CampaignOutcome, failures: readonly string[], dots?: string): string {
  const lines = [
    ...(dots === undefined ? [] : [dots]),
    ...sideEffectLines(outcome),
    totalsOf(outcome),
    ...clusterBugLines(outcome),
    ...allProblems(outcome),
    ...failures,
  ]
  return `${plainText(lines.join('\n'))}\n`
}
