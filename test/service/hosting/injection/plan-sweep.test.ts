/** Which experiments a sweep has, in which order, and what its result says about those that did not run. */
import { describe, expect, it } from 'vitest'
import { Scheduler } from '../../../../src/campaign/subjects/core/scheduler.ts'
import { sweepTable } from '../../../../src/plan/sweep/sweep-table.ts'
import { chosenFaults } from '../../../../src/plan/sweep/chosen-faults.ts'
import { INJECTED_ERRORS } from '../../../../src/simulator/api/injected-errors.ts'
import { type Experiment, experimentText } from '../../../../src/plan/sweep/experiment.ts'
import { BASIC_FAULTS, EXPERIMENT_FAULTS } from '../../../../src/plan/sweep/fault-catalogue.ts'
import type { Aim, InjectionPoint } from '../../../../src/config/injection-point.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { refusalOf } from '../../../../src/plan/sweep/refusals.ts'
import { withConfirmation } from '../../../../src/campaign/subjects/process/run-findings.ts'
import { PlannedSweep } from '../../../../src/campaign/subjects/process/planned-sweep.ts'
import {
  type ExperimentResult,
  whyBasicFaultsUntried,
} from '../../../../src/campaign/subjects/process/sweep-results.ts'

const around = (name: string, point: Omit<InjectionPoint, 'name'>): InjectionPoint[] =>
  ['before', 'after'].map(phase => ({ ...point, name: `${phase} ${name}` }))
const POINTS: readonly InjectionPoint[] = [
  { name: 'after Fetch orders', kind: 'fetch', protocol: 'kafka' },
  ...around('postgres SELECT rates', { kind: 'read', protocol: 'postgres' }),
  ...around('Produce copies', { kind: 'write', protocol: 'kafka', acks: -1 }),
  ...around('OffsetCommit', { kind: 'commit', protocol: 'kafka' }),
  ...['Metadata', 'JoinGroup', 'OffsetFetch'].flatMap(api => around(api, { kind: 'start', protocol: 'kafka' })),
]
const plan = (length?: number) => planSweep(POINTS, { faults: EXPERIMENT_FAULTS, seed: 'a', length })

describe('a sweep', () => {
  const { experiments, firstTier, singles } = plan()
  const texts = experiments.map(experimentText)

  it('begins with the writes and commits, and has each kind of fault among its first experiments', () => {
    expect(experiments.slice(0, firstTier.length)).toEqual(firstTier)
    expect(firstTier.flat().filter(({ point }) => !/Produce|OffsetCommit/.test(point))).toEqual([])
    expect(texts[0]).toBe('kill before OffsetCommit')
    expect(experiments.slice(0, 8).map(([aimed]) => aimed!.fault)).toEqual(EXPERIMENT_FAULTS.slice(0, 8))
  })

  it('of several programs kills each of them before any other fault gets a second turn', () => {
    const of = (program: string) => POINTS.map(point => ({ ...point, name: `${point.name} in ${program}`, program }))
    const system = planSweep([...of('api'), ...of('worker')], { faults: ['kill', 'cut'], seed: 'a' })
    const faults = system.firstTier.map(([aimed]) => aimed!.fault)
    expect(faults.slice(0, 6)).toEqual(['kill', 'cut', 'kill', 'kill', 'kill', 'cut'])
  })

  it('of several programs lets them take turns', () => {
    const programs = ['api', 'mailer', 'worker']
    const points = programs.flatMap(program =>
      POINTS.map(one => ({ ...one, name: `${one.name} in ${program}`, program })),
    )
    const system = planSweep(points, { faults: EXPERIMENT_FAULTS, seed: 'a' })
    const aimed = system.experiments.map(([first]) => first!.point.split(' ').at(-1)!)
    expect(aimed.slice(0, 3).sort()).toEqual(programs)
    expect(programs.map(name => aimed.slice(0, 9).filter(one => one === name).length)).toEqual([3, 3, 3])
    expect(new Set(system.firstTier.map(experimentText)).size).toBe(3 * firstTier.length)
  })

  it('gives each transaction its faults before it goes into one of them', () => {
    const write = { kind: 'write', protocol: 'postgres' } as const
    const transaction = (suffix: string): InjectionPoint[] => [
      ...around(`postgres INSERT inbox${suffix}`, { ...write, inTransaction: 'first-write' }),
      ...around(`postgres UPDATE accounts${suffix}`, { ...write, inTransaction: 'other' }),
      ...around(`postgres COMMIT${suffix}`, { ...write, endsTransaction: true }),
    ]
    const points = [POINTS[0]!, ...transaction(''), ...transaction(' #2')]
    const request = { faults: ['kill', 'pause', 'refuse'], seed: 'a' } as const
    const sweep = planSweep(points, request)
    const all = sweep.singles.map(experimentText)
    const telling = ['kill COMMIT', 'pause COMMIT', 'refuse COMMIT', 'pause INSERT inbox', 'refuse INSERT inbox']
      .map(text => text.replace(' ', ' before postgres '))
      .flatMap(text => [text, `${text} #2`])
    expect(sweep.firstTier.map(experimentText).sort()).toEqual(telling.sort())
    expect(all.slice(telling.length, telling.length + 2)).toEqual([
      'kill after Fetch orders',
      'pause after Fetch orders',
    ])
    const outside = points.map(point => ({ ...point, inTransaction: undefined }))
    expect(all.sort()).toEqual(planSweep(outside, request).singles.map(experimentText).sort())
  })

  it('prunes only faults that do no more to a transaction than they do at its COMMIT', () => {
    const [write, read] = (['write', 'read'] as const).map(kind => ({ kind, protocol: 'postgres' as const }))
    const statements = [
      ...around('inbox', { ...write!, inTransaction: 'first-write' }),
      ...around('read', { ...read!, inTransaction: 'other' }),
      ...around('update', { ...write!, inTransaction: 'other' }),
      ...around('outbox', { ...write!, inTransaction: 'other' }),
    ]
    const points = [POINTS[0]!, ...statements, ...around('COMMIT', { ...write!, endsTransaction: true })]
    const request = { faults: EXPERIMENT_FAULTS, seed: 'a' }
    const sweep = planSweep(points, { ...request, prunes: {} })
    const kept = sweep.singles.map(experimentText).filter(text => !/Fetch|COMMIT|refuse/.test(text))
    expect(kept.sort()).toEqual([
      ...['inbox', 'outbox', 'update'].map(name => `cut before ${name}`),
      'deploy before inbox',
      'pause before inbox',
      'pause before update',
    ])
    expect(sweep.pruned.flat().map(({ fault }) => fault)).not.toContain('refuse')
    const all = planSweep(points, request).singles
    expect([...sweep.singles, ...sweep.pruned].map(experimentText).sort()).toEqual(all.map(experimentText).sort())
    expect(planSweep([POINTS[0]!, ...statements], { ...request, prunes: {} }).pruned).toEqual([])
  })

  it('prunes the experiments of a sample that no fault can be aimed at', () => {
    const points = [{ name: 'before write', kind: 'write', protocol: 'postgres', samples: [1, 2, 3] }] as const
    const aims = { isPossible: ({ sample }: Aim) => sample !== 3 }
    const { singles, pruned } = planSweep(points, { faults: ['kill'], seed: 'a', prunes: { aims } })
    expect([singles, pruned].map(all => all.flat().map(({ sample }) => sample))).toEqual([[undefined, 2], [3]])
  })

  it('has a fault at each point of a record, and at each request of a start', () => {
    const aimedAt = new Set(singles.flat().map(({ point }) => point))
    expect(POINTS.map(({ name }) => name).filter(name => !aimedAt.has(name))).toEqual(['before Metadata'])
    expect(new Set(singles.map(experimentText)).size).toBe(singles.length)
  })

  it('fills a larger number with pairs whose first fault leaves work to be done again', () => {
    const pairs = plan(texts.length + 20).experiments.filter(({ length }) => length === 2)
    expect(pairs).toHaveLength(23)
    expect(pairs.filter(([first]) => !/^(?:kill|pause) before /.test(experimentText([first!])))).toEqual([])
    expect(new Set(pairs.map(experimentText)).size).toBeGreaterThan(10)
  })

  it('restarts no service whose faults leave out kills', () => {
    const { singles: cuts } = planSweep(POINTS, { faults: ['cut'], seed: 'a' })
    expect(
      cuts
        .flat()
        .map(({ point }) => point)
        .filter(point => point.includes('JoinGroup')),
    ).toEqual([])
  })

  it('refuses no Produce request that gets no response', () => {
    const points = around('Produce copies', { kind: 'write', protocol: 'kafka', acks: 0 })
    expect(planSweep(points, { faults: ['refuse', 'stall-replication'], seed: 'a' }).experiments).toEqual([])
  })
})

it('a refusal is an error that the real server gives for that operation', () => {
  const protocols = ['kafka', 'http', 'postgres', 'redis', 'mongodb', 'mysql'] as const
  const shapes = [
    { kind: 'read' },
    { kind: 'write' },
    { kind: 'write', endsTransaction: true },
    { kind: 'commit' },
  ] as const
  const refusals = protocols.flatMap(protocol =>
    shapes.map(shape => refusalOf({ name: '', protocol, ...shape }, { host: 'host' }, 1)),
  )
  expect(refusals.filter(({ error, operation }) => !INJECTED_ERRORS[error].operations.includes(operation))).toEqual([])
  expect(refusals.filter(({ once }) => once)).toEqual([])
})

describe('a sweep that is cut short', () => {
  function after(count: number, changes: Partial<ExperimentResult> = {}) {
    const scheduler = new Scheduler<Experiment>({ name: 'copier', capabilities: [], async run() {} }, {})
    const sweep = new PlannedSweep(scheduler, POINTS, plan())
    for (let at = 0; at < count; at++)
      sweep.tried.push({
        experiment: sweep.take()!,
        isInjected: true,
        verdict: 'valid',
        seconds: 1,
        ...(at === 0 && changes),
      })
    return { coverage: sweep.coverage(), reasons: whyBasicFaultsUntried(sweep.tried, scheduler.waiting) }
  }

  it('has a verdict only when each basic fault was injected', () => {
    const lengths = [BASIC_FAULTS.length - 1, BASIC_FAULTS.length].map(count => after(count).reasons.length)
    expect(lengths).toEqual([1, 0])
    expect(after(BASIC_FAULTS.length, { isInjected: false }).reasons).toHaveLength(1)
  })

  it('shows what failed, what passed and what was not tried', () => {
    const sweep = {
      ...after(2, { verdict: 'invalid', anomaly: 'never-handled' }).coverage,
      cutShort: 'time' as const,
    }
    const { faults, rows } = sweepTable('copier', sweep, [{ anomaly: 'never-handled', report: 'a.html' }])
    const cell = (fault: string, point: string) => rows.find(row => row.point === point)!.cells[faults.indexOf(fault)]
    expect(cell('kill', 'before OffsetCommit')).toEqual({
      outcome: 'failed',
      anomaly: 'never-handled',
      report: 'a.html',
      isSimilar: true,
    })
    expect(cell('cut', 'before Produce copies')).toEqual({ outcome: 'passed' })
    expect(cell('cut', 'after JoinGroup')).toEqual({ outcome: 'not tried' })
    expect(cell('kill', 'after OffsetCommit')).toBeUndefined()
  })
})

it('runs the experiments that other threads have not passed in their order, after the suspect', () => {
  const scheduler = new Scheduler<Experiment>({ name: 'copier', capabilities: [], async run() {} }, {})
  const sweep = new PlannedSweep(scheduler, POINTS, plan())
  const [failed, ...stopped] = sweep.delegate(3, 0)
  sweep.acceptShareResult(failed!, { tried: [], suspect: 1 })
  for (const share of stopped) sweep.acceptShareResult(share, { tried: [] })
  expect(stopped).toHaveLength(2)
  expect(scheduler.waiting).toEqual([failed![1], ...sweep.shardExperiments.filter(one => one !== failed![1])])
})

it('shows a failure at the experiment that its confirmation has found', () => {
  const kill = [{ fault: 'kill', point: 'a' }] as const
  const cut = [{ fault: 'cut', point: 'a' }] as const
  const common = { isInjected: true, seconds: 1 }
  const tried = [
    { ...common, experiment: kill, verdict: 'valid' },
    { ...common, experiment: cut, verdict: 'invalid', anomaly: 'never-handled' },
  ] as const
  const verdicts = [[kill], [cut], [kill, cut], []].map(failing =>
    withConfirmation(tried, 1, 'never-handled', failing).map(({ verdict }) => verdict),
  )
  expect(verdicts).toEqual([
    ['invalid', 'unknown'],
    ['valid', 'invalid'],
    ['unknown', 'invalid'],
    ['valid', 'unknown'],
  ])
  const isBeside = [[kill], []].map(failing => withConfirmation(tried, 1, 'never-handled', failing)[1]!.isBesideFailure)
  expect(isBeside).toEqual([true, undefined])
  for (const failing of [[cut], []])
    expect(withConfirmation(tried, 1, 'handled-twice', failing, ['never-handled'])).toEqual(tried)
})

describe('--faults for a command', () => {
  it.each([
    ['crash', ['crash']],
    ['broker-crash,kill', ['kill', 'crash']],
    ['network', ['cut', 'delay']],
    ['dependency,disk', ['refuse']],
  ])('%s selects %j', (text, faults) => expect(chosenFaults(text).faults).toEqual(faults))

  it.each([
    ['kill', ['kill'], false],
    ['broker-crash', ['crash'], false],
    ['crash', ['kill', 'pause', 'crash'], true],
    ['disk', EXPERIMENT_FAULTS, true],
  ])('beside simulated workloads, %s selects %j', (text, expected, warns) => {
    const { faults, faultWarning } = chosenFaults(text, true)
    expect([faults, faultWarning !== undefined]).toEqual([expected, warns])
  })

  it.each(['disk', 'kil'])('%s is refused', text =>
    expect(() => chosenFaults(text).faults).toThrow(expect.objectContaining({ code: 'usage' })),
  )
})
