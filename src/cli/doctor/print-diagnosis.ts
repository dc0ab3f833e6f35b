/** Prints a diagnosis, for `trial doctor`, `trial init` and a `trial run` whose baseline fails. */
import { join } from 'node:path'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { plainText } from '../../base/text/plain-text.ts'
import type { Diagnosis } from '../../init/doctor/diagnose.ts'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { writeWhole } from '../../base/files/write-file.ts'
import type { CliOutput } from '../output.ts'
import { messageOf } from '../../base/text/log-message.ts'
import { shortened } from '../../base/text/shortened.ts'
import { shortList } from '../../base/text/short-list.ts'

const LABEL_WIDTH = 10
const MAX_NAMES = 8
const MAX_ERRORS = 2
const LONGEST_PROGRESS = 200
const ANSWERS = { valid: 'works without faults', invalid: 'fails without faults', unknown: 'does not work yet' }

function printFact(label: string, text: string | undefined, output: CliOutput): void {
  if (text) output.line(`  ${label.padEnd(LABEL_WIDTH)} ${text}`)
}

export function printStages({ service, verdict, reason, stages }: Diagnosis, output: CliOutput): void {
  const answer = output.style(verdict === 'valid' ? 'green' : 'yellow', `${service} ${ANSWERS[verdict]}`)
  output.line(reason === undefined ? answer : `${answer}: ${reason}`)
  for (const state of ['passed', 'skipped', 'failed'] as const)
    printFact(state, stages.flatMap(one => (one.state === state ? one.stage : [])).join(', '), output)
  if (verdict !== 'valid' && stages.length > 0 && stages.every(({ state }) => state === 'passed'))
    printFact('failed', 'the check of its results', output)
}

/** What may hide a part of the service's work. */
export function printRemarks(diagnosis: Diagnosis, output: CliOutput): void {
  const { unset, defaulted, readWhileEmpty, neverWritten, errorsOfEveryRecord, verdict } = diagnosis
  const names = (all: readonly string[], what = ''): string =>
    all.length === 0 ? '' : shortList(all, output.verbose ? Infinity : MAX_NAMES) + what
  printFact('unset', names(unset.filter(name => !defaulted.includes(name))), output)
  // Any of them may be the cause, so the list is not shortened.
  printFact('defaults', defaulted.length === 0 ? '' : `used for ${defaulted.join(', ')}`, output)
  const tables = [names(readWhileEmpty, ' read while empty'), names(neverWritten, ' never written')]
  printFact('tables', tables.filter(Boolean).join('; '), output)
  // The error of a failure has them too.
  for (const text of verdict === 'unknown' ? [] : errorsOfEveryRecord.slice(0, MAX_ERRORS))
    printFact('logged', `for every record: ${text}`, output)
}

/** @param hasFlags `trial init` can still replace the config, so its flags are offered beside the lines */
export function printError(diagnosis: Diagnosis, log: string | undefined, output: CliOutput, hasFlags = false): void {
  const { error, advice, verdict } = diagnosis
  if (verdict === 'unknown') for (const line of error) output.row(`  | ${line}`)
  printFact('log', log, output)
  for (const { text, line, into, flag } of advice) {
    output.line(text)
    const comments = [...(into ? [`in your \`${into}\``] : []), ...(hasFlags && flag ? [`or: ${flag}`] : [])]
    if (line !== undefined) output.row(`  ${line}${comments.length === 0 ? '' : `  // ${comments.join(', ')}`}`)
  }
}

export function printProposals({ proposals }: Diagnosis, output: CliOutput): void {
  for (const { into, line, saw, hides } of proposals?.lines ?? []) {
    output.line(hides === undefined ? `to add: ${saw}:` : `to decide: ${saw}. This line would hide ${hides}:`)
    output.row(`  ${line}  // in ${into}`)
  }
  if (proposals?.verdict !== undefined) output.line(`With these lines, it ${ANSWERS[proposals.verdict]}.`)
}

/** @returns its path, or undefined if there is nothing to write or it cannot be written */
export function writeLog(name: string, text: string, out: string, output: CliOutput): string | undefined {
  const file = join(out, `${name}.log`)
  if (text === '') return undefined
  try {
    prepareOut(out)
    writeWhole(file, text)
    return file
  } catch (error) {
    return void output.warn(`warning: no log was written: ${(error as Error).message}`)
  }
}

/** Shows the latest line of a service on the progress line until `stop` is called. `--verbose` prints each line. */
export function followOutput(name: string, output: CliOutput) {
  let latest: string | undefined
  let phase = ''
  const began = Date.now()
  const text = (): string =>
    `${name}, ${Math.round((Date.now() - began) / 1_000)} s${phase} | ` +
    `${shortened(plainText(messageOf(masked(latest!))), LONGEST_PROGRESS)}`
  const timer = setInterval(() => latest === undefined || output.progress(text), 500).unref()
  return {
    onOutput(line: string): void {
      if (output.verbose) output.note(`  | ${masked(line)}`)
      else if (/^\S/.test(line)) latest = line
    },
    /** Names the step of the harness, so that an old error does not seem to be what it waits for. */
    note(sentence: string): void {
      const [step = ''] = sentence.split('\n')
      if (output.verbose) output.note(`${name}: ${maskedSentences(step)}`)
      else phase = `, ${maskedSentences(step)}`
    },
    stop: (): void => clearInterval(timer),
  }
}
