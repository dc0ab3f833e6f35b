/** The command that runs one test again, with one trial in place of its campaign. */
import type { TestCase } from '../../reports/report-model.ts'
import { quote } from './shell-command.ts'

/** The variable that names that trial: by its seed, its token or its run folder. */
export const REPLAY_VARIABLE = 'TRIAL_REPLAY'

/** The variable in which `trial replay` and `trial shrink` pass a `TestRequest` to the test, as JSON. */
export const REQUEST_VARIABLE = 'KAFKA_TRIAL_REQUEST'

export interface TestRequest {
  /** The test writes the exit code to this file. A runner also succeeds if it finds no test of that name. */
  readonly resultFile: string
  readonly isExact?: boolean
  /** Set if the test is to shrink the trial. */
  readonly shrinkBudget?: number
}

/** The flags without which Node may not load a test, each as one word. None of them takes code as its value. */
const LOADING_FLAG =
  /^--(?:(?:import|require|loader|experimental-loader|conditions|env-file)=[\w@.][^:]*|experimental-(?:strip-types|transform-types|vm-modules))$/

export const isLoadingFlag = (word: string): boolean => LOADING_FLAG.test(word)

/** The arguments of Vitest, Jest or Node. */
export function runnerArguments({ runner, file, pattern, config, nodeFlags = [], args = [] }: TestCase): string[] {
  if (runner === 'node')
    return [...nodeFlags, ...(pattern === undefined ? [] : [`--test-name-pattern=${pattern}`]), file, ...args]
  const options = [
    ...(config === undefined ? [] : ['--config', config]),
    ...(pattern === undefined ? [] : ['-t', pattern]),
  ]
  if (runner === 'vitest') return ['run', file, ...options]
  // Jest reads a path as a regular expression.
  return [...(/^[\w./-]+$/.test(file) ? [] : ['--runTestsByPath']), file, ...options]
}

/** Jest passes on no flag to Node. */
export const runnerVariables = ({ runner, nodeFlags = [] }: TestCase): Record<string, string> =>
  runner === 'jest' && nodeFlags.length > 0 ? { NODE_OPTIONS: nodeFlags.join(' ') } : {}

/**
 * Writes a pattern without the characters that cmd or PowerShell would act on. Quotes cannot protect them, since the
 * whole command is in quotes already.
 */
const withoutShellSyntax = (pattern: string): string =>
  pattern.replace(/\\(\W)|[^\w\\.+$-]/g, (all, escaped: string = all) =>
    escaped === ' ' ? '\\s' : `\\u${escaped.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

/** @param name a seed, a token or a path */
export function testCommand(test: TestCase, name: string, platform = process.platform): string {
  const program = test.runner === 'node' ? ['node'] : ['npx', test.runner]
  const variables = Object.entries({ [REPLAY_VARIABLE]: name, ...runnerVariables(test) })
  if (platform !== 'win32') {
    const assignments = variables.map(([variable, value]) => `${variable}=${quote(value)}`)
    return [...assignments, ...program, ...runnerArguments(test).map(quote)].join(' ')
  }
  const pattern = test.pattern === undefined ? undefined : withoutShellSyntax(test.pattern)
  const words = runnerArguments(pattern === undefined ? test : { ...test, pattern })
  const command = [...program, ...words.map(word => (pattern && word.endsWith(pattern) ? word : quote(word)))].join(' ')
  // In a shell of its own, so that the variable does not outlast the command.
  return `cmd /c "${variables.map(([variable, value]) => `set ${variable}=${value}&& `).join('')}${command}"`
}
