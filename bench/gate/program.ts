/** A service or suite of `npm run bench:gate`, and the workload that it becomes. */
import { defineService, type ServiceOptions, type Workload } from 'kafka-trial'
import { join } from 'node:path'
import { PACKAGE } from '../../src/base/package-folder.ts'

/** The folder of the config. Paths in definitions begin here. */
export const FOLDER = join(PACKAGE, 'bench/gate')

/** With this variable set, no definition has its `printed` lines. */
export const PLAIN = 'GATE_PLAIN'

export type Lines = Partial<ServiceOptions>

/** A model chose the labels by reading the program. Do not fit them to what a campaign finds. */
interface Labels {
  readonly name: string
  /** The anomalies that show its mistake. A correct program has none. */
  readonly expected?: readonly string[]
}

export interface Described extends Labels {
  /** Only its code, topics, input and databases, and the operations and checkers of a suite. */
  readonly definition: Lines
  /** All other lines. `trial init` or a campaign must have printed each. */
  readonly printed?: Lines
}

/** An example that defines its own workload. */
interface Example extends Labels {
  readonly workload: Workload
  readonly file: string
}

export type Program = Described | Example

export const isCorrect = ({ expected }: Program): boolean => expected === undefined

export const optionsOf = ({ name, definition, printed }: Described, isPlain: boolean) =>
  ({ ...definition, ...(!isPlain && printed), name }) as ServiceOptions

export const workloadOf = (program: Program, isPlain: boolean): Workload =>
  'workload' in program ? program.workload : defineService(optionsOf(program, isPlain))

/** A correct program, and the same with a mistake. Both have the printed lines, which thus must not hide it. */
export const twins = (
  correct: Described,
  { name, expected, ...mistake }: Required<Labels> & Pick<Lines, 'env' | 'args' | 'entry'>,
): Described[] => [correct, { ...correct, name, expected, definition: { ...correct.definition, ...mistake } }]
