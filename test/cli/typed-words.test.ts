/** Tests how the words of a command line are assigned: options with several values, and pasted tokens. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { afterAll, describe, expect, it } from 'vitest'
import { arrangeWords } from '../../src/cli/arrange-words.ts'
import { withCommonFlags } from '../../src/cli/command-context.ts'
import { COMMANDS } from '../../src/cli/commands/index.ts'
import { pastedNames } from '../../src/replay/pasted-names.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** The arguments and options that the action of a command would get. */
async function parsed(words: readonly string[]): Promise<{ args: string[]; options: Record<string, unknown> }> {
  const program = new Command('trial')
  for (const { usage, isGroup = false, load } of COMMANDS) {
    const command = program.command(usage)
    if (command.name() !== words[0]) continue
    if (!isGroup) withCommonFlags(command)
    ;(await load())(command)
  }
  let called = program.commands.find(command => command.name() === words[0])!
  called = called.commands.find(command => command.name() === words[1]) ?? called
  let args: string[] = []
  called.exitOverride().action(() => {
    args = called.args
  })
  await program.parseAsync(arrangeWords(program, words), { from: 'user' })
  return { args, options: called.opts() }
}

describe('options with several values', () => {
  it.each(COMMANDS)('are variadic if their flags have an ellipsis: $usage', async ({ usage, isGroup, load }) => {
    const command = new Command('trial').command(usage)
    if (isGroup !== true) withCommonFlags(command)
    ;(await load())(command)
    const options = [command, ...command.commands].flatMap(one => one.options)
    expect(options.filter(one => one.flags.includes('...') && !one.variadic).map(one => one.flags)).toEqual([])
  })

  const lines: readonly (readonly [line: string, args: readonly string[], options: object])[] = [
    ['run --defect KIP-101 produce-consume', ['produce-consume'], { defect: ['KIP-101'] }],
    [
      'run --defect KIP-101 KIP-279 produce-consume bank',
      ['produce-consume', 'bank'],
      { defect: ['KIP-101', 'KIP-279'] },
    ],
    ['run --defect KIP-101 --defect KIP-279', [], { defect: ['KIP-101', 'KIP-279'] }],
    ['run --defect KIP-101,KIP-279 mine', ['mine'], { defect: ['KIP-101,KIP-279'] }],
    ['run bank --fix KAFKA-14359 offsets --seeds 3', ['bank', 'offsets'], { fix: ['KAFKA-14359'], seeds: '3' }],
    ['run --reporter junit=x.xml produce-consume', ['produce-consume'], { reporter: ['junit=x.xml'] }],
    ['run --reporter line=f dot=g mine', ['mine'], { reporter: ['line=f', 'dot=g'] }],
    ['run --add-reporter json=x mine', ['mine'], { addReporter: ['json=x'], reporter: ['pretty'] }],
    ['run --checkers kafka-log invariants mine', ['mine'], { checkers: ['kafka-log', 'invariants'] }],
    ['run --verify-determinism mine', ['mine'], { verifyDeterminism: true }],
    ['run --verify-determinism 5 mine', ['mine'], { verifyDeterminism: '5' }],
    ['run --reporter json -- --mine', ['--mine'], { reporter: ['json'] }],
    ['replay --fix KAFKA-14359 x.trial.json', ['x.trial.json'], { fix: ['KAFKA-14359'] }],
    ['check --checkers bank list-append h.edn', ['h.edn'], { checkers: ['bank', 'list-append'] }],
    ['check --accounts a b h.edn --total 5', ['h.edn'], { accounts: ['a', 'b'], total: '5' }],
    ['check --accounts a b --total 5 h.edn', ['h.edn'], { accounts: ['a', 'b'] }],
    ['check --log-start a-0=3 a-1=4 h.edn', ['h.edn'], { logStart: ['a-0=3', 'a-1=4'] }],
    ['check --version-orders linearizable h.edn', ['h.edn'], { versionOrders: ['linearizable'] }],
    ['corpus add --note x t3-ABC-DEF', ['t3-ABC-DEF'], { note: 'x' }],
  ]
  it.each(lines)('trial %s', async (line, args, options) => {
    expect(await parsed(line.split(' '))).toMatchObject({ args, options })
  })
})

describe('a pasted run', () => {
  const DASHED = 't3-9Q4ZT7M2C0XRK3-5FG'
  const LONG = `t5${'0123456789abcdefghijABCDEFGHIJ'.repeat(9)}`
  const half = LONG.length / 2
  const pasted: readonly (readonly [string, readonly string[]])[] = [
    ['as it is', ['TOKEN']],
    ['in quotes', ['"TOKEN"']],
    ['in typographic quotes', ['“TOKEN”']],
    ['with spaces around it', [' TOKEN\n']],
    ['after the program', ['trial replay TOKEN']],
    ['after a prompt', ['$ npx trial replay TOKEN --config x/trial.config.ts']],
    ['after a prompt, without quotes', ['$', 'npx', 'trial', 'replay', 'TOKEN']],
    ['after the path of the program', ["node ../kafka/dist/src/cli/main.js replay 'TOKEN'"]],
    ['after other options', ['trial replay --no-report --fix=KAFKA-14359 TOKEN']],
    ['at the end of a line of output', ['FAIL lost-write Record 2 is lost. npx trial replay TOKEN.']],
  ]
  it.each(pasted)('%s', (_, words) => {
    for (const token of [DASHED, LONG])
      expect(
        pastedNames(
          words.map(word => word.replace('TOKEN', token)),
          1,
        ).names,
      ).toEqual([token])
  })

  it('may be broken into lines', () => {
    for (const token of [DASHED, LONG]) {
      const at = token === LONG ? half : 12
      const start = token.slice(0, at)
      const end = token.slice(at)
      expect(pastedNames([`${start}\n  ${end}`], 1).names).toEqual([token])
      expect(pastedNames([start, end], 1).names).toEqual([token])
      expect(pastedNames([`trial replay ${start}\\\n${end} --config x`], 1)).toEqual({ names: [token], config: 'x' })
    }
  })

  it.each([1, 2, 20, 25])('may be broken after its first %i letters', at => {
    expect(pastedNames([`trial replay ${LONG.slice(0, at)}\n  ${LONG.slice(at)}`], 1).names).toEqual([LONG])
  })

  it('keeps two runs apart', () => {
    expect(pastedNames([DASHED, LONG], 2).names).toEqual([DASHED, LONG])
    expect(pastedNames([LONG, LONG], 2).names).toEqual([LONG, LONG])
    expect(pastedNames([`trial replay ${DASHED}`, `trial replay ${DASHED}`], 2).names).toEqual([DASHED, DASHED])
    expect(pastedNames(['x.trial.json', DASHED], 2).names).toEqual(['x.trial.json', DASHED])
  })

  it('leaves other names and paths as they are', () => {
    const path = join(folder, `my ${DASHED} run.trial.json`)
    writeFileSync(path, '')
    for (const words of [[path], ['lost-write'], ['my runs/x.trial.json'], ['duplicate', 'twice'], ['latest'], []])
      expect(pastedNames(words, 1)).toEqual({ names: words })
    expect(pastedNames(['trial replay reports/runs/seed-x'], 1).names).toEqual(['reports/runs/seed-x'])
  })

  it('gives the config file of its line, unless the command line has one', async () => {
    const program = (words: readonly string[]): Promise<unknown> =>
      parsed(['replay', ...words]).then(({ options }) => options['config'])
    expect(await program([`trial replay ${DASHED} --config a.ts`])).toBe('a.ts')
    expect(await program([`trial replay ${DASHED} --config a.ts`, '--config', 'b.ts'])).toBe('b.ts')
  })
})
