/** `trial replay` and `trial shrink` for a workload that only a test defines: they start that test. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join, resolve, sep } from 'node:path'
import type { Command } from 'commander'
import * as z from 'zod/mini'
import { fits, text } from '../../base/schema.ts'
import type { TestCase } from '../../../reports/report-model.ts'
import { ExitCode, strongest } from '../../base/exit-code.ts'
import { isPortableSeed } from '../../base/names/token-form.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { findStoredReport } from '../../replay/run-store/find-folder.ts'
import { tokenIn } from '../../stored/run-folders/stored-runs.ts'
import { findShortId } from '../../stored/run-folders/short-ids.ts'
import {
  isLoadingFlag,
  REPLAY_VARIABLE,
  REQUEST_VARIABLE,
  runnerArguments,
  runnerVariables,
  testCommand,
  type TestRequest,
} from '../../replay/test-command.ts'
import type { CommonFlags } from '../command-context.ts'
import { givenFlags } from '../given-flags.ts'
import { onInterrupt } from '../interrupt.ts'
import { loadWorkloads } from '../load-workloads.ts'
import { foldersOfRuns } from '../named-run.ts'
import type { CliOutput } from '../output.ts'

export interface RunOfTest {
  readonly test: TestCase
  readonly workload: string
  /** The value of `TRIAL_REPLAY`. */
  readonly name: string
}

const testCaseSchema = z.object({
  runner: z.enum(['vitest', 'jest', 'node']),
  file: text,
  pattern: z.optional(text),
  config: z.optional(text),
  nodeFlags: z.optional(z.array(text)),
  args: z.optional(z.array(text)),
})

/** @returns undefined unless the run is stored, and no config file defines its workload. @throws TrialError */
export async function findRunOfTest(
  given: string,
  flags: CommonFlags & { readonly out: string },
): Promise<RunOfTest | undefined> {
  const { workloads, config } = await loadWorkloads(flags)
  const outs = foldersOfRuns(flags.out, config)
  const stored = findStoredReport(given, outs)
  const test = stored?.model.reproduce?.test
  if (stored === undefined || test === undefined || !fits(testCaseSchema, test)) return undefined
  const { workload } = stored.model
  if (workloads.some(({ name }) => name === workload)) return undefined
  const isOwnName = isPortableSeed(given) || existsSync(given)
  const name = isOwnName ? given : (findShortId(given, outs)?.token ?? tokenIn(stored.folder) ?? stored.folder)
  if (!canStart(test, dirname(stored.folder)))
    throw new TrialError(
      'input',
      `the workload '${workload}' is defined by '${test.file}', which this command cannot start from here`,
      `in the folder of its project, run ${testCommand(test, name)}`,
    )
  return { test, workload, name }
}

/** A run folder may come from elsewhere, so it may name only files of this project, and none among the reports. */
function canStart({ file, config, pattern = '', nodeFlags = [], args = [] }: TestCase, out: string): boolean {
  const isBelow = (path: string, folder: string): boolean => resolve(path).startsWith(join(resolve(folder), sep))
  const isOwn = (path: string): boolean => !path.startsWith('-') && isBelow(path, '.') && !isBelow(path, out)
  const loaded = nodeFlags.flatMap(flag => flag.split(/=(.*)/)[1] ?? [])
  const files = [file, config ?? file]
  return (
    args.length === 0 &&
    !pattern.startsWith('-') &&
    nodeFlags.every(flag => isLoadingFlag(flag) && !/\s/.test(flag)) &&
    [...files, ...loaded].every(isOwn) &&
    files.every(existsSync)
  )
}

/** @param used the flags that the command passes on to the test */
export const unusedInTest = (command: Command, used: readonly string[]): UnusedOptions => ({
  flags: givenFlags(command).filter(
    flag => ![...used, '--out', '--config', '--quiet', '--verbose', '--color', '--progress'].includes(flag),
  ),
  why: 'needs a workload from a config file, and a test defines this one',
  hint: 'export the workload from trial.config.ts, and import it in the test',
  isRefused: true,
})

/** Each runner then runs the test in one process, which waits for a debugger. */
const INSPECTING = {
  vitest: (flag: string) => ({ ofNode: [], ofRunner: [flag, '--no-file-parallelism'] }),
  jest: (flag: string) => ({ ofNode: [flag], ofRunner: ['--runInBand'] }),
  node: (flag: string) => ({ ofNode: [flag], ofRunner: [] }),
}

/** The runner prints the result. @throws TrialError */
export async function runInTest(
  { test, workload, name }: RunOfTest,
  { inspectBrk, ...asked }: Omit<TestRequest, 'resultFile'> & { readonly inspectBrk?: string | true | undefined },
  output: CliOutput,
): Promise<ExitCode> {
  const flag = inspectBrk === true ? '--inspect-brk' : `--inspect-brk=${inspectBrk}`
  const { ofNode = [], ofRunner = [] } = inspectBrk === undefined ? {} : INSPECTING[test.runner](flag)
  const words = [...ofNode, ...programOf(test), ...runnerArguments(test), ...ofRunner]
  const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-test-'))
  const request: TestRequest = { ...asked, resultFile: join(folder, 'result') }
  const variables = { [REPLAY_VARIABLE]: name, [REQUEST_VARIABLE]: JSON.stringify(request) }
  output.note(`${test.file} defines the workload ${workload}, so that test runs the trial`)
  const interrupt = onInterrupt(output, 'interrupted: stopping the test')
  try {
    const env = { ...runnerVariables(test), ...process.env, ...variables }
    const child = spawn(process.execPath, words, { env, stdio: 'inherit' })
    interrupt.signal.addEventListener('abort', () => child.kill())
    await once(child, 'exit')
    if (interrupt.code !== undefined) return interrupt.code
    if (existsSync(request.resultFile))
      return strongest(...(readFileSync(request.resultFile, 'utf8').trim().split('\n').map(Number) as ExitCode[]))
    throw new TrialError(
      'input',
      `the test in '${test.file}' has not finished the trial`,
      `if it was renamed or moved, run it yourself with the variable ${REPLAY_VARIABLE}=${name}`,
    )
  } finally {
    interrupt.done()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** The script of the project's own runner; npx would download a missing one. @throws TrialError('input') */
function programOf({ runner }: TestCase): string[] {
  if (runner === 'node') return []
  try {
    const manifest = createRequire(resolve('package.json')).resolve(`${runner}/package.json`)
    const { bin } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: string | Record<string, string> }
    return [join(dirname(manifest), typeof bin === 'string' ? bin : bin[runner]!)]
  } catch {
    throw new TrialError('input', `the test needs ${runner}, which is not installed here`, 'run `npm ci` first')
  }
}
