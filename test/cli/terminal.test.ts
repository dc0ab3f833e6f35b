/** Tests how sentences and help are laid out for a terminal. */
import { afterAll, expect, it } from 'vitest'
import { wrapped, wrappedLine } from '../../src/base/text/wrap.ts'
import { emptyFolder, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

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
  ['> 1. runs `SELECT a, b FROM bills`.', ['> 1. runs `SELECT a, b', '     FROM bills`.']],
  ['the trial has found a failure', ['the trial has found a', '  failure']],
])('wraps %j below its label, and keeps code and commands whole', (line, expected) => {
  expect(wrappedLine(line, 22)).toEqual(expected)
})

it('prints a stored report with its details', async () => {
  const run = `${import.meta.dirname}/../released/ccbae3c2/project/runs/copier`
  expect((await trial(emptyFolder(), 'report', run)).stdout).toMatch(/^ {2}docs /m)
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
