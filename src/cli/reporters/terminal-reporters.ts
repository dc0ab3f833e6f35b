/** Reporters for terminals: the whole text of each failure, a line for each failure, or a character for each trial. */
import { existsSync } from 'node:fs'
import { type ReportedFailure, wordFor } from '../../replay/run-store/report-failure.ts'
import { plainText } from '../../base/text/plain-text.ts'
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
import { riskLines } from '../../campaign/campaign-risks.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines } from '../../campaign/summary/allowed-lines.ts'
import { noteLines, sideEffectLines } from '../../campaign/summary/campaign-summary.ts'
import { fileReporter, type Reporter, type ReporterDefinition } from './reporter.ts'
import { printFailure } from '../print-failure.ts'
import { withShortCommand } from '../replay-command.ts'
import { totalsOf } from '../../campaign/summary/totals-line.ts'

/** Prints the story of each failure when it is found. */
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

/** If the early line of a failure has had its token, the command names the report that keeps it. */
function withoutPrintedToken(failure: ReportedFailure, { printedTokens }: CliOutput): ReportedFailure {
  const { token, report, command, text, verboseText } = failure
  if (token === null || !printedTokens.has(token)) return failure
  const above = 'as in the line `found` above'
  const short = report === null ? above : withShortCommand(command, failure)
  const lines = report === null ? short : `${short}\n  token   ${above}`
  return {
    ...failure,
    command: short,
    text: text.replace(command, () => lines),
    ...(verboseText !== undefined && { verboseText: verboseText.replace(command, () => lines) }),
  }
}

function prettyPrinter(output: CliOutput): Reporter<CampaignOutcome> {
  const printed = new Map<string, ReportedFailure>()
  const print = (failure: ReportedFailure): void => {
    if (printed.size === 0) output.line()
    printed.set(failure.seed, failure)
    printFailure(withoutPrintedToken(failure, output), output)
    output.line()
  }
  return {
    onFailure: print,
    onEnd: ({ failures, clusterBugs }) => {
      const all = [...clusterBugs, ...failures]
      // Failures of an earlier process or of another shard were not printed yet, and their folders may be elsewhere.
      for (const one of all.filter(({ seed }) => !printed.has(seed)))
        print(one.report !== null && existsSync(one.report) ? one : { ...one, report: null })
      for (const failure of all) {
        const { anomaly, workload, seed, command, report } = failure
        // The story was printed before the write failed, so its run id names nothing.
        if (report === null && printed.get(seed)!.report !== null)
          output.line(`${anomaly} has no report; to replay it: ${command}`)
        if (output.verbose)
          for (const line of [`found ${anomaly} in ${workload}, seed ${seed}`, ...seedLines(failure)]) output.line(line)
        const alike = othersOf(failure)
        if (alike !== undefined) output.line(`${anomaly}: ${alike}`)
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
        output.line(lineOf(withoutPrintedToken(failure, output)))
      },
      onEnd: outcome => {
        for (const failure of allFound(outcome)) {
          const others = othersOf(failure)
          // Failures of an earlier process or of another shard were not printed yet.
          if (!printed.has(failure.seed)) output.line(lineOf(withoutPrintedToken(failure, output)))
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
            onEnd: outcome => {
              output.line()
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
    ...riskLines(outcome),
    ...lossLines(outcome.totals),
    ...warningLines(outcome),
    totalsOf(outcome),
    ...clusterBugLines(outcome),
    ...allProblems(outcome),
    ...failures,
  ]
  return `${plainText(lines.join('\n'))}\n`
}
