/** A verdict follows from the definition and the records of runs alone. It needs no simulator, and changes nothing. */
import assert from 'node:assert'
import { fileURLToPath } from 'node:url'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { CheckResult } from '../../checkers/contract.ts'
import { defineService } from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { scenarioOf, type ScenarioStep } from '../../src/plan/sweep/scenario.ts'
import { chooseNetwork } from '../../src/service/hosting/process/network/choose-network.ts'
import { commandOf } from '../../src/service/hosting/workload/command-workload.ts'
import { ProcessReferences } from '../../src/trial/process/process-references.ts'
import { runProcesses } from '../../src/trial/process/run-processes.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import type { ControlRuns } from '../../workloads/contract.ts'
import type { CommandWorkload, SimulatedService } from '../../workloads/kinds.ts'
import type { RunRecord } from '../../workloads/run-record.ts'
import { LONG } from '../long.ts'
import { ofCommand, ofSimulated } from '../workloads/of-kind.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { killOf } from '../../src/plan/sweep/experiment-faults.ts'
import type { ServiceRecord } from '../../src/service/record/service-record.ts'
import { type ReferenceSource, runReference } from '../../src/trial/process/run-reference.ts'
import { observeRun } from '../../src/service/verdict/observation/observe-run.ts'
import { type ServiceReferences, WITHOUT_REFERENCES } from '../../src/service/verdict/service-references.ts'
import { readComparison } from '../../src/service/verdict/comparison.ts'

const program = (name: string): string => fileURLToPath(new URL(`../service/programs/${name}`, import.meta.url))

function refuseChange(): never {
  throw new TypeError('a record was changed')
}

/** `structuredClone` refuses functions, so a record that passes holds no part of the run. */
function frozenCopy<T>(record: T): T {
  const seen = new Set<unknown>()
  const freeze = (value: unknown): void => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || seen.has(value)) return
    seen.add(value)
    const isCollection = value instanceof Map || value instanceof Set
    for (const part of isCollection ? [...value] : Object.values(value)) freeze(part)
    for (const name of isCollection ? ['set', 'add', 'delete', 'clear'] : [])
      Object.defineProperty(value, name, { value: refuseChange })
    Object.freeze(value)
  }
  const copy = structuredClone(record)
  freeze(copy)
  return copy
}

const KINDS_OF_RUN = ['baseline', 'serial', 'withoutFaults', 'again'] as const

/** Replaces each function of `runs` that starts a simulation. */
const withRuns = (runs: ControlRuns, make: (kind: string, run: () => Promise<RunRecord>) => Promise<RunRecord>) => ({
  ...runs,
  ...Object.fromEntries(
    KINDS_OF_RUN.map(kind => [kind, (...given: unknown[]) => make(kind, () => Reflect.apply(runs[kind], runs, given))]),
  ),
})

/** Runs a trial, and computes its verdict again with a new workload, which has nothing in its caches. */
async function simulatedTwice(define: () => SimulatedService, faults: ScenarioStep[], kills: Plan['faults'] = []) {
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    workload: define().name,
    families: [],
    ...(faults[0] && { scenario: scenarioOf(faults) }),
  }
  const plan = await planOfSeed('a', options, define())
  const original = define()
  const references: { readonly kind: string; readonly record: RunRecord }[] = []
  let compared: { readonly trial: RunRecord; readonly runs: ControlRuns } | undefined
  let first: CheckResult | undefined
  const noted = (runs: ControlRuns) =>
    withRuns(runs, async (kind, run) => {
      const record = await run()
      references.push({ kind, record: frozenCopy(record) })
      return record
    })
  await runTrial(
    { ...plan, faults: [...plan.faults, ...kills] },
    {
      ...original,
      beforeTrial: runs => original.beforeTrial(noted(runs)),
      compare(trial, runs) {
        compared = { trial: frozenCopy(trial), runs }
        return original.compare(trial, noted(runs))
      },
      check: (trial, shown) => (first = original.check(trial, shown)),
    },
  )
  const kinds = references.map(({ kind }) => kind)
  const stored = withRuns(compared!.runs, async kind => {
    assert.equal(references[0]?.kind, kind)
    return references.shift()!.record
  })
  const workload = define()
  const second = workload.check(compared!.trial, await workload.compare(compared!.trial, stored))
  expect(references).toEqual([])
  return { first: first!, second, kinds }
}

const outcomeOf = ({ verdict, findings }: CheckResult) => findings[0]?.anomaly ?? verdict

describe('the verdict from frozen records equals that of the trial', () => {
  it.each([
    ['', 'valid', false],
    ['local-ids', 'duplicate-id', false],
    ['wedged', 'no-progress', true],
  ])('for a suite with the mistake %j', LONG, async (MODE, outcome, isCompared) => {
    const suite = {
      name: 'ids',
      entry: program('operations.mjs'),
      env: { MODE },
      operations: [10, 10],
      recoveryMs: 2_000,
      generator: fc.constant({ f: 'generate' }),
      checkers: [{ name: 'unique-ids' }],
    } as const
    const kills = ['client-3', 'client-4'].map((host, id) => ({
      id,
      when: { at: 1_000_000 },
      action: killOf({ host }),
    }))
    const { first, second, kinds } = await simulatedTwice(() => ofSimulated(defineService(suite)), [], kills)
    expect([outcomeOf(first), kinds.includes('withoutFaults')]).toEqual([outcome, isCompared])
    expect(second).toEqual(first)
  })

  it.each<[ScenarioStep, string]>([
    [{ fault: 'kill', before: 'Produce bills', nth: 1 }, 'valid'],
    [{ fault: 'kill', after: 'Produce bills', nth: 1 }, 'handled-twice'],
  ])('for an `entry` with the fault %j', LONG, async (fault, outcome) => {
    const service = {
      name: 'copier',
      entry: program('copier.cjs'),
      feeds: [{ name: 'orders' }],
      writes: [{ name: 'bills' }],
      instances: 1,
      records: [8, 8],
    } as const
    const { first, second, kinds } = await simulatedTwice(() => ofSimulated(defineService(service)), [fault])
    expect(outcomeOf(first)).toBe(outcome)
    expect(kinds).toContain('serial')
    expect(second).toEqual(first)
  })

  it.skipIf(process.platform === 'win32').each([
    ['', 'valid'],
    ['commits-first', 'never-handled'],
  ])('for a `command` with the mistake %j', LONG, async (MISTAKE, outcome) => {
    const command = [process.execPath, '--no-warnings', program('real-copier.cjs')]
    const define = () =>
      ofCommand(defineService({ name: 'copier', command, env: { MISTAKE }, instances: 1, feeds: [{ name: 'orders' }] }))
    const original = define()
    const checked: { readonly trial: ServiceRecord; readonly result: CheckResult }[] = []
    const workload: CommandWorkload = {
      ...original,
      check(trial: ServiceRecord, shown) {
        checked.push({ trial: frozenCopy(trial), result: original.check(trial, shown) })
        return checked.at(-1)!.result
      },
    }
    const stored: {
      readonly record: ServiceRecord
      readonly source: ReferenceSource
      readonly endedMinutes: number
    }[] = []
    const references = new ProcessReferences(original, async (_, source, input) => {
      let record!: ServiceRecord
      const recording: CommandWorkload = {
        ...original,
        record: (...run) => (record = original.record(...run) as ServiceRecord),
      }
      const run = await runReference(recording, source, input)
      stored.push({ record: frozenCopy(record), source, endedMinutes: run.endedMinutes })
      return run
    })
    const service = commandOf(workload)
    const { plan } = await runProcesses(workload, {
      seed: 'a',
      feeds: service.definition.feeds,
      network: await chooseNetwork(service, {}, () => {}),
      references,
      instances: 1,
      maxExperiments: 1,
      baseline: undefined,
      next: () => [{ fault: 'kill', point: 'before Produce copies' }],
    })
    const { trial, result } = checked[0]!
    const { definition } = service
    const { source } = stored[0]!
    const fresh = define()
    const comparison = await new ProcessReferences(fresh, async () => {
      const { record, endedMinutes } = stored.shift()!
      return { observation: observeRun(definition, record), endedMinutes }
    }).compare(definition, observeRun(definition, trial), source)
    const shown: ServiceReferences = { ...WITHOUT_REFERENCES, comparison: readComparison(comparison!) }
    expect(outcomeOf(result)).toBe(outcome)
    expect(stored).toEqual([])
    expect(fresh.check(trial, shown)).toEqual(result)
    // The record has no result of the comparison, so only the reference runs can have given it.
    expect(JSON.stringify(trial)).not.toContain(JSON.stringify(comparison!.baseline))
    expect(fresh.check(trial, WITHOUT_REFERENCES)).not.toEqual(result)

    // A recording stores no reference run, but it ends in a record that gives the same verdict with those above.
    await runTrial(plan, workload)
    expect(checked[1]!.result).toEqual(result)
    expect(define().check(checked[1]!.trial, shown)).toEqual(result)
  })
})
