/**
 * All reporters of a campaign: for terminals, for programs, and for other viewers. Several may run at once; each writes
 * to a file or to standard output. To add a reporter, define it in a file of this folder and add it to the list below.
 */
import type { CliOutput } from '../output.ts'
import { amongNames } from '../value-option.ts'
import { AGENT } from './agent-reporter.ts'
import { GITHUB, JUNIT, MARKDOWN } from './ci-reporters.ts'
import { HTML } from './html-reporter.ts'
import { JSON_LINES, JSON_OBJECT } from './json-reporters.ts'
import type { Reporter, ReporterDefinition } from './reporter.ts'
import { reporterSpec } from './reporter-spec.ts'
import { DOT, LINE, PRETTY } from './terminal-reporters.ts'

const REPORTERS: readonly ReporterDefinition[] = [
  PRETTY,
  LINE,
  DOT,
  JSON_OBJECT,
  JSON_LINES,
  JUNIT,
  GITHUB,
  MARKDOWN,
  AGENT,
  HTML,
]
export const REPORTER_NAMES: readonly string[] = REPORTERS.map(({ name }) => name)

/** True for a word that follows `--reporter` as its value: `NAME=PATH`, or a list with the name of a reporter. */
export const isReporter = (word: string): boolean => word.includes('=') || amongNames(REPORTER_NAMES)(word)

/** Reporters of lists such as `pretty,junit=results.xml`. @throws TrialError('usage') */
export function createReporters(lists: readonly string[], output: CliOutput): Reporter[] {
  return lists.flatMap(list => list.split(',')).map(spec => createReporter(spec, output))
}

function createReporter(spec: string, output: CliOutput): Reporter {
  const { name, path } = reporterSpec(spec, REPORTER_NAMES)
  return REPORTERS.find(reporter => reporter.name === name)!.create({ output, path })
}
