/** Tests what the help lists, in which order, and that it fits a screen. In a pipe it is wrapped at 80 columns. */
// @module-tag long
import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ExitCode } from '../../src/base/exit-code.ts'
import { withCommonFlags } from '../../src/cli/command-context.ts'
import { COMMANDS } from '../../src/cli/commands/index.ts'
import { LONG } from '../long.ts'
import { emptyFolder, type Outcome, removeFolders, trials } from './run-cli.ts'

const SCREEN = { lines: 40, columns: 80 }
const NAMES = COMMANDS.map(({ usage }) => usage.split(' ')[0]!)
/** The commands whose `-h` is shorter than their `--help`, with the options that it lists. */
const SHORT = {
  run: '--seeds --time --until-failure --seed --watch --faults --feed --writes --reporter --jobs --config',
  serve: '--port --topic --set --brokers --faults --fault-rate --seed --strict',
  replay: '--until --step --inspect-brk --fix --exact --write --workload --out --config',
  check: '--checkers --model --consistency-model --acks --isolation --time --reporter',
}
const SHORTENED = Object.keys(SHORT)
const MIXED = {
  'run produce-consume --seeds 5 -h': 'run -h',
  'run -qh': 'run -h',
  'run -h -- java --help': 'run -h',
  'run -h --help': 'run --help',
  'run --help -- java -h': 'run --help',
}
const LINES = [
  '--help',
  '-h',
  'help',
  'run --sim-tim 1s',
  ...NAMES.flatMap(name => [`${name} -h`, `${name} --help`]),
  ...SHORTENED.map(name => `help ${name}`),
  ...Object.keys(MIXED),
]

const cwd = emptyFolder()
const outcomes = new Map<string, Outcome>()
const runLines = (lines: readonly string[]): Promise<readonly Outcome[]> =>
  trials(lines.map(line => ({ cwd, args: line.split(' ') })))

beforeAll(async () => {
  for (const [index, outcome] of (await runLines(LINES)).entries()) outcomes.set(LINES[index]!, outcome)
})
afterAll(removeFolders)

/** The help as it reads in a project that has the package, since the path of this clone may have any length. */
function help(line: string): string {
  const { code, stdout, stderr } = outcomes.get(line)!
  expect({ code, stderr }, line).toEqual({ code: 0, stderr: '' })
  return stdout.replaceAll(/node '?\S+main\.js'?/g, 'npx trial')
}

const optionsIn = (text: string): string[] => text.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? []
const examplesIn = (text: string): string[] => text.match(/(?<=^ {2}npx trial ).*/gm) ?? []

/** The commands below each heading. */
function groupsIn(text: string): string[][] {
  return text
    .split('\n\n')
    .map((block): string[] => block.match(/(?<=^ {2})[a-z]+/gm) ?? [])
    .filter(names => names.length > 0)
}

function expectToFit(text: string): void {
  const lines = text.trimEnd().split('\n')
  expect(lines.length).toBeLessThanOrEqual(SCREEN.lines)
  expect(lines.filter(line => line.length > SCREEN.columns)).toEqual([])
}

async function definedOptions(name: string): Promise<string[]> {
  const { usage, load } = COMMANDS[NAMES.indexOf(name)]!
  const command = withCommonFlags(new Command().command(usage))
  ;(await load())(command)
  return command.options.flatMap(({ long, hidden }) => (hidden ? [] : [long!]))
}

describe('trial --help', () => {
  it('groups all commands by task, the common ones first', () => {
    const groups = groupsIn(help('--help'))
    expect(groups).toEqual([
      ['init', 'run', 'report'],
      ['doctor', 'replay', 'why', 'trace', 'shrink', 'diff', 'confirm', 'explain', 'list', 'help'],
      ['serve', 'client', 'check', 'guarantees', 'snapshot', 'worker', 'merge', 'corpus', 'convert', 'selftest'],
    ])
    expect(groups.flat().toSorted()).toEqual([...NAMES, 'help'].toSorted())
  })

  it.each(['--help', '-h', 'help'])('fits a screen as `trial %s`', line => expectToFit(help(line)))

  it('ends with every exit code', () => {
    const last = help('--help').trimEnd().split('\n\n').at(-1)!
    expect(last.match(/\d+/g)!.map(Number)).toEqual(Object.values(ExitCode))
  })

  it('does not pass its layout on to a command with commands of its own', () => {
    expect(groupsIn(help('corpus --help'))).toEqual([['add', 'run', 'prune', 'help']])
    expect(help('corpus --help')).toContain('<token|file|run>')
  })
})

describe.each(Object.entries(SHORT))('trial %s', (name, common) => {
  it('lists the common options with -h, on one screen', () => {
    expect(optionsIn(help(`${name} -h`))).toEqual(common.split(' '))
    expectToFit(help(`${name} -h`))
  })

  it('ends -h with two or three examples and the command for all options', () => {
    const text = help(`${name} -h`)
    expect(examplesIn(text).length).toBeOneOf([2, 3])
    expect(text.trimEnd().split('\n').at(-1)).toContain(`npx trial ${name} --help`)
  })

  it('lists every option with --help, with `help` and in the manual', async () => {
    const defined = await definedOptions(name)
    expect(optionsIn(help(`${name} --help`)).toSorted()).toEqual([...defined, '--help'].toSorted())
    expect(help(`help ${name}`)).toBe(help(`${name} --help`))
    const sections = readFileSync(new URL('../../docs/reference/cli.md', import.meta.url), 'utf8').split(/^## /m)
    const manual = [sections[1], sections.find(section => section.startsWith(`trial ${name}\n`))].join('')
    expect(manual.match(/(?<=^\| `(?:-\w, )?)--[\w-]+/gm)).toEqual(expect.arrayContaining(defined))
  })
})

describe('-h', () => {
  it('is the whole help of the other commands', () => {
    const shortened = NAMES.filter(name => help(`${name} -h`) !== help(`${name} --help`))
    expect(shortened.toSorted()).toEqual(SHORTENED.toSorted())
  })

  it.each(Object.entries(MIXED))('`trial %s` prints the same as `trial %s`', (line, plain) => {
    expect(optionsIn(help(line)).includes('--sim-time')).toBe(plain === 'run --help')
    expect(help(line)).toBe(help(plain))
  })

  it('leaves the other options among the suggestions for a misspelt one', () => {
    const { code, stderr } = outcomes.get('run --sim-tim 1s')!
    expect(code).toBe(ExitCode.Usage)
    expect(stderr).toContain('--sim-time')
  })

  it('has examples with options that exist', LONG, async () => {
    const examples = SHORTENED.flatMap(name => examplesIn(help(`${name} -h`)))
    // The first unknown option is reported, and nothing runs.
    const refused = await runLines(examples.map(line => line.replace(/ -- |$/, ' --last-flag$&')))
    expect(refused.map(({ stderr }) => /'(--[\w-]+)'/.exec(stderr)?.[1])).toEqual(examples.map(() => '--last-flag'))
  })
})
