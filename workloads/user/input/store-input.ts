/** Stores generated values in the operations of a plan, and reads them for a run. */
import { limitOf } from '../../../src/base/files/input-limits.ts'
import { map, type Shrinkable } from '../../../src/base/shrinkable.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import { type InputOperation, isInputOperation, storedInputOf, type WorkloadInput } from '../../../src/config/input.ts'
import type { PlanOperation } from '../../../src/config/workload.ts'
import { thrownAt } from '../scripts/thrown-at.ts'
import { GeneratorError, OversizedInput } from './input-errors.ts'
import type { RecordParts } from './record-parts.ts'
import { loadData, storeData } from './stored-data.ts'
import { generateInTime } from './time-limit.ts'

/** Rejects a generated value that is no mistake of the definition. Another value is generated in its place. */
export class UnusableValue extends Error {}

const MAX_ATTEMPTS = 50

/**
 * Generates with this seed, or with the next one that gives a usable value.
 * @param subject such as `a record of topic 'orders' for service 'billing'`
 * @throws TrialError('config') for any error of the user's functions and arbitraries
 */
export function generateUsable<T>(subject: string, seed: number, generate: (seed: number) => T): T {
  return generateInTime([subject], String, () => firstUsable(subject, seed, generate))[0]!
}

function firstUsable<T>(subject: string, seed: number, generate: (seed: number) => T): T {
  for (let attempt = 0; ; attempt++) {
    try {
      return generate(seed + attempt)
    } catch (error) {
      if (error instanceof UnusableValue && attempt < MAX_ATTEMPTS) continue
      if (error instanceof TrialError) throw error
      const place = thrownAt(error)
      const message = (error as Error | undefined)?.message ?? String(error)
      throw new GeneratorError(
        subject,
        `${message}${place === undefined ? '' : ` (${place})`}`,
        'docs/guides/properties.md describes arbitraries and entities',
      )
    }
  }
}

/**
 * The input of single records and requests.
 * @param owner such as `service 'billing'`
 * @param generateParts gives no parts for an operation whose definition has no arbitrary
 */
export function singleInput(
  owner: string,
  generateParts: (operation: InputOperation, seed: string) => Shrinkable<RecordParts>,
  requestNoun = 'request',
): Omit<WorkloadInput, 'describe'> {
  const generateOne = (operation: InputOperation, seed: number): Shrinkable<readonly InputOperation[]> =>
    map(generateParts(operation, `${seed}/${operation.id}`), parts => [
      Object.keys(parts).length === 0 ? operation : { ...operation, input: { data: storeData(parts), seed } },
    ])
  const subjectOf = (operation: InputOperation): string =>
    operation.f === 'send'
      ? `a record of topic '${operation.topic}' for ${owner}`
      : `${requestNoun} ${operation.route} for ${owner}`
  return {
    generate(operations, seed) {
      const open = operations.filter(isInputOperation).filter(({ input }) => input === undefined)
      const limit = limitOf('generated-size')
      let characters = 0
      const count = (operation: PlanOperation): void => {
        characters += storedInputOf(operation)?.data.length ?? 0
        if (characters > limit) throw new OversizedInput(owner)
      }
      // Entities, calls of an API and the operations of a module have their values already.
      for (const operation of operations) count(operation)
      const filled = generateInTime(open, subjectOf, operation => {
        const [one] = generateUsable(subjectOf(operation), seed, next => generateOne(operation, next).value)
        count(one!)
        return one!
      })
      return withReplaced(operations, open, filled)
    },
    regenerate: ([operation]) => generateOne(operation!, operation!.input!.seed),
  }
}

/** Puts each of `replacements` in the place of the operation with the same index in `old`. */
export function withReplaced(
  operations: readonly PlanOperation[],
  old: readonly PlanOperation[],
  replacements: readonly PlanOperation[],
): PlanOperation[] {
  const replaced = new Map(old.map((operation, index) => [operation, replacements[index]!]))
  return operations.map(operation => replaced.get(operation) ?? operation)
}

export function storedParts<T extends RecordParts = RecordParts>(operation: PlanOperation): T {
  return loadData<T>(storedInputOf(operation)?.data ?? '{}')
}

/** The stored parts by the id of their operation. */
export const storedPartsIn = (operations: readonly PlanOperation[]): Map<number, RecordParts> =>
  new Map(operations.filter(storedInputOf).map(operation => [operation.id, storedParts(operation)]))
