/** Steps that a scene relies on. If one fails, the result is unknown. */
import { errorName } from '../../../src/kafka/protocol/errors.ts'

export function must(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(`expected that ${what}`)
}

export function mustSucceed(what: string, response: { errorCode: number } | undefined): void {
  if (response?.errorCode !== 0) throw new Error(`${what}: ${errorName(response?.errorCode ?? -1)}`)
}
