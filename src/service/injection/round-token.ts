/** The token of a failure of real processes. It holds the rounds to run again, and no command, path or secret. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { TrialError } from '../../base/trial-error.ts'
import { type Round, ROUND_FAULTS } from './round.ts'
import type { Batch } from './batches.ts'
import { findWrongValue, isCount, isListOf, isOptional, isShaped } from '../../base/value-checks.ts'
import { isOperation } from '../../trial/input/plan-shape.ts'

export interface GuiltyRounds {
  readonly workload: string
  readonly anomaly: string
  /** Of each program, at most. */
  readonly instances: number
  readonly rounds: readonly Round[]
  /** The generated records of the baseline and of these rounds. */
  readonly input?: readonly Batch[] | undefined
}

type TokenFields = [workload: string, anomaly: string, instances: number, rounds: string[][][], input?: Batch[]]

const PREFIX = 'r1-'
/** Format 2 adds generated input. */
const PREFIX_WITH_INPUT = 'r2-'
const MAX_BYTES = 20_000_000

const isSends = isListOf(isOperation)
const isInput = isOptional(isListOf(isShaped({ records: isSends, targets: isListOf(isCount), trailers: isSends })))

export function roundToken({ workload, anomaly, instances, rounds, input }: GuiltyRounds): string {
  const content = [workload, anomaly, instances, rounds.map(round => round.map(({ fault, moment }) => [fault, moment]))]
  const [prefix, whole] = input === undefined ? [PREFIX, content] : [PREFIX_WITH_INPUT, [...content, input]]
  return prefix + deflateRawSync(JSON.stringify(whole)).toString('base64url')
}

/** @throws TrialError('token') */
export function readRoundToken(token: string): GuiltyRounds {
  try {
    const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const [workload, anomaly, instances, all, input] = JSON.parse(bytes.toString()) as TokenFields
    const rounds = all.map(round =>
      round.map(([name, moment]) => ({ fault: ROUND_FAULTS.find(one => one === name)!, moment: moment! })),
    )
    const texts = [workload, anomaly, ...rounds.flat().flatMap(({ fault, moment }) => [fault, moment])]
    if (
      texts.every(text => typeof text === 'string') &&
      Number.isInteger(instances) &&
      instances > 0 &&
      findWrongValue(input, isInput) === undefined
    )
      return { workload, anomaly, instances, rounds, ...(input && { input }) }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('token', 'this token of an experiment is damaged or cut off', 'copy it again, as one word')
}
