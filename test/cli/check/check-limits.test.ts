/** Tests `trial check` at its limits: time, the budget of steps, an interrupt, and a million processes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { did, jsonl, type Line } from '../histories.ts'
import { emptyFolder, removeFolders, trial, trialAfter, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

// 64 compare-and-set operations with unknown outcomes, and more reads than they can explain.
const open = Array.from({ length: 64 }, (_, at): Line => [at + 1, 'invoke', 'cas', [at % 8, (at + 1 + (at % 7)) % 8]])
const reads = Array.from({ length: 120 }, (_, at) => did(0, 'read', null, (at * 3) % 8)).flat()

describe('trial check', () => {
  it('ends in time with what is known', LONG, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'hard.jsonl'), jsonl(...did(0, 'write', 0, 0), ...open, ...reads))
    // No operation writes 99, so the read is impossible, whichever of the 64 operations took effect.
    writeFileSync(
      join(cwd, 'never.jsonl'),
      jsonl(...did(0, 'write', 0, 0), ...open, ...reads.slice(0, 80), ...did(0, 'read', null, 99)),
    )
    const never = await trial(cwd, 'check', 'never.jsonl', '--model', 'cas-register', '--reporter', 'json')
    expect(JSON.parse(never.stdout)).toMatchObject({
      verdict: 'invalid',
      results: [{ findings: [{ evidence: { first: false, prefix: null, impossible: { output: 99 } } }] }],
    })
    const { code, stdout } = await trial(cwd, 'check', 'hard.jsonl', '--model', 'cas-register', '--time', '2s')
    expect(code).toBe(2)
    expect(stdout).toMatch(/^unknown: \d+ operations[\s\S]*the time was up/)
    const [a, b] = await trials(
      [1, 2].map(() => ({
        cwd,
        args: ['check', 'hard.jsonl', '--model', 'cas-register', '--budget', '2000', '--reporter', 'json'],
      })),
    )
    expect(a).toEqual(b)
    expect(a!.code).toBe(2)
  })

  it('writes what is known when it is interrupted', LONG, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'hard.jsonl'), jsonl(...did(0, 'write', 0, 0), ...open, ...reads))
    const interruptsChecker = `process.on('worker', worker => worker.on('message', ({ doing }) => {
      if (doing?.startsWith('linearizable')) process.kill(process.pid, 'SIGINT')
    }))`
    const flags = ['--model', 'cas-register', '--budget', '9000000000', '--reporter', 'json']
    const { code, stdout } = await trialAfter(interruptsChecker, cwd, 'check', 'hard.jsonl', ...flags)
    expect(code).toBe(130)
    // How far the checker has come depends on when the signal arrives.
    const interrupted = { why: 'interrupt', doing: expect.stringMatching(/\b185 operations|\d+ steps/) }
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'unknown', operations: 185, interrupted })
  })

  it('takes a million processes, in little memory', LONG, async () => {
    const cwd = emptyFolder()
    const lines: string[] = []
    for (let process = 0; process < 1_000_000; process++)
      lines.push(`{"process":${process},"type":"invoke","f":"write","value":${process}}\n`)
    lines.push(
      '{"process":7,"type":"ok","f":"write","value":7}\n',
      '{"process":1000000,"type":"invoke","f":"read","value":null}\n',
      '{"process":1000000,"type":"ok","f":"read","value":999999}\n',
    )
    writeFileSync(join(cwd, 'many.jsonl'), `[${lines.join('')}]`)
    const { code, stdout } = await trial(cwd, 'check', 'many.jsonl', '--model', 'register', '--reporter', 'json')
    expect({ code, told: JSON.parse(stdout) }).toMatchObject({
      code: 0,
      told: { verdict: 'valid', operations: 1_000_001 },
    })
  })
})
