/** Tests `trial check --model FILE`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { did, jsonl } from '../histories.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

const STACK = `
import { type Json, type Model, sameValue } from 'kafka-trial'

export const stack: Model<readonly Json[]> = {
  name: 'stack',
  describes: 'last in, first out',
  functions: ['push', 'pop'],
  init: [],
  step(state, { f, value }, output) {
    if (f === 'push') return [true, [...state, value]]
    return [output === undefined || sameValue(output, state.at(-1) ?? null), state.slice(0, -1)]
  },
}
`
/** The elements are pairs, which a built-in model would take for keys and values. */
const popping = (element: unknown): string =>
  jsonl(
    ...did(0, 'push', ['a', 1], ['a', 1]),
    ...did(0, 'push', ['b', 2], ['b', 2]),
    ...did(0, 'pop', ['a', null], element),
  )

function check(module: string, history: string, ...flags: string[]) {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'stack.ts'), module)
  writeFileSync(join(cwd, 'history.jsonl'), history)
  return trial(cwd, 'check', 'history.jsonl', '--model', 'stack.ts', ...flags)
}

describe('trial check with the module of a model', () => {
  it('gives both verdicts', LONG, async () => {
    const valid = await check(STACK, popping(['b', 2]))
    expect([valid.code, valid.stdout]).toEqual([0, expect.stringContaining('valid: 3 operations, model stack.ts\n')])
    const invalid = await check(STACK, popping(['a', 1]))
    expect([invalid.code, invalid.stdout]).toEqual([1, expect.stringContaining('the state is [["a",1],["b",2]]')])
    expect(invalid.stdout).toContain('If its first element is a key, use --independent.')
    expect(invalid.stdout).not.toContain('concurrent')
    expect(valid.stdout).not.toContain('note:')
  })

  it('prints only JSON to standard output, and all that the model logs to standard error', LONG, async () => {
    const logging = STACK.replace("if (f === 'push')", "console.log('step', f)\n    $&")
    const { stdout, stderr } = await check(logging, popping(['b', 2]), '--reporter', 'json')
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'valid' })
    expect(stderr).toContain('step push\nstep push\nstep pop\n')
  })

  it('checks keys separately on request', LONG, async () => {
    expect((await check(STACK, popping(['a', 1]), '--independent')).code).toBe(0)
  })

  it('notes a misspelt hint, and what helps a search that gave up', LONG, async () => {
    const misspelt = `${STACK}export default { ...stack, change: () => true }`
    const { code, stdout } = await check(misspelt, popping(['b', 2]), '--budget', '1')
    expect(code).toBe(2)
    expect(stdout).toContain('does not call `change` of the model. Did you mean `changes`?')
    expect(stdout).toContain('--budget and --time limit the search. It may be shorter if the model has `changes`, ')
  })

  it.each([
    [`${STACK}export default { ...stack, init: () => [] }`, 'as `init`, which must be the initial state'],
    [`${STACK}export default { ...stack, step: async () => [true, []] }`, 'must be a function that is not async'],
    ['export const size = 1', "model file 'stack.ts' exports no object with a `step`"],
    [`${STACK}export const other = { ...stack }`, 'exports the models '],
    [`${STACK}export default { ...stack, init: undefined }`, 'as `init`, which must be the initial state'],
    ['export default {', "model file 'stack.ts' failed to load"],
    [
      `${STACK}export default { ...stack, step: (state: any) => state.a.b }`,
      "the model 'stack' in 'stack.ts' threw: Cannot read",
    ],
    [
      `${STACK}export default { ...stack, step: () => process.exit(0) }`,
      "the model 'stack' in 'stack.ts' called process.exit(0) (stack.ts:",
    ],
    [`${STACK}process.exit(0)`, "model file 'stack.ts' failed to load: process.exit(0)"],
    [`${STACK}export default { ...stack, leaves: () => [] }`, '`leaves` of the model stack is wrong'],
  ])('refuses a wrong module, %#', LONG, async (module, message) => {
    expect(await check(module, popping(['b', 2]))).toMatchObject({ code: 64, stderr: expect.stringContaining(message) })
  })

  it('refuses a missing file, and --initial', LONG, async () => {
    const missing = await trial(emptyFolder(), 'check', '-', '--model', './none.ts')
    expect(missing).toMatchObject({ code: 64, stderr: expect.stringContaining("'./none.ts' does not exist") })
    const initial = await check(STACK, popping(null), '--initial', '1')
    expect(initial).toMatchObject({ code: 64, stderr: expect.stringContaining("set `init` in 'stack.ts'") })
  })
})
