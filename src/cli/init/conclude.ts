/** The end of `trial init` for both runtimes: whether the config works, what it lacks, and the next command. */
import { ExitCode } from '../../base/exit-code.ts'
import { configText } from '../../init/config-text.ts'
import type { Draft } from '../../init/draft.ts'
import type { Learned } from '../../init/learn.ts'
import { undecidedIn } from '../../init/proposed-lines.ts'
import { readText } from '../../service/hosting/project-files.ts'
import { offersOf } from '../../init/offers.ts'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import type { CliOutput } from '../output.ts'
import { topicsWithoutRecords } from './ask-samples.ts'
import { isUneditedDraft, removeDraft } from '../../init/draft-file.ts'
import { withInput } from '../../init/load-draft.ts'
import type { PlacedRequest } from './service-request.ts'
import { tell, tellFacts, tellLacks } from './tell-service.ts'
import { factLine } from '../../init/fact-lines.ts'
import { diagnose, logOf } from '../../init/doctor/diagnose.ts'
import { asExamination, type Examination } from '../../init/doctor/examine.ts'
import { DEFAULT_OUT } from '../../replay/run-store/write-artifacts.ts'
import { printError, printRemarks, printStages, writeLog } from '../doctor/print-diagnosis.ts'
import { shortList } from '../../base/text/short-list.ts'
import { isLeftOut } from '../../init/left-out.ts'

export const UNTRIED = 'did not try it, and assumes:'
export const PASSES_IF_ACCEPTED = 'it passes with the lines that are proposed below'
export const LOSES = 'works, but loses some of its input'

export interface Conclusion {
  readonly isReady: boolean
  /** How the last try went, if no diagnosis says it. */
  readonly answer: string
  /** Of the whole trial that a simulated service gets at the end. */
  readonly reason?: Examination['reason']
  /** The main file of the program. */
  readonly main: string
  /** The caller has masked the secrets in these facts. */
  readonly facts: readonly string[]
  readonly evidence?: readonly string[]
  readonly warnings?: readonly string[] | undefined
}

/** A draft that is not finished can be replaced by a later `trial init` with further flags. */
export function writeDraft({ draft, failedSamples, assumes }: Learned, isReady: boolean, request: PlacedRequest): void {
  const isFinished = isReady && failedSamples.length === 0 && !assumes.some(isLeftOut) && !hasUndecided(draft, request)
  request.write(textOf(draft, request), { needsPackage: draft.command === undefined, isFinished })
}

const textOf = (draft: Draft, { place }: PlacedRequest): string =>
  configText(withInput(draft), place.root, place.here, place.metadata)

export const hasUndecided = (draft: Draft, request: PlacedRequest): boolean =>
  undecidedIn(textOf(draft, request)).length > 0

/** Lists the proposed lines of a config file that are still comments. @returns whether there are any */
export function tellUndecided(file: string, output: CliOutput): boolean {
  const undecided = undecidedIn(readText(file) ?? '')
  for (const { line, code, saw, hides } of undecided) {
    output.line(maskedSentences(`to decide in ${file}:${line}: ${saw}. This line would hide ${hides}:`))
    output.row(`  // ${code.replace(/'.*?'/g, masked)},`)
  }
  return undecided.length > 0
}

export const howToDecide = (run: string): string =>
  'next: remove the `// ` before each such line that is intended, and delete the others. Then run: ' + run

export function conclude(
  learned: Learned,
  conclusion: Conclusion,
  request: PlacedRequest,
  output: CliOutput,
): ExitCode {
  const { answer, reason, main, facts, evidence = [], warnings = [] } = conclusion
  const { file, run, doctor } = request
  const { draft, observed, failedSamples } = learned
  const isReady = conclusion.isReady && failedSamples.length === 0
  const examined = observed && { ...asExamination(observed), ...(reason !== undefined && { reason }) }
  const diagnosis = examined && diagnose(draft.name, { ...examined, verdict: conclusion.isReady ? 'valid' : 'unknown' })
  const offers = isReady ? offersOf(draft).map(({ field }) => field) : []
  const options = factLine(
    'options',
    offers.length === 0 ? [] : [`${offers.join(', ')}: see the comments in the config`],
  )
  if (diagnosis?.verdict === 'unknown') printStages(diagnosis, output)
  else tell(output, [answer])
  tellFacts(output, [...facts, ...othersOf(main, request, output), ...options], output.verbose)
  if (diagnosis !== undefined) printRemarks(diagnosis, output)
  // Indented lines quote the config, and are not wrapped.
  for (const line of evidence) output[line.startsWith(' ') ? 'row' : 'line'](masked(line))
  for (const sentence of warnings) output.warn(`warning: ${sentence}`)
  const log = observed && !conclusion.isReady ? writeLog(draft.name, logOf(observed), DEFAULT_OUT, output) : undefined
  if (diagnosis !== undefined) printError(diagnosis, log, output, isUneditedDraft(file))
  tellLacks(output, learned.lacks)
  const hasOthers = observed !== undefined && learned.hasSideEffects
  for (const sample of hasOthers ? failedSamples : [])
    output.line(`The sample ${sample} had no side effect, although other input had. Check its topic or route.`)
  if (tellUndecided(file, output) && isReady) {
    output.line(howToDecide(run))
    return ExitCode.Unknown
  }
  if (isReady && learned.assumes.some(isLeftOut)) {
    output.line(`next: add the input that is left out to ${file}. To test only the rest, run: ${run}`)
    return ExitCode.Unknown
  }
  const flag = diagnosis?.advice.some(one => one.flag) ? ', or add the flag to this `trial init` command' : ''
  output.line(isReady ? `next: ${run}` : `next: edit ${file} and run \`${doctor}\`${isUneditedDraft(file) ? flag : ''}`)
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
