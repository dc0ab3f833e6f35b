/**
 * Tests the writes on a service's error paths, such as a send to a retry or dead-letter topic. The baseline lacks
 * them, so the sweep cannot aim at them. The trial that sees one repeats its run with a fault at that write.
 */
import { withHost } from '../../../../workloads/injection/point-survey.ts'
import { fitsPoint, type InjectionPoint, basePointName } from '../../../config/injection-point.ts'
import type { FoundRisk } from '../../../plan/conditions/broken-kinds.ts'
import { type Execute, finishedRun } from '../../../plan/conditions/risk-search.ts'
import type { RunList } from '../../../plan/conditions/run-list.ts'
import { withConditions } from '../../../plan/conditions/with-conditions.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import { isSameExperiment } from '../../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { SentWrite } from '../../../../checkers/sinks.ts'
import { requiringLine, responseProbes } from '../../../plan/sweep/response-probes.ts'

/** Calls whose paths have data each count as another write, so a trial needs a limit. */
const MAX_WRITES = 4
const TOO_MANY = `a trial tests only ${MAX_WRITES} such writes`

type SeenWrite = SentWrite & { readonly choice: TrialChoice }

interface Testing {
  /** The injection points of the baselines. */
  readonly points: readonly InjectionPoint[]
  /** The faults of the sweep. */
  readonly faults: readonly ExperimentFault[]
  readonly list: RunList
  readonly execute: Execute
  readonly onRisk: (risk: FoundRisk) => Promise<void>
  readonly facts: ServiceFacts
}

/** Returns the failure response and the sink that a run with a fault at this write needs, unless they are stated. */
function unstatedFor({ choice: { scenario = [] }, unnamedSink }: SeenWrite, { points }: Testing): readonly string[] {
  const probes = responseProbes(points.filter(({ name }) => name === scenario[0]?.point)).filter(({ refusal }) =>
    isSameExperiment([refusal], scenario),
  )
  return [
    probes.length > 0 && requiringLine(probes),
    unnamedSink && `an entry for '${unnamedSink}' in \`sinks\``,
  ].flatMap(line => line || [])
}

export class ErrorPaths {
  /** Each write, with the first run that led to it. */
  private readonly seen = new Map<string, SeenWrite>()
  private readonly isFedBrokenRecords: boolean

  /** @param isFedBrokenRecords all runs have broken records, and this trial is the one that follows them up */
  constructor(isFedBrokenRecords: boolean) {
    this.isFedBrokenRecords = isFedBrokenRecords
  }

  get isEmpty(): boolean {
    return this.seen.size === 0
  }

  /** Notes the writes of a valid run that had a refusal or broken records. */
  readonly add = (given: TrialChoice, { verdict, results }: Pick<TrialResult, 'verdict' | 'results'>): void => {
    const choice = verdict === 'valid' ? this.causeIn(given) : undefined
    if (choice === undefined) return
    for (const write of results.flatMap(({ sentWrites = [] }) => sentWrites))
      if (!this.seen.has(write.point)) this.seen.set(write.point, { ...write, choice })
  }

  async test(testing: Testing): Promise<void> {
    const { points, faults, list, execute, onRisk, facts } = testing
    const usual = points.map(({ name, protocol, scope = '//*' }) =>
      basePointName(protocol === 'http' ? withHost(name, scope) : name),
    )
    const writes = [...this.seen.values()].filter(({ point }) => !usual.some(one => fitsPoint(point, one)))
    for (const [at, write] of writes.entries())
      for (const fault of errorPathFaults(faults, facts)) {
        const { point, choice } = write
        const run = { choice: { ...choice, scenario: [...choice.scenario!, { fault, point }] }, draw: 0 }
        const planned = { ...run, kind: 'error-path', unstated: unstatedFor(write, testing) } as const
        if (at >= MAX_WRITES) {
          list.add({ ...planned, result: 'not-run', reason: TOO_MANY })
          continue
        }
        const verdict = await execute(planned)
        const entry = list.entryOf(finishedRun(planned, verdict))
        const countsAs = list.add(entry)
        if (countsAs === 'failure') return
        if (countsAs === 'risk')
          await onRisk({ ...run, anomaly: verdict.anomalies[0]!, require: entry.unstated.join(' and ') })
      }
  }

  /** Keeps only what leads to an error path, so that a violation needs no further condition. */
  private causeIn({ scenario, conditions = {}, variant, inputSeed, operations }: TrialChoice): TrialChoice | undefined {
    if (scenario === undefined) return undefined
    if (this.isFedBrokenRecords && scenario[0]?.fault !== 'refuse') return { scenario: [] }
    if (scenario.length === 0)
      return conditions.brokenRecords
        ? { scenario, conditions: { brokenRecords: conditions.brokenRecords } }
        : undefined
    // A refusal lasts, so the experiment for the first sample reaches the error paths of the other samples too.
    const isRefusal = scenario.length === 1 && scenario[0]!.fault === 'refuse' && scenario[0]!.sample === undefined
    return isRefusal
      ? withConditions<TrialChoice>(
          { scenario, ...(inputSeed && { inputSeed, ...(operations && { operations }) }) },
          { variant },
        )
      : undefined
  }
}

/** The faults of a sweep that are also injected at the writes of error paths. */
export const errorPathFaults = (faults: Testing['faults'], { restarts }: Testing['facts']): Testing['faults'] =>
  faults.filter(one => one === 'refuse' || (one === 'kill' && restarts))
