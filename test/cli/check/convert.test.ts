/** Tests `trial convert` from the command line: between JSON lines and EDN, and over the file that it reads. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { CYCLE, did, jsonl } from '../histories.ts'
import { emptyFolder, filesIn, removeFolders, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

describe('trial convert', () => {
  it('writes what it read, in the other format', LONG, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'cycle.edn'), CYCLE)
    const [there, back, again] = await trials(
      [
        ['convert', 'cycle.edn', 'a.jsonl'],
        ['convert', 'a.jsonl', 'b.edn'],
        ['convert', 'b.edn', 'c.txt', '--output-format', 'jsonl'],
      ].map(args => ({ cwd, args })),
    )
    expect([there!.code, back!.code, again!.code]).toEqual([0, 0, 0])
    expect(readFileSync(join(cwd, 'c.txt'), 'utf8')).toBe(readFileSync(join(cwd, 'a.jsonl'), 'utf8'))
    expect(readFileSync(join(cwd, 'b.edn'), 'utf8').split('\n')[0]).toBe(
      '{:index 0, :time 0, :process 0, :type :invoke, :f :txn, :value [[:append :x 1] [:append :y 1]]}',
    )
    writeFileSync(join(cwd, 'bad.jsonl'), 'nonsense\n')
    const [bad] = await trials([{ cwd, args: ['convert', 'bad.jsonl', 'out.edn'] }])
    expect(bad).toMatchObject({ code: 64, stderr: expect.stringContaining('line 1: not JSON') })
    expect(filesIn(cwd)).not.toContain('out.edn')
  })

  it('writes over the history that it reads, and leaves it when that breaks off', async () => {
    const cwd = emptyFolder()
    const lines = Array.from({ length: 5_000 }, (_, value) => did(0, 'write', value, value)).flat()
    const whole = jsonl(...lines)
    const broken = `${jsonl(...lines)}nonsense\n`
    writeFileSync(join(cwd, 'a.jsonl'), whole)
    writeFileSync(join(cwd, 'b.jsonl'), broken)
    const outcomes = await trials(
      ['a.jsonl', 'b.jsonl'].map(name => ({ cwd, args: ['convert', name, name, '--output-format', 'edn'] })),
    )
    expect(outcomes.map(({ code }) => code)).toEqual([0, 64])
    expect(readFileSync(join(cwd, 'a.jsonl'), 'utf8').match(/:type :ok/g)).toHaveLength(5_000)
    expect([readFileSync(join(cwd, 'b.jsonl'), 'utf8') === broken, filesIn(cwd)]).toEqual([
      true,
      ['a.jsonl', 'b.jsonl'],
    ])
  })
})
