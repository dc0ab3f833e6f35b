import { describe, expect, it } from 'vitest'
import { guaranteesFor } from '../../checkers/guarantees.ts'
import { InvariantError } from '../../src/base/assert.ts'
import { CommittedTruncation } from '../../src/kafka/raft/metadata-log.ts'
import { KafkaError } from '../../src/index.ts'
import { ownErrors } from '../../src/trial/own-errors.ts'
import { STRICT } from '../checkers/history-fixture.ts'

const verdictOf = (error: Error, lossyVoterCrashes: number): string =>
  ownErrors(
    [{ node: 'broker-2', incarnation: 0, time: 5, error }],
    () => true,
    guaranteesFor({ ...STRICT, voters: 1, lossyVoterCrashes }),
  ).verdict

describe('a server that dies of its own error', () => {
  it('is a violation', () => {
    expect(verdictOf(new InvariantError('one ISR change at a time'), 1)).toBe('invalid')
    expect(verdictOf(new CommittedTruncation('truncation of committed metadata'), 0)).toBe('invalid')
  })

  it('may refuse to forget metadata that its single voter has lost', () => {
    expect(verdictOf(new CommittedTruncation('truncation of committed metadata'), 1)).toBe('valid')
  })
})

describe('a client that dies of its own error', () => {
  const statusOf = (error: Error, cameBack: boolean): string | undefined =>
    ownErrors([{ node: 'client-3', incarnation: 0, time: 5, error }], () => false, guaranteesFor(STRICT), {
      describe: host => host,
      cameBack: () => cameBack,
    }).findings[0]?.status

  it('is a violation, unless Kafka gave it the error and it was started again', () => {
    expect(statusOf(new Error('a bug'), true)).toBe('bad')
    expect(statusOf(new KafkaError('COMMIT_FAILED', false), false)).toBe('bad')
    expect(statusOf(new KafkaError('COMMIT_FAILED', false), true)).toBe('allowed')
  })
})
