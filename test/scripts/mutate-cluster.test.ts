/** `npm run mutate:cluster`: which mutants and branches it finds, what its switches do, and how it counts. */
import { transformSync } from 'oxc-transform'
import { describe, expect, it } from 'vitest'
import { type Baseline, emptyBaseline, runBaseline } from '../../scripts/mutate/baseline.ts'
import { instrument } from '../../scripts/mutate/build.ts'
import { coverageOf } from '../../scripts/mutate/coverage.ts'
import { emptyHunt, Hunt } from '../../scripts/mutate/hunt.ts'
import { readSources } from '../../scripts/mutate/scope.ts'
import { mutationOf } from '../../scripts/mutate/survivors.ts'
import * as switches from '../../scripts/mutate/switches.ts'
import { Source } from '../../scripts/mutate/syntax.ts'
import type { RunTrial } from '../../scripts/mutate/trials.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { LONG } from '../long.ts'

const PATH = 'src/kafka/broker/example.ts'
const built = (text: string, seed = 'seed') => instrument([new Source(PATH, text)], seed, Infinity)
const textsOf = (text: string, seed?: string): string[] => built(text, seed).candidates.map(mutant => mutant.text)

/** Calls `f` of the text with all mutants built in, and with the one of this text switched on. */
function call(text: string, on: string | undefined, ...args: unknown[]) {
  const { candidates, branches, code } = built(text)
  const flags = {
    on: Uint8Array.from(candidates, mutant => Number(mutant.text === on)),
    acted: new Uint8Array(candidates.length),
    ran: new Uint8Array(branches.length),
  }
  expect(flags.on.includes(1)).toBe(on !== undefined)
  switches.connect(flags)
  const plain = transformSync(PATH, code.get(PATH)!).code
  const result: unknown = new Function('$m', 'ErrorCode', `${plain}; return f`)(switches, {})(...args)
  const coverage = coverageOf(branches, { trials: [], ran: [...flags.ran] })
  const acted = candidates.filter((_, id) => flags.acted[id] === 1).map(mutant => mutant.text)
  return { result, acted, hasActed: acted.includes(on!), coverage }
}

describe('the draw', () => {
  const TEXT = 'function f(s, a, b) { if (a < b && s.isUp) s.x = 1; s.flush(); s.n++; checkEpoch(a) }'

  it('has every mutant of a guard', () => {
    expect(textsOf(TEXT).sort()).toEqual([
      '<= for <: a < b',
      'always false: a < b && s.isUp',
      'always true: a < b && s.isUp',
      'checkEpoch(a)',
      's.flush()',
      's.n++',
      's.x = 1',
      'without `a < b`: a < b && s.isUp',
      'without `s.isUp`: a < b && s.isUp',
    ])
  })

  it('depends on the seed, and keeps its order when other code changes', () => {
    expect(textsOf(TEXT, 'other')).not.toEqual(textsOf(TEXT))
    expect(textsOf(`function g(s) { s.y = 2 }\n${TEXT}`).filter(text => text !== 's.y = 2')).toEqual(textsOf(TEXT))
  })

  it.each([
    'function f(env, a) { if (a > 1) env.observe({ big: a > 2 ? 1 : 0 }) }',
    'function note(env, a) { if (a > 1) return; env.observe(a) }\nfunction f(env) { note(env, 1) }',
    "function f(env, s) { if (env.defects.has('X')) s.x = 1 }",
    "function f(env, s) { if (s.a > 1 && env.fixes.has('X')) s.x = 1 }",
    "function f(c, s) { return c.metadata === 'zookeeper' ? s.a > 1 : 0 }",
    "function* f(env, a) { invariant(a > 1, 'a'); yield* env.pause('here') }",
    'class A { constructor() { this.x = 1 } }',
  ])('leaves out %s', text => expect(textsOf(text)).toEqual([]))

  it('keeps what stands beside an observation or a defect', () => {
    expect(textsOf('function f(env, a) { if (a) { env.observe(a); return 1 } }')).toHaveLength(2)
    expect(textsOf("function f(env, s) { if (!env.defects.has('X')) s.x = 1 }")).toEqual(['s.x = 1'])
  })

  it('builds all mutants of the cluster into code that parses', LONG, () => {
    const { code, candidates } = instrument(readSources(PACKAGE), 'seed', Infinity)
    expect(candidates.length).toBeGreaterThan(10_000)
    for (const [path, text] of code) expect(transformSync(path, text).errors).toEqual([])
  })
})

describe('a switch', () => {
  const GUARD = "function f(a, b, c) { if (a <= b && c) return 'yes'\n return 'no' }"

  it.each([
    ['always false: a <= b && c', [1, 2, true], 'no', true],
    ['always false: a <= b && c', [3, 2, true], 'no', false],
    ['< for <=: a <= b', [2, 2, true], 'no', true],
    ['< for <=: a <= b', [1, 2, true], 'yes', false],
    ['without `a <= b`: a <= b && c', [3, 2, true], 'yes', true],
    ['without `a <= b`: a <= b && c', [3, 2, false], 'no', false],
  ])('%s, called with %j, returns %s; acted: %s', (on, args, result, hasActed) => {
    expect(call(GUARD, on, ...args)).toMatchObject({ result, hasActed })
  })

  it('changes nothing while it is off, and records that it would have acted', () => {
    const { result, acted } = call(GUARD, undefined, 2, 2, true)
    expect([result, acted.sort()]).toEqual(['yes', ['< for <=: a <= b', 'always false: a <= b && c']])
  })

  it('acts on a write only if the write would change something', () => {
    const text = 'function f(s, set, n) { s.x += n; set.add(n); return [s.x, set.size] }'
    expect(call(text, undefined, { x: 1 }, new Set(), 2).result).toEqual([3, 1])
    expect(call(text, 's.x += n', { x: 1 }, new Set(), 2)).toMatchObject({ result: [1, 1], hasActed: true })
    expect(call(text, 'set.add(n)', { x: 1 }, new Set(), 2)).toMatchObject({ result: [3, 0], hasActed: true })
    expect(call(text, undefined, { x: 1 }, new Set([0]), 0).acted).toEqual([])
  })

  it('acts on a check only if the check throws', () => {
    const text = "function f(checkEpoch) { checkEpoch(); return 'passed' }"
    const refuse = (): never => expect.unreachable('stale')
    expect(() => call(text, undefined, refuse)).toThrow('stale')
    expect(call(text, 'checkEpoch()', refuse)).toMatchObject({ result: 'passed', hasActed: true })
    expect(call(text, 'checkEpoch()', () => {}).hasActed).toBe(false)
  })

  it('cannot make a loop run without end', LONG, () => {
    expect(() => call('function f(s) { while (s.n) s.n-- }', 's.n--', { n: 1 })).toThrow()
    expect(switches.isEndless()).toBe(true)
  })
})

describe('coverage', () => {
  const TEXT = `function f(n, code) {
    if (n === 1) return ErrorCode.A
    // Unreached: no plan has two.
    if (n === 2) {
      n++
      if (code) throw new ApiError()
      return ErrorCode.B
    }
    if (n === 3) return 'no error'
    switch (n) {
      case ErrorCode.C:
      case ErrorCode.D:
        return 0
    }
    try { n++ } catch (error) {
      if (!(error instanceof ApiError)) throw error
    }
    return code !== ErrorCode.NONE ? 1 : 2
  }`
  const linesOf = (lines: readonly string[]): number[] => lines.map(line => Number(/:(\d+)/.exec(line)![1]))

  it('lists the error branches that never ran, and those with a reason apart', () => {
    const { coverage } = call(TEXT, undefined, 1)
    expect(coverage.all).toMatchObject({ errorBranches: 6, errorBranchesRun: 1, withReason: 2, neverRun: 3 })
    expect([coverage.neverRun, coverage.withReason, coverage.wrongReasons].map(linesOf)).toEqual([
      [12, 15, 18],
      [4, 6],
      [],
    ])
  })

  it('names a reason at a branch that ran', () => {
    const { wrongReasons, withReason } = call(TEXT, undefined, 2).coverage
    expect([linesOf(wrongReasons), withReason]).toEqual([[3], []])
  })
})

describe('the bookkeeping', () => {
  interface World {
    readonly acts?: (id: number, index: number, on: readonly number[]) => boolean
    readonly fails?: (active: readonly number[], index: number) => boolean
  }

  /** Four mutants in 40 trials, of which the first `wanted` that act are measured. */
  async function hunted({ acts = () => true, fails = () => false }: World, wanted = 4) {
    const run: RunTrial = async (index, on) => {
      const acted = [0, 1, 2, 3].filter(id => acts(id, index, on))
      const active = on.filter(id => acted.includes(id))
      const failed = fails(active, index) ? { failed: { by: 'clients', what: 'lost-write' } as const } : {}
      return { name: `trial ${index}`, digest: `${index} ${active}`, acted, ran: [], ...failed }
    }
    const baseline: Baseline = emptyBaseline(0)
    await runBaseline(baseline, 40, [run], () => {})
    const hunt = new Hunt(baseline, 40, emptyHunt())
    await hunt.run(wanted, [run], () => {})
    const again = new Hunt(baseline, 40, JSON.parse(JSON.stringify(hunt.state)))
    await again.run(wanted, [() => expect.unreachable('a finished measurement ran again')], () => {})
    const { noticed, survivors, combinations } = mutationOf(again, wanted, [], 4)
    return {
      noticed: noticed.map(one => [one.id, one.noticed!.index]),
      survivors: survivors.map(({ id, acted }) => [id, acted]),
      combinations: combinations.length,
    }
  }

  it('blames the mutant that fails alone, and takes the first of the draw that act', async () => {
    const world: World = { acts: id => id !== 1, fails: (on, index) => on.includes(2) && index === 7 }
    expect(await hunted(world, 2)).toEqual({ noticed: [[2, 7]], survivors: [[0, 40]], combinations: 0 })
  })

  it('does not count a plan that fails without mutants', async () => {
    expect(await hunted({ fails: (_, index) => index === 3 }, 1)).toMatchObject({ noticed: [], survivors: [[0, 39]] })
  })

  it('blames nobody for a combination, and parts one that fails often', async () => {
    const { noticed, survivors, combinations } = await hunted({ fails: on => on.includes(1) && on.includes(3) })
    expect([noticed, survivors.map(([, acted]) => acted), combinations]).toEqual([[], [40, 40, 40, 40], 3])
  })

  it('runs a masked mutant alone, and credits only the trials in which it acted', async () => {
    const acts: World['acts'] = (id, _, on) => id !== 1 || !on.includes(0)
    expect((await hunted({ acts }, 2)).survivors).toEqual([
      [0, 40],
      [1, 30],
    ])
    expect((await hunted({ acts, fails: (on, index) => on.includes(1) && index === 20 })).noticed).toEqual([[1, 20]])
  })

  it('replaces a mutant that only seemed to act', async () => {
    const { survivors } = await hunted({ acts: (id, _, on) => id !== 0 || !on.includes(0) }, 2)
    expect(survivors.map(([id]) => id)).toEqual([1, 2])
  })
})
