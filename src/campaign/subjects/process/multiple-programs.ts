/** Reports the programs of a service, such as an API and a mailer, whose work no fault can hit. */
import type { InjectionPoint } from '../../../config/injection-point.ts'
import type { Sweep } from '../../../plan/sweep/sweep.ts'
import type { Program } from '../../../service/definition/programs.ts'
import type { ProcessBaseline } from '../../../trial/process/traffic/process-baseline.ts'
import type { ExperimentResult } from './sweep-results.ts'

const programsWithPoints = ({ points }: ProcessBaseline): ReadonlySet<string | undefined> =>
  new Set(points.flatMap(({ kind, program }) => (kind === 'start' ? [] : program)))

/** Reports a program that handles records, but whose writes cannot be traced, so that their loss would go unnoticed. */
export function whyProgramUnchecked(baseline: ProcessBaseline | undefined): readonly string[] {
  const program = baseline?.writingPrograms?.find(one => !programsWithPoints(baseline).has(one))
  if (program === undefined) return []
  return [
    `the program ${program} fetches records and writes, but none of its writes could be traced to a record of the ` +
      'input. Let the records between the programs contain the id, or test that program alone',
  ]
}

/** Names the programs that no fault has hit. A service with one program has no such list. */
export function programCoverage(
  programs: readonly Pick<Program, 'name'>[],
  points: readonly InjectionPoint[],
  tried: readonly Pick<ExperimentResult, 'experiment' | 'isInjected'>[] = [],
): Pick<Sweep, 'programsWithoutFaults'> {
  if (programs.length < 2) return {}
  const hit = new Set(
    tried.flatMap(({ experiment, isInjected }) => (isInjected ? experiment.map(({ point }) => point) : [])),
  )
  const isHit = (program: string): boolean => points.some(one => one.program === program && hit.has(one.name))
  return { programsWithoutFaults: programs.map(({ name }) => name).filter(name => !isHit(name)) }
}

/** Warns of programs that the input has not reached, and of programs that share a database only in the trial. */
export function programWarnings(programs: readonly Program[], baseline?: ProcessBaseline): readonly string[] {
  if (programs.length < 2 || baseline === undefined) return []
  const tested = programsWithPoints(baseline)
  const untested = programs.flatMap(({ name }) =>
    tested.has(name) ? [] : `the input led to no read or write of the program ${name}, so its work was not tested`,
  )
  return untested
}
