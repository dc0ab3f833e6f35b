/** Describes what each option does in one form of a command, and compares that with what the command line does. */
import { inspect } from 'node:util'
import { shellWords } from '../../../src/formats/shell-words.ts'
import { trials } from '../run-cli.ts'
import { type Conditions, INTERRUPTED, observeProcess } from './own-process.ts'
import { newProject, observe } from './project.ts'

/** Any difference between the two observations. Only for commands whose output is the same in every run. */
export const DIFFERS = 'differs'

/**
 * A command line, and options with their effects. The line runs without the options and with all of them, and each
 * pattern must match exactly one of the two observations.
 */
export type Comparison = readonly [line: string, effects: Readonly<Record<string, RegExp | typeof DIFFERS>>]

export type ProcessComparison = readonly [...Comparison, conditions?: Conditions]

export interface Form {
  readonly command: string
  /** The kind of subject or run, if the command has several. */
  readonly of?: string
  readonly acts: readonly Comparison[]
  /** A cheap command line for `warns` and `refuses`. Default: the first of `acts`. */
  readonly line?: string
  /** Options with their values, as on a command line. */
  readonly warns?: string
  /** Options that warn on other lines. */
  readonly alsoWarns?: readonly (readonly [line: string, options: string])[]
  readonly refuses?: string
  /** As `acts`, for lines that take seconds or need a process of their own. */
  readonly inProcesses?: readonly ProcessComparison[]
}

/** One comparison for each option. */
export const each = (line: string, options: string): Comparison[] =>
  split(options).map(option => [line, { [option]: DIFFERS }])

const split = (options = ''): string[] => options.split(/\s+(?=--)/).filter(option => option !== '')
const flagOf = (option: string): string => option.split(' ')[0]!
const withOptions = (line: string, options: readonly string[]): string =>
  line.replace(/ -- |$/, end => ` ${options.join(' ')}${end}`)

export const nameOf = ({ command, of }: Form): string => (of === undefined ? command : `${command}, ${of}`)

export function flagsOf({ acts, warns, refuses, alsoWarns = [], inProcesses = [] }: Form): string[] {
  const others = [warns, refuses, ...alsoWarns.map(([, options]) => options)].flatMap(split)
  return [
    ...new Set([...[...acts, ...inProcesses].flatMap(([, effects]) => Object.keys(effects)), ...others].map(flagOf)),
  ]
}

interface Expectation {
  readonly text: string
  /** Without the option and with it, and any further lines. */
  readonly lines: readonly string[]
  readonly holds: (...observations: string[]) => boolean
}

/** An error about a bad value, or about an unknown option, is no refusal. */
const isAbout = (option: string, observation: string): boolean =>
  new RegExp(`^error: (?:a |--)(?:${flagOf(option).slice(2)}|backend kafka) (?!takes)`, 'm').test(observation)

function expectationsOf({
  acts,
  line = acts[0]![0],
  warns,
  alsoWarns = [],
  refuses,
}: Omit<Form, 'command'>): Expectation[] {
  const warning = (option: string): string => `warning: ${flagOf(option)} has no effect`
  const exitOf = (observation: string): number => Number(/^exit (\d+)/.exec(observation)?.[1])
  return [
    ...acts.flatMap(([base, effects]) =>
      Object.entries(effects).map(([option, effect]): Expectation => ({
        text: `${option} acts`,
        // The blank makes the line run again, which shows that a difference is due to the option.
        lines: [base, withOptions(base, Object.keys(effects)), effect === DIFFERS ? `${base} ` : base],
        holds: (before, after, again) =>
          (exitOf(after) < 64 || (effect !== DIFFERS && [exitOf(before), INTERRUPTED].includes(exitOf(after)))) &&
          !after.includes(warning(option)) &&
          (effect === DIFFERS ? before === again && before !== after : effect.test(before) !== effect.test(after)),
      })),
    ),
    ...split(warns).map((option, _, all): Expectation => ({
      text: `${option} warns`,
      lines: [line, withOptions(line, all)],
      holds: (before, after) =>
        exitOf(after) === exitOf(before) && after.includes(warning(option)) && !before.includes(warning(option)),
    })),
    ...alsoWarns.flatMap(([other, options]) => expectationsOf({ acts: [], line: other, warns: options })),
    ...split(refuses).map((option): Expectation => ({
      text: `${option} is refused`,
      lines: [line, withOptions(line, [option])],
      holds: (before, after) => exitOf(before) < 64 && exitOf(after) === 64 && isAbout(option, after),
    })),
  ]
}

/** Runs each distinct line once, in a folder of its own. @returns the expectations that do not hold */
export async function unmetExpectations(forms: readonly Form[]): Promise<string[]> {
  const expectations = forms.flatMap(expectationsOf)
  const lines = [...new Set(expectations.flatMap(one => one.lines))]
  // A line with `--print-config` writes nothing, so all of them can share a folder, whose config file is loaded once.
  const shared = newProject()
  const calls = lines.map(line => ({
    cwd: line.includes('--print-config') ? shared : newProject(),
    args: shellWords(line),
  }))
  const outcomes = await trials(calls)
  const seen = new Map(lines.map((line, at) => [line, observe(calls[at]!.cwd, outcomes[at]!)]))
  return unmetAmong(expectations, seen)
}

/** Several comparisons may have the same line without options. */
const observations = new Map<string, Promise<string>>()

export async function unmetInProcesses([base, effects, conditions = {}]: ProcessComparison): Promise<string[]> {
  const expectations = expectationsOf({ acts: [[base, effects]] })
  const seen = expectations
    .flatMap(one => one.lines)
    .map(async line => {
      const key = line + inspect(conditions)
      if (!observations.has(key)) observations.set(key, observeProcess(line, conditions))
      return [line, await observations.get(key)!] as const
    })
  return unmetAmong(expectations, new Map(await Promise.all(seen)))
}

function unmetAmong(expectations: readonly Expectation[], seen: ReadonlyMap<string, string>): string[] {
  return expectations
    .filter(one => !one.holds(...one.lines.map(line => seen.get(line)!)))
    .map(({ text, lines }) =>
      [text, ...lines.slice(0, 2).map(line => `trial ${line}\n${seen.get(line)!.slice(0, 2_000)}`)].join('\n'),
    )
}
