/** Tests what a person at a terminal sees of a failure, and what pipes and CI get instead. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { wrapped, wrappedLine } from '../../src/cli/wrap.ts'
import { LONG } from '../long.ts'
import { emptyFolder, MAIN, type Outcome, paste, removeFolders, trial } from './run-cli.ts'
import { QUICK, speakerConfig } from './speaker.ts'

afterAll(removeFolders)

const TOKEN = /t5\w{100}/

describe('a failure', LONG, () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'trial.config.ts'), speakerConfig("'wrong'"))
  writeFileSync(join(cwd, 'terminal.cjs'), 'Object.assign(process.stdout, { isTTY: true, columns: 60 })')
  const atTerminal = (ci: string, ...args: readonly string[]): Promise<Outcome> =>
    paste(cwd, `CI=${ci} '${process.execPath}' -r ./terminal.cjs '${MAIN}' ${args.join(' ')}`)

  it('is told before the summary, with a run id that replays it and leads to its token', async () => {
    const { code, stdout } = await atTerminal('', 'run', ...QUICK, '--no-shrink', '--out', 'kept')
    const id = readFileSync(join(cwd, 'kept/latest'), 'utf8').trim()
    const command = (label: string): string => new RegExp(`^ {2}${label} +(.*)`, 'm').exec(stdout)![1]!
    expect(code).toBe(1)
    expect(stdout).not.toMatch(TOKEN)
    expect(stdout).toMatch(/^FAIL wrong-word[^]*^1 trial: /m)
    expect(command('repro')).toContain(` replay ${id} --out kept`)
    expect(await paste(cwd, command('repro'))).toMatchObject({ code: 1, stdout: expect.stringMatching(TOKEN) })
    expect((await paste(cwd, command('token'))).stdout).toMatch(TOKEN)
    expect(await trial(cwd, 'replay', id)).toMatchObject({ code: 64, stderr: expect.stringContaining('no stored run') })
  })

  it('keeps its token in CI, and where no run is stored', async () => {
    expect((await atTerminal('true', 'replay', 'kept/latest', '--out', 'kept')).stdout).toMatch(TOKEN)
    expect((await atTerminal('', 'replay', 'kept/latest', '--no-report')).stdout).toMatch(TOKEN)
  })
})

it('wraps at spaces, and keeps long words whole', () => {
  expect(wrapped('  1. one two three four', 13, 5)).toEqual(['  1. one two', '     three', '     four'])
  expect(wrapped('  1. unbreakable word', 10, 5)).toEqual(['  1. unbreakable', '     word'])
})

it.each([
  ['  not checked  one two three', ['  not checked  one two', '               three']],
  ['\u001b[2m  fix  \u001b[22mone two three four', ['\u001b[2m  fix  \u001b[22mone two three', '       four']],
  ['hint: please add `a: [1, 2]`.', ['hint: please add', '  `a: [1, 2]`.']],
  ['  replay  npx trial replay t5 --out x', ['  replay  npx trial replay t5 --out x']],
  ['\u001b[2m  replay  \u001b[22mtrial replay t5 -x 1', ['\u001b[2m  replay  \u001b[22mtrial replay t5 -x 1']],
  ['to go on: node a/main.js run --resume', ['to go on:', '  node a/main.js run --resume']],
  ['the trial has found a failure', ['the trial has found a', '  failure']],
])('wraps %j below its label, and keeps code and commands whole', (line, expected) => {
  expect(wrappedLine(line, 22)).toEqual(expected)
})

it('lists only the common options of `run` outside of a group', async () => {
  const { stdout } = await trial(emptyFolder(), 'run', '--help')
  const rest = /^Options:\n([^]*?)\n\n/m.exec(stdout)![1]!
  expect(rest.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm)).toEqual([
    '--quiet',
    '--verbose',
    '--color',
    '--progress',
    '--help',
  ])
})
