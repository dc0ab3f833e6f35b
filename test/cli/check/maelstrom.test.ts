/** Tests Maelstrom's Kafka histories: polls without a result, its folders, and partitions that are named by text. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { emptyFolder, removeFolders, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

type Step = readonly [process: number, f: string, invoked: string, completed: string]

const send = (offset: number): Step => [0, 'send', `[[:send "9" ${offset}]]`, `[[:send "9" [${offset} ${offset}]]]`]
const poll = (result: string): Step => [1, 'poll', '[[:poll]]', `[[:poll${result}]]`]
const ASSIGN: Step = [1, 'assign', '[9]', '[9]']

function lines(steps: readonly Step[], line: (process: number, type: string, f: string, value: string) => string) {
  return steps.map(([p, f, invoked, completed]) => `${line(p, 'invoke', f, invoked)}\n${line(p, 'ok', f, completed)}\n`)
}
const edn = (...steps: Step[]): string =>
  lines(steps, (process, type, f, value) => `{:type :${type}, :process ${process}, :f :${f}, :value ${value}}`).join('')
const txt = (...steps: Step[]): string =>
  lines(steps, (process, type, f, value) => `${process}\t:${type}\t:${f}\t${value}`).join('')

function folderWith(files: Readonly<Record<string, string>>): string {
  const cwd = emptyFolder()
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  return cwd
}

describe("Maelstrom's histories", () => {
  it('a poll without a result is no empty poll, and a folder is read from history.txt', LONG, async () => {
    const cwd = folderWith({
      'history.edn': edn(send(0), ASSIGN, poll('')),
      'history.txt': txt(send(0), ASSIGN, poll(' {"9" [[0 0]]}')),
      'empty.edn': edn(send(0), ASSIGN, poll(' {}')),
      'between.edn': edn(send(0), send(1), send(2), poll(' {"9" [[0 0]]}'), poll(''), poll(' {"9" [[2 2]]}')),
    })
    const outcomes = await trials(
      ['history.edn', 'between.edn', 'empty.edn', '.'].map(path => ({
        cwd,
        args: ['check', path, '--drained', '--reporter', 'json'],
      })),
    )
    const unknown = { verdict: 'unknown', results: [{ findings: [], reason: expect.stringContaining('history.txt') }] }
    expect(outcomes.map(({ stdout }) => JSON.parse(stdout))).toMatchObject([
      unknown,
      unknown,
      { verdict: 'invalid', results: [{ bad: { unseen: 1 } }] },
      { verdict: 'valid', notes: [expect.stringContaining('history.txt')] },
    ])
  })

  it('convert keeps keys that are text, and keys that are numbers', LONG, async () => {
    const result = '{8 [], "9" [[0 0]]}'
    const cwd = folderWith({ 'a.edn': edn(send(0), poll(` ${result}`), poll(' {"7" []}')) })
    await trials(
      [
        ['a.edn', 'direct.edn'],
        ['a.edn', 'a.jsonl'],
        ['a.jsonl', 'back.edn'],
      ].map(files => ({ cwd, args: ['convert', ...files] })),
    )
    const [direct, json, back] = ['direct.edn', 'a.jsonl', 'back.edn'].map(name =>
      readFileSync(join(cwd, name), 'utf8'),
    )
    expect(direct).toContain(result)
    expect(direct).toContain('{"7" []}')
    expect(json).toContain('{"8":[],"9":[[0,0]]}')
    expect(back).toContain(result)
  })
})
