/** Tests that no client's setting is recommended without a case in the check `advice`. */
import { describe, expect, it } from 'vitest'
import { adviceFor, CLIENT_NAMES, CLIENTS } from '../../../checkers/catalogue/client-settings.ts'
import { LIBRARIES } from '../../e2e/advice/cases.ts'
import { sourcesOf } from '../../e2e/advice/sources.ts'

describe.each(CLIENT_NAMES)('the advice for %s', client => {
  const { cases } = LIBRARIES[client]

  it('has a case for each goal', () => {
    const advised = Object.entries(CLIENTS[client].advice).flatMap(([goal, change]) => (change === null ? [] : goal))
    expect(new Set(cases.map(({ goal }) => goal))).toEqual(new Set(advised))
  })

  it('changes the program of each case, with all of its code', () => {
    for (const { wrong, fixed } of cases.map(one => sourcesOf(client, one))) expect(fixed).not.toBe(wrong)
  })
})

it('refuses a case that applies only a part of the advice', () => {
  const whole = LIBRARIES.sarama.cases.find(({ goal }) => goal === 'idempotence')!
  const edits = [['producer :=', '$&', 'config.$1; config.$3; $&']] as const
  expect(() => sourcesOf('sarama', { ...whole, edits })).toThrow('WaitForAll')
})

it('names the version with tested advice, and links the documentation otherwise', () => {
  const { since, docs } = CLIENTS['kafka-go']
  expect(adviceFor('kafka-go', ['acks'])).toEqual([expect.stringContaining(since)])
  expect(adviceFor('kafka-go', ['idempotence'])).toEqual([expect.stringContaining(docs)])
})
