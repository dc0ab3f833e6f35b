/** The token of a failure of real processes. It holds the rounds to run again, and no command, path or secret. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { TrialError } from '../../base/trial-error.ts'
import { type Round, ROUND_FAULTS } from './round.ts'

export interface GuiltyRounds {
  readonly workload: string
  readonly anomaly: string
  /** Of each program, at most. */
  readonly instances: number
  readonly rounds: readonly Round[]
}

const PREFIX = 'r1-'
const MAX_BYTES = 100_000

export function roundToken({ workload, anomaly, instances, rounds }: GuiltyRounds): string {
  const content = [workload, anomaly, instances, rounds.map(round => round.map(({ fault, moment }) => [fault, moment]))]
  return PREFIX + deflateRawSync(JSON.stringify(content)).toString('base64url')
}

/** @throws TrialError('token') */
export function readRoundToken(token: string): GuiltyRounds {
  try {
    const bytes = inflateRawSync(Buffer.from(token.slice(PREFIX.length), 'base64url'), { maxOutputLength: MAX_BYTES })
    const [workload, anomaly, instances, all] = JSON.parse(bytes.toString()) as [string, string, number, string[][][]]
    const rounds = all.map(round =>
      round.map(([name, moment]) => ({ fault: ROUND_FAULTS.find(one => one === name)!, moment: moment! })),
    )
    const texts = [workload, anomaly, ...rounds.flat().flatMap(({ fault, moment }) => [fault, moment])]
    if (texts.every(text => typeof text === 'string') && Number.isInteger(instances) && instances > 0)
      return { workload, anomaly, instances, rounds }
  } catch {
    // The error below says all that a user can act on.
  }
  throw new TrialError('token', 'this token of an experiment is damaged or cut off', 'copy it again, as one word')
}
