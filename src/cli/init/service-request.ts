/** What `trial init` is asked for, when the project has a service, and how it tells its progress. */
import { masked } from '../../base/secrets/secrets.ts'
import type { Run } from '../../init/draft.ts'
import type { GivenInput } from '../../init/given/given-input.ts'
import type { Learning } from '../../init/learn.ts'
import type { ConfigPlace } from '../../init/try-draft.ts'
import type { CliOutput } from '../output.ts'
import { keepDraft } from '../../init/load-draft.ts'
import type { Switches } from '../../config/switches.ts'
import type { MetadataMode } from '../../config/cluster.ts'

export interface ServiceRequest {
  readonly file: string
  /** Of `--service`. */
  readonly wanted: string | undefined
  /** The values of `--record` and `--request`. */
  readonly records: readonly string[]
  readonly requests: readonly string[]
  /** The values of `--program`. */
  readonly programs: readonly string[]
  /** The values of `--env-file`, `--env` and `--setup`. */
  readonly envFiles: readonly string[]
  readonly env: readonly string[]
  readonly setup: readonly string[]
  /** What follows `--`. */
  readonly command: readonly string[]
  readonly isTried: boolean
  readonly switches: Switches
  readonly metadata?: MetadataMode | undefined
  /** The project has this package, as one for Node should. */
  readonly isInstalled: boolean
  /** The commands that run and examine the config. */
  readonly run: string
  readonly doctor: string
  write(text: string, options: { readonly needsPackage: boolean; readonly isFinished: boolean }): void
  /** Is told the topics for which only a sample can help. */
  lacksRecords(topics: readonly string[]): void
}

export interface PlacedRequest extends ServiceRequest {
  readonly place: ConfigPlace
  readonly given: GivenInput
  /** The programs of the project beside the one with this main file. */
  otherPrograms(main: string): readonly string[]
}

export function tellTry(output: CliOutput, text: string): void {
  if (output.verbose) output.note(text)
  else output.progress(text, true)
}

/** @returns for the name of a program, what the learner needs. Tries are counted over all programs. */
export function learningFor(request: PlacedRequest, run: Run, output: CliOutput): (name: string) => Learning {
  let count = 0
  return name => ({
    run,
    given: request.given,
    tries: because => tellTry(output, `${name}, try ${++count}: ${masked(because)}`),
    fails(why) {
      if (output.verbose) output.note(`  ${masked(why)}`)
    },
    keeps: draft => keepDraft(draft, request.place),
  })
}
