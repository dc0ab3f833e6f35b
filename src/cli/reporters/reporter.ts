/** The interface of the reporters of a campaign. `index.ts` lists all reporters. */
import { writeWhole } from '../../run-store/write-file.ts'
import type { CliOutput } from '../output.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import type { TrialListener } from '../../campaign/campaign-record.ts'

export interface ReporterDefinition {
  /** As in `--reporter NAME` or `--reporter NAME=PATH`. */
  readonly name: string
  readonly create: (destination: ReporterDestination) => Reporter
}

export interface ReporterDestination {
  readonly output: CliOutput
  /** The file to write; undefined: standard output. */
  readonly path: string | undefined
}

export interface Reporter extends TrialListener {
  /** True for a reporter that writes a file at the end, after everything is printed. */
  readonly isFile?: boolean
  /** True for a reporter that prints a format for programs: standard output must then contain no other text. */
  readonly isData?: boolean
  onEnd?(outcome: CampaignOutcome): void
  /** Called after the summary is printed, for output that must be last on the screen. */
  afterSummary?(outcome: CampaignOutcome): void
}

type TextOf = (outcome: CampaignOutcome, path: string | undefined) => string

/**
 * Defines a reporter that writes one text at the end of the campaign. `textOf` must escape control characters itself,
 * because the text is printed as it is. `isData`: no other text may appear on standard output.
 */
export function textReporter(name: string, textOf: TextOf, isData = true): ReporterDefinition {
  return {
    name,
    create: ({ output, path }) =>
      path === undefined
        ? { isData, onEnd: outcome => output.data(textOf(outcome, path).replace(/\n$/, '')) }
        : fileReporter(output, path, textOf),
  }
}

export function fileReporter(output: CliOutput, path: string, textOf: TextOf): Reporter {
  return { isFile: true, onEnd: outcome => void output.attempt(() => writeWhole(path, textOf(outcome, path))) }
}
