/** Reporters for terminals: the whole text of each failure, a line for each failure, or a character for each trial. */
import { existsSync } from 'node:fs'
import { type ReportedFailure, wordFor } from '../../run-store/report-failure.ts'
import { plainText } from '../../base/plain-text.ts'
import type { CliOutput } from '../output.ts'
import {
  allFound,
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  failureText,
  othersOf,
  seedLines,
} from '../../campaign/campaign-outcome.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines, noteLines, sideEffectLines, totalsOf } from '../run/campaign-summary.ts'
import { fileReporter, type Reporter, type ReporterDefinition } from './reporter.ts'
import { printFailure } from '../print-failure.ts'
import { wrapped } from '../wrap.ts'

/** Prints the story of each failure when it is found, and a line for each below the summary. */
export const PRETTY: ReporterDefinition<CampaignOutcome> = {
  name: 'pretty',
  create: ({ output, path }) =>
    path !== undefined
      ? fileReporter(output, path, outcome =>
          fileText(
            outcome,
            allFound(outcome).flatMap(one => ['', failureText(one)]),
          ),
        )
      : prettyPrinter(output),
}

function prettyPrinter(output: CliOutput): Reporter<CampaignOutcome> {
  const printed = new Set<string>()
  const print = (failure: ReportedFailure): void => {
    printed.add(failure.seed)
    output.line()
    printFailure(failure, output)
  }
  return {
    onFailure: failure => {
      print(failure)
      output.line()
    },
    afterSummary: ({ failures, clusterBugs }) => {
      const all = [...clusterBugs, ...failures]
      // Failures of an earlier process or of another shard were not printed yet, and their folders may be elsewhere.
      const others = all.filter(({ seed }) => !printed.has(seed))
      for (const one of others) print(one.report !== null && existsSync(one.report) ? one : { ...one, report: null })
      if (others.length > 0) output.line()
      for (const failure of all) {
        const { anomaly, workload, seed, token, command, report, isClusterBug } = failure
        const found = isClusterBug === true ? `found ${anomaly} (not your code)` : `found ${anomaly}`
        // If the report could not be written, the run id in the story names nothing.
        const where = report ?? (token === null ? 'no report was written' : command)
        output.line(
          `${output.style(isClusterBug === true ? 'yellow' : 'red', found)} in ${workload}, seed ${seed}: ${where}`,
        )
        for (const line of seedLines(failure)) output.line(line)
        const alike = othersOf(failure)
        if (alike !== undefined)
          for (const line of wrapped(`  ${alike}`, output.columns ?? Infinity, 4)) output.line(line)
      }
    },
  }
}

export const LINE: ReporterDefinition<CampaignOutcome> = {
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

export const DOT: ReporterDefinition<CampaignOutcome> = {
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
        : fileReporter<CampaignOutcome>(output, path, outcome => fileText(outcome, linesOf(outcome), dots))),
      onResult: ({ verdict, clusterBug }) => {
        const dot = { valid: clusterBug === undefined ? '.' : 'c', invalid: 'F', unknown: '?' }[verdict]
        if (path === undefined) output.text(dot)
        else dots += dot
      },
    }
  },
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

/** The summary and the failures, without colours. */
function fileText(outcome: CampaignOutcome, failures: readonly string[], dots?: string): string {
  const lines = [
    ...(dots === undefined ? [] : [dots]),
    ...sideEffectLines(outcome),
    ...noteLines(outcome),
    ...lossLines(outcome.totals),
    ...warningLines(outcome),
    totalsOf(outcome),
    ...clusterBugLines(outcome),
    ...allProblems(outcome),
    ...failures,
  ]
  return `${plainText(lines.join('\n'))}\n`
}
