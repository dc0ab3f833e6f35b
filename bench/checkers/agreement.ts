/**
 * `npm run bench:agreement`: gives our checkers the histories in checkouts of other checkers, and compares the verdicts
 * with those that the tests of these projects expect.
 *
 *   https://github.com/anishathalye/porcupine   by Anish Athalye
 *   https://github.com/jepsen-io/knossos        by Kyle Kingsbury
 *   https://github.com/jepsen-io/elle           by Kyle Kingsbury
 *   https://github.com/ligurio/elle-cli         by Sergey Bronnikov
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import type { Verdict } from '../../checkers/contract.ts'
import { checkLinearizability } from '../../checkers/linearizability/check-linearizability.ts'
import { checkHistory } from '../../checkers/recorded/check-history.ts'
import type { CheckHistoryOptions } from '../../checkers/recorded/check-options.ts'
import { ExitCode } from '../../src/base/exit-code.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { withHistoryFile } from '../../src/history/history-file.ts'
import type { Operation } from '../../src/history/operation.ts'
import { printTable } from '../figures.ts'
import { optionsOf } from './history-kinds.ts'
import { porcupineHistories } from './porcupine-histories.ts'

interface Sample {
  readonly name: string
  readonly expect: Verdict
  readonly check: () => { readonly verdict: Verdict; readonly reason?: string }
}

function sampleOf(
  [folder, file]: readonly [string, string],
  isValid: boolean,
  options: CheckHistoryOptions,
  translate = (operation: Operation): Operation => operation,
): Sample {
  // The other checkers use the order of the lines, and ignore the times.
  const read = () => withHistoryFile(join(folder, file), { times: 'any' }, reader => [...reader])
  return {
    name: `${file} ${JSON.stringify(options)}`,
    expect: isValid ? 'valid' : 'invalid',
    check: () => checkHistory(read().map(translate), { ...options, anyTimes: true }),
  }
}

const ofPorcupine = (folder: string): Sample[] =>
  porcupineHistories(folder).map(one => ({
    ...one,
    check: () => checkLinearizability(one.history(), optionsOf(one.kind)),
  }))

/** Knossos's tests begin with these values. */
const KNOSSOS_INITIAL: Readonly<Record<string, CheckHistoryOptions['initial']>> = {
  'cas-register': 0,
  'multi-register': { x: 0, y: 0 },
}

/** Knossos accepts a read of `nil` in every state, whereas our registers take it for a read of the empty register. */
const withoutNilRead = (one: Operation): Operation =>
  one.type === 'ok' && one.f === 'read' && one.value === null ? { ...one, type: 'fail' } : one

/** A history lies in `data/MODEL/good` or in `data/MODEL/bad`. */
const ofKnossos = (folder: string): Sample[] =>
  readdirSync(join(folder, 'data'), { recursive: true, encoding: 'utf8' })
    .filter(file => file.endsWith('.edn'))
    .map(file => {
      const [model, kind] = file.split(/[\\/]/) as [string, string]
      const options = { model, initial: KNOSSOS_INITIAL[model] }
      return sampleOf([folder, join('data', file)], kind === 'good', options, withoutNilRead)
    })

/** Elle's other tests build their histories in Clojure, or expect no verdict. */
const ELLE_VERDICTS = [
  ['huge-scc.edn', 'strict-serializable', false],
  ['huge-scc.edn', 'strong-snapshot-isolation', false],
  ['si-without-g-single.edn', 'snapshot-isolation', true],
  ['si-without-g-single.edn', 'repeatable-read', false],
] as const

const ofElle = (folder: string): Sample[] =>
  ELLE_VERDICTS.map(([file, consistencyModel, isValid]) =>
    sampleOf([folder, join('histories', file)], isValid, { checkers: ['list-append'], consistencyModel }),
  )

/** Its tests are lines of a script, with the expected exit code. Its copies of Knossos's histories are left out. */
function ofElleCli(folder: string): Sample[] {
  const tests = readFileSync(join(folder, 'test.sh'), 'utf8').matchAll(
    /^run_test (\d) "--model (\S+).* (histories\/(?!knossos)[^ "]+)(?: --consistency-models ([^ "]+))?/gm,
  )
  const samples = [...tests].map(([, code, checker, file, consistencyModel]) =>
    sampleOf([folder, file!], code === '0', { checkers: [checker!], consistencyModel }),
  )
  // Some tests differ only in the options of a plot.
  return [...new Map(samples.map(one => [one.name, one])).values()]
}

const PROJECTS = { porcupine: ofPorcupine, knossos: ofKnossos, elle: ofElle, elleCli: ofElleCli }
const OUTCOMES = ['agreed on valid', 'agreed on invalid', 'disagreed', 'unknown', 'refused'] as const

/** Prints each check that does not agree. A history is refused if it is unreadable, or if we lack its checker. */
function outcomeOf({ name, expect, check }: Sample): (typeof OUTCOMES)[number] {
  try {
    const { verdict, reason = '' } = check()
    if (verdict === expect) return verdict === 'valid' ? 'agreed on valid' : 'agreed on invalid'
    console.log(`${name}: ${verdict} instead of ${expect}. ${reason}`)
    return verdict === 'unknown' ? 'unknown' : 'disagreed'
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    console.log(`${name}: refused instead of ${expect}. ${error.message}`)
    return 'refused'
  }
}

const command = new Command('bench:agreement')
  .description('compare our verdicts with those that other checkers expect for their own histories')
  .option('--porcupine <DIR>', 'a checkout of Porcupine')
  .option('--knossos <DIR>', 'a checkout of Knossos')
  .option('--elle <DIR>', 'a checkout of Elle')
  .option('--elle-cli <DIR>', 'a checkout of elle-cli')
  .parse()
const folders = Object.entries(command.opts()) as [keyof typeof PROJECTS, string][]

const refuse = (problem: string): never =>
  command.error(`error: ${problem}\nhint: clone a project, and name its folder, as in --knossos ../knossos`, {
    exitCode: ExitCode.Usage,
  })

function samplesIn(project: keyof typeof PROJECTS, folder: string): Sample[] {
  try {
    return PROJECTS[project](folder)
  } catch (error) {
    return refuse(`'${folder}' is no checkout of that project: ${(error as Error).message}`)
  }
}

if (folders.length === 0) refuse('no checkout was given')
const results = folders.map(([project, folder]) => ({ folder, outcomes: samplesIn(project, folder).map(outcomeOf) }))
printTable([
  ['checkout', 'checks', ...OUTCOMES],
  ...results.map(({ folder, outcomes }) => [
    folder,
    String(outcomes.length),
    ...OUTCOMES.map(outcome => String(outcomes.filter(one => one === outcome).length)),
  ]),
])
