/** The interface of reporters. `O` is the outcome of the commands that have the reporter. */
import type { Outcome } from '../../base/outcome.ts'
import type { TrialListener } from '../../campaign/campaign-record.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import type { CliOutput } from '../output.ts'

export interface ReporterDefinition<O = Outcome> {
  /** As in `--reporter NAME` or `--reporter NAME=PATH`. */
  readonly name: string
  /** True for a format that programs parse, so that no other text may stand beside it. */
  readonly isData?: boolean
  readonly create: (destination: ReporterDestination) => Reporter<O>
}

export interface ReporterDestination {
  readonly output: CliOutput
  /** The file to write; undefined: standard output. */
  readonly path: string | undefined
  /** True if the command has read this file, so a write that fails must leave it as it was. */
  readonly isInput?: boolean
}

export interface Reporter<O> extends TrialListener {
  readonly onEnd?: (outcome: O) => void
}

type TextOf<O> = (outcome: O, path: string | undefined) => string

/** Defines a reporter that writes one text at the end. `textOf` must escape control characters itself. */
export function textReporter<O>(name: string, textOf: TextOf<O>, { isData = true } = {}): ReporterDefinition<O> {
  return {
    name,
    isData,
    create({ output, path }) {
      if (path !== undefined) return fileReporter(output, path, textOf)
      const print = (text: string): void => (isData ? output.data(text.replace(/\n$/, '')) : output.escaped(text))
      return { onEnd: outcome => print(textOf(outcome, path)) }
    },
  }
}

export function fileReporter<O>(output: CliOutput, path: string, textOf: TextOf<O>): Reporter<O> {
  return { onEnd: outcome => void output.attempt(() => writeWhole(path, textOf(outcome, path))) }
}
