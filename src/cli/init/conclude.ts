/** The end of `trial init` for both runtimes: whether the config works, what it lacks, and the next command. */
import { ExitCode } from '../../base/exit-code.ts'
import { configText } from '../../init/config-text.ts'
import type { Draft } from '../../init/draft.ts'
import type { Learned } from '../../init/learn.ts'
import { offersOf } from '../../init/offers.ts'
import { masked } from '../../secrets/secrets.ts'
import { shortList } from '../../trial/users/sink-coverage.ts'
import type { CliOutput } from '../output.ts'
import { flagLines, topicsWithoutRecords } from './ask-samples.ts'
import { removeDraft } from './draft-file.ts'
import type { PlacedRequest } from './service-request.ts'
import { factLine, tell, tellFacts, tellLacks } from './tell-service.ts'

/** Earlier tries have usually failed for reasons that a later one has corrected. */
const SHOWN_TRIES = 2

export const UNTRIED = 'did not try it, and assumes:'

export interface Conclusion {
  readonly isReady: boolean
  /** How the last try went. */
  readonly answer: string
  /** The main file of the program. */
  readonly main: string
  /** The caller has masked the secrets in these facts. */
  readonly facts: readonly string[]
  readonly evidence: readonly string[]
  readonly warnings?: readonly string[] | undefined
}

export function writeDraft(draft: Draft, isFinished: boolean, { place, write }: PlacedRequest): void {
  write(configText(draft, place.root, place.here), { needsPackage: draft.command === undefined, isFinished })
}

export function conclude(
  learned: Learned,
  conclusion: Conclusion,
  request: PlacedRequest,
  output: CliOutput,
): ExitCode {
  const { isReady, answer, main, facts, evidence, warnings = [] } = conclusion
  const { file, run, failedTries } = request
  const { draft } = learned
  const offers = offersOf(draft).map(({ field }) => field)
  const last = isReady
    ? factLine('options', offers.length === 0 ? [] : [`${offers.join(', ')}: see the comments in the config`])
    : failedTries.slice(-SHOWN_TRIES).flatMap(text => factLine('failed', [text]))
  tell(output, [answer])
  tellFacts(output, [...facts, ...othersOf(main, request, output), ...last], output.verbose || !isReady)
  // Indented lines quote the service or the config, and are not wrapped.
  for (const line of evidence) output[line.startsWith(' ') ? 'row' : 'line'](masked(line))
  for (const sentence of warnings) output.warn(`warning: ${sentence}`)
  tellLacks(output, learned.lacks)
  if (!isReady) tell(output, flagLines(learned, request.given))
  const again = `${run} --faults none${draft.command === undefined ? ' --seeds 1' : ''}`
  output.line(isReady ? `next: ${run}` : `correct ${file}, and try it with: ${again}`)
  if (!isReady) request.lacksRecords(topicsWithoutRecords(learned))
  return isReady ? ExitCode.Valid : ExitCode.Unknown
}

function othersOf(main: string, request: PlacedRequest, output: CliOutput): readonly string[] {
  const others = request.otherPrograms(main)
  const how = 'choose one with --service NAME, or test all as one system with --request or --record'
  return others.length === 0
    ? []
    : factLine('not run', [`${output.verbose ? others.join(', ') : shortList(others)}: ${how}`])
}

/** For what no config can make up for. */
export function refuse(name: string, main: string, why: string, request: PlacedRequest, output: CliOutput): ExitCode {
  removeDraft(request.file)
  tell(output, [`${name} (${main}) cannot be tested yet: ${why}`, `${request.file} was not written`])
  tellFacts(output, othersOf(main, request, output), true)
  return ExitCode.Unknown
}
