/** A request that a fault holds in its process is told and drawn from the time at which the code made it. */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import * as fc from 'fast-check'
import type { Finding } from '../../../checkers/contract.ts'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { messageFate } from '../../../reports/page/client/message-words.ts'
import type { Run } from '../../../reports/page/client/run.ts'
import { withHeldRequests } from '../../../reports/page/held-requests.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { riskFinding } from '../../../src/trial/users/damage-risks.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { storedPlan } from '../own-workloads.ts'

const example = (path: string): string => fileURLToPath(new URL(`../../../examples/${path}`, import.meta.url))

async function stepsOf(plan: Plan, workload: Workload, subject?: Finding) {
  const run = await traceRun({ plan, token: undefined, ...(subject && { subject }) }, workload)
  const whys = run.model.verdict.whatHappened.map(({ why }) => why!)
  const given = run.story.map((step, index) => ({
    ...stepExchange(step, { ...run, history: run.result.history }),
    why: whys[index]!,
  }))
  const { timeline, details } = withHeldRequests(run.timeline, given)
  const { sentAt, to } = timeline.messages
  expect(Array.from(sentAt)).toEqual(Array.from(sentAt).sort((a, b) => a - b))
  return (pattern: RegExp) => {
    const index = run.story.findIndex(({ text }) => pattern.test(text))
    const [request, response] = details[index]!.messages
    const { numbers, ending } = whyChain(whys, index + 1)
    return {
      text: run.story[index]!.text,
      wait: sentAt[request!]! - run.story[index]!.time!,
      to: timeline.hosts[to[request!]!]!.name,
      fate: messageFate({ timeline } as Run, request!),
      responseFate: response === undefined ? '' : messageFate({ timeline } as Run, response),
      why: numbers
        .slice(1)
        .map(number => run.story[number - 1]!.text)
        .join('\n'),
      ending,
    }
  }
}

it('shows how long a pause has held a send, whose retry does not follow from the lost partition', LONG, async () => {
  const wallet = defineService({
    name: 'wallet',
    entry: example('wallet/client.ts'),
    writes: [{ name: 'deposits', partitions: 1 }],
    generator: fc.constant({ f: 'read' }),
    finalOperations: [{ f: 'read' }],
    checkers: [{ name: 'linearizable', model: 'counter' }],
  })
  const step = await stepsOf(storedPlan('wallet-paused-send'), wallet)
  expect(step(/begins add 1/)).toMatchObject({ wait: 0, fate: expect.stringContaining('held by a fault for 36 s') })
  expect(step(/retries by itself/).why).toMatch(/times out.*is paused/s)
  expect(step(/retries by itself/).why).not.toMatch(/has lost/)
})

const billing = () =>
  defineService({
    name: 'billing',
    entry: example('billing/src/main.ts'),
    env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}' },
    feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'customer', cents: 12 - (id % 7) }), vary: true }],
    postgres: { migrations: example('billing/migrations') },
    sinks: { 'table bills': {} },
  })

it('draws a statement that is lost with its process', LONG, async () => {
  const step = await stepsOf(storedPlan('billing-held-insert'), billing())
  expect(step(/runs `INSERT/)).toMatchObject({
    text: expect.stringMatching(/the request is held up\.$/),
    wait: 0,
    to: 'postgres',
    fate: expect.stringMatching(/held by a fault, lost$/),
    why: expect.not.stringContaining('Fault'),
    ending: expect.stringMatching(/has held its request for the fault in step \d+\.$/),
  })
})

it('draws a response that is lost with its process, and does not trace its statement to that crash', LONG, async () => {
  const plan = storedPlan('billing-held-insert')
  const [hold, crash] = plan.faults as [Fault, Fault]
  const when = { on: { kind: 'injection-point', name: 'after postgres INSERT bills' }, nth: 1, after: 0 } as const
  // This run may be valid, and then has a story only for a given subject.
  const subject = riskFinding('billing', { limit: 'copies', amount: 1, text: 'a copy' })
  const step = await stepsOf({ ...plan, faults: [{ ...hold, when }, crash] }, billing(), subject)
  expect(step(/runs `INSERT.*no response/)).toMatchObject({
    responseFate: expect.stringMatching(/held by a fault, lost$/),
    why: expect.not.stringContaining('Fault'),
    ending: expect.stringMatching(/has held its response for the fault in step \d+\.$/),
  })
})
